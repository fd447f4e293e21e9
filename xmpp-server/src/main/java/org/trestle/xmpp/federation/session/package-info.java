/** Authenticated server-to-server streams: inbound stanzas with their limits, and stream management (XEP-0198). */
@NullMarked
package org.trestle.xmpp.federation.session;

import org.jspecify.annotations.NullMarked;
