package org.trestle.xmpp.session;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.BareJid;

/**
 * Keeps the handled counts of recently ended resumable sessions. A client that resumes too late is told the count, so
 * that it resends only the later stanzas (XEP-0198 5). Thread-safe.
 */
final class ResumptionHistory {

    private record Past(BareJid account, int taken) {}

    private final Map<String, Past> byId;

    /** @param most the number of sessions to remember */
    ResumptionHistory(int most) {
        byId = new LinkedHashMap<>() {
            @Override
            protected boolean removeEldestEntry(Map.Entry<String, Past> eldest) {
                return size() > most;
            }
        };
    }

    void add(ClientSession session) {
        Integer taken = session.taken();
        if (taken != null) {
            synchronized (byId) {
                byId.put(session.id(), new Past(session.address().bareJid(), taken));
            }
        }
    }

    /** Returns the handled count of a session, or null if the session is unknown or belongs to another account. */
    @Nullable
    Integer taken(String id, BareJid account) {
        Past past;
        synchronized (byId) {
            past = byId.get(id);
        }
        return past != null && past.account().equals(account) ? past.taken() : null;
    }
}
