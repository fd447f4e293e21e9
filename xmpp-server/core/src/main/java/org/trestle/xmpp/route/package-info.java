/**
 * Stanza routing: the rules of RFC 6121 section 8, applied to the session directory, and the hooks through which
 * features take part. Decisions depend on addresses, not on payloads. A stanza passes from this package through
 * route.component or route.delivery to a local endpoint, or on to route.bus.
 */
@NullMarked
package org.trestle.xmpp.route;

import org.jspecify.annotations.NullMarked;
