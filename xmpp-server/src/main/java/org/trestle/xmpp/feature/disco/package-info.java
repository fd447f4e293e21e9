/** Implements Service Discovery (XEP-0030) for the server and its accounts. */
@NullMarked
package org.trestle.xmpp.feature.disco;

import org.jspecify.annotations.NullMarked;
