package org.trestle.xmpp.route;

import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Source;

/**
 * The sender of a presence. Successive sessions of one full JID are different senders.
 *
 * @param session the session ID; empty for components and if it is unknown
 */
record Sender(Jid jid, String session) {

    static Sender of(Jid jid, @Nullable Source source) {
        return new Sender(jid, session(source));
    }

    /** Returns the session ID of a source, or an empty string if it has none. */
    static String session(@Nullable Source source) {
        if (source instanceof ClientSession session) {
            return session.id();
        }
        return source instanceof RemoteSource remote ? remote.session() : "";
    }
}
