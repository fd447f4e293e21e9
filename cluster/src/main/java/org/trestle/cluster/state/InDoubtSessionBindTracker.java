package org.trestle.cluster.state;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Tracks the session binds and component attaches that were reported to their callers as failed although they may still
 * be committed. If the log applies one of them later, it is undone.
 */
final class InDoubtSessionBindTracker {
    /**
     * The maximum number of tracked sessions. Beyond it, the oldest are no longer tracked; any directory entries that
     * they leave behind are removed when the node starts a new epoch.
     */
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

    /** Stops tracking the session, and returns whether it was tracked. */
    boolean remove(String session) {
        synchronized (guard) {
            return sessions.remove(session);
        }
    }
}
