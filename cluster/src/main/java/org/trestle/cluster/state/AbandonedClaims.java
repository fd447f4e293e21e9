package org.trestle.cluster.state;

import java.util.LinkedHashSet;
import java.util.Set;

/** Claims that were reported as failed while their outcome was unknown. They are released if they are applied later. */
final class AbandonedClaims {
    /** The oldest claims beyond this limit are forgotten. They end when the node starts a new epoch. */
    static final int MAX_CLAIMS = 10_000;

    private final Object guard = new Object();
    private final Set<String> sessions = new LinkedHashSet<>();

    void add(String session) {
        synchronized (guard) {
            if (sessions.size() >= MAX_CLAIMS) {
                sessions.remove(sessions.iterator().next());
            }
            sessions.add(session);
        }
    }

    /** Removes the session and returns whether it was present. */
    boolean remove(String session) {
        synchronized (guard) {
            return sessions.remove(session);
        }
    }
}
