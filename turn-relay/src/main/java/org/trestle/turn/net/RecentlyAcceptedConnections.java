package org.trestle.turn.net;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tracks the most recently accepted open connections of one event loop, up to a fixed number. */
final class RecentlyAcceptedConnections<T> {
    private final Set<T> oldestFirst = new LinkedHashSet<>();
    private final int limit;

    RecentlyAcceptedConnections(int limit) {
        this.limit = Math.max(1, limit);
    }

    /** Adds a connection. Returns the oldest connection if it was evicted to make room, and otherwise null. */
    @Nullable
    T add(T connection) {
        oldestFirst.add(connection);
        if (oldestFirst.size() <= limit) {
            return null;
        }
        T oldest = oldestFirst.iterator().next();
        oldestFirst.remove(oldest);
        return oldest;
    }

    void remove(T connection) {
        oldestFirst.remove(connection);
    }
}
