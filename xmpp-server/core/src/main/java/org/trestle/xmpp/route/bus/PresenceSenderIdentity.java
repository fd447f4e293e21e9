package org.trestle.xmpp.route.bus;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.session.ClientSession;

/**
 * The sender of a presence. Successive sessions of one full JID are different senders.
 *
 * @param session the session ID; empty for components and if it is unknown
 */
public record PresenceSenderIdentity(Jid jid, String session) {
    /** Returns the session ID of a source, or an empty string if it has none. */
    static String session(@Nullable StanzaSource source) {
        if (source instanceof ClientSession session) {
            return session.id();
        }
        return source instanceof OtherNodeStanzaSource remote ? remote.session() : "";
    }
}
