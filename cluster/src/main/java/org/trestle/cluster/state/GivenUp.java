package org.trestle.cluster.state;

import java.util.LinkedHashSet;
import java.util.Set;

/** Claims that were reported as failed while their outcome was unknown. They are released if they are applied later. */
final class GivenUp {
    /** The oldest claims beyond this limit are forgotten. They end when the node starts a new epoch. */
    static final int LIMIT = 10_000;

    private final Object guard = new Object();
    private final Set<String> sessions = new LinkedHashSet<>();

    void add(String session) {
        synchronized (guard) {
            if (sessions.size() >= LIMIT) {
                sessions.remove(sessions.iterator().next());
            }
            sessions.add(session);
        }
    }

    /** Removes the session and returns whether it was present. */
    boolean take(String session) {
        synchronized (guard) {
            return sessions.remove(session);
        }
    }
}
