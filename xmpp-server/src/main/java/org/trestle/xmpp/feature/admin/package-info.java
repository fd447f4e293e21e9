/** Implements XEP-0133: account administration for administrators and for call bridges that have been granted it. */
@NullMarked
package org.trestle.xmpp.feature.admin;

import org.jspecify.annotations.NullMarked;
