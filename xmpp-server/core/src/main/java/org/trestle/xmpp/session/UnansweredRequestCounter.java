package org.trestle.xmpp.session;

import java.util.Map;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;

/**
 * Counts, by requester, the IQ requests that a guest or an anonymous user has yet to answer. RFC 6120 8.2.3 requires a
 * response, even if the requester is otherwise out of the user's reach. Confined to the session's event loop.
 */
final class UnansweredRequestCounter {
    /** A further requester displaces the one that has waited longest. */
    private static final int MAX_REQUESTERS = 64;

    private final Map<Jid, Integer> counts = BoundedMap.fifo(MAX_REQUESTERS);

    /** The counts do not move with a session, so it may send this many responses to requests that another node delivered. */
    private int unknownRequests = MAX_REQUESTERS;

    void delivered(Stanza stanza) {
        Jid from = stanza.from();
        if (from != null && stanza instanceof Iq iq && iq.isRequest()) {
            counts.merge(from, 1, Integer::sum);
        }
    }

    boolean consume(Jid requester, boolean hasMigrated) {
        if (counts.containsKey(requester)) {
            counts.computeIfPresent(requester, (same, count) -> count == 1 ? null : count - 1);
            return true;
        }
        if (hasMigrated && unknownRequests > 0) {
            unknownRequests--;
            return true;
        }
        return false;
    }
}
