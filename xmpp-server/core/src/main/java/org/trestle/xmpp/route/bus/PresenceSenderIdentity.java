package org.trestle.xmpp.route.bus;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.session.ClientSession;

/**
 * The sender of a presence. Successive sessions of one full JID are different senders.
 *
 * @param session the session ID; empty for components and if it is unknown
 */
public record PresenceSenderIdentity(Jid jid, String session) {
    /** Separates the sender's session from the rest of a sequence ID that a component's queue has assigned. */
    public static final char QUEUE_SEPARATOR = '#';

    /** Returns the session to which a sequence ID belongs, or an empty string if the ID is that of a component. */
    public static String sessionOf(String sequenceId) {
        int end = sequenceId.startsWith(Endpoint.COMPONENT_AUDIENCE) ? 0 : sequenceId.indexOf(QUEUE_SEPARATOR);
        return end < 0 ? sequenceId : sequenceId.substring(0, end);
    }

    /** Returns the session ID of a source, or an empty string if it has none. */
    static String session(@Nullable StanzaSource source) {
        if (source instanceof ClientSession session) {
            return session.id();
        }
        return source instanceof OtherNodeStanzaSource remote ? remote.session() : "";
    }
}
