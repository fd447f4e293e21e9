package org.trestle.xmpp.sm;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.jid.BareJid;

/**
 * Keeps the handled counts of recently ended resumable sessions. A client that resumes too late is sent the count, so
 * that it resends only the later stanzas (XEP-0198 5). Thread-safe.
 */
public final class EndedSessionHandledCounts {

    private record EndedSession(BareJid account, int handledCount) {}

    private final Map<String, EndedSession> byId;

    /** @param maxSessions the number of sessions to remember */
    public EndedSessionHandledCounts(int maxSessions) {
        byId = BoundedMap.fifo(maxSessions);
    }

    void add(String id, BareJid account, int handledCount) {
        synchronized (byId) {
            byId.put(id, new EndedSession(account, handledCount));
        }
    }

    /** Returns the handled count of a session, or null if the session is unknown or belongs to another account. */
    @Nullable
    Integer handledCount(String id, BareJid account) {
        EndedSession ended;
        synchronized (byId) {
            ended = byId.get(id);
        }
        return ended != null && ended.account().equals(account) ? ended.handledCount() : null;
    }
}
