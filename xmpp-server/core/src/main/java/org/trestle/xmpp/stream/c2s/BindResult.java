package org.trestle.xmpp.stream.c2s;

import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.stream.StreamListener;

/** The result of resource binding (RFC 6120 7). */
public sealed interface BindResult {

    /** The session is open, and {@code listener} receives the client's stanzas from now on. */
    record Bound(FullJid jid, StreamListener listener) implements BindResult {}

    /** Another instance holds the lease. The connector repeats its request, which is no failed login. */
    record Standby() implements BindResult {}

    /** No session was created. The client may retry. */
    record Refused(StanzaError error) implements BindResult {}
}
