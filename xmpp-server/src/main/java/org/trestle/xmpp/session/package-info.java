/**
 * Client sessions, and what all stanza endpoints have in common: an event loop, backpressure and keepalives. This
 * package decides which full JID a stream gets, when and why a session ends, and which {@code from} addresses a client
 * may use. Routing is left to {@link org.trestle.xmpp.endpoint.StanzaRouter}. It imports jid, xml, stanza, stream and
 * cluster.api, and never route or a feature.
 */
@NullMarked
package org.trestle.xmpp.session;

import org.jspecify.annotations.NullMarked;
