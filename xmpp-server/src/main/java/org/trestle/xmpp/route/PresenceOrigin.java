package org.trestle.xmpp.route;

import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.StanzaSource;

/**
 * The sender of a presence. Successive sessions of one full JID are different senders.
 *
 * @param session the session ID; empty for components and if it is unknown
 */
record PresenceOrigin(Jid jid, String session) {

    static PresenceOrigin of(Jid jid, @Nullable StanzaSource source) {
        return new PresenceOrigin(jid, session(source));
    }

    /** Returns the session ID of a source, or an empty string if it has none. */
    static String session(@Nullable StanzaSource source) {
        if (source instanceof ClientSession session) {
            return session.id();
        }
        return source instanceof RemoteSource remote ? remote.session() : "";
    }
}
