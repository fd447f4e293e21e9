package org.trestle.turn.net;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The open connections that arrived most recently on one loop. */
final class RecentArrivals<T> {
    private final Set<T> oldestFirst = new LinkedHashSet<>();
    private final int limit;

    RecentArrivals(int limit) {
        this.limit = Math.max(1, limit);
    }

    /** Adds a connection, and returns the oldest one if that has to make room. */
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
