package org.trestle.xmpp.route.presence;

import io.netty.util.concurrent.EventExecutor;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Presence;

/**
 * The latest change of the presence of a full JID, as this node has recorded it.
 *
 * @param presence what the session has broadcast; null if the cache has no room for it, or if the session has ended
 * @param footprint the heap that the broadcast presence needs in a queue
 * @param sequence the position among all changes on this node, starting at 1
 * @param loop the event loop that has recorded the change, if any
 */
record PresenceChange(
        FullJid jid,
        String session,
        Kind kind,
        @Nullable Presence presence,
        int footprint,
        long sequence,
        @Nullable EventExecutor loop) {
    enum Kind {
        AVAILABLE,
        UNAVAILABLE,
        /** The session has left the directory. */
        ENDED
    }

    boolean isAvailable() {
        return kind == Kind.AVAILABLE;
    }

    PresenceChange withoutPresence() {
        return new PresenceChange(jid, session, kind, null, footprint, sequence, loop);
    }
}
