/** The list of the features that every XMPP server has. */
@NullMarked
package org.trestle.feature.standard;

import org.jspecify.annotations.NullMarked;
