/**
 * Stanza routing: the rules of RFC 6121 section 8 applied to the session directory, the frames on the node bus,
 * bounces, and unavailable presence for ended sessions. Decisions depend on addresses, not on payloads. This package
 * imports session, the packages below it, and cluster.api.
 */
@NullMarked
package org.trestle.xmpp.route;

import org.jspecify.annotations.NullMarked;
