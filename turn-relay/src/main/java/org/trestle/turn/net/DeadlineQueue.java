package org.trestle.turn.net;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Tracks items that all have the same timeout, in order of their deadlines. */
final class DeadlineQueue<T> {

    private final long nanos;
    private final LinkedHashMap<T, Long> ends = new LinkedHashMap<>();

    DeadlineQueue(long nanos) {
        this.nanos = nanos;
    }

    /** Starts or restarts the timeout of an item. */
    void start(T item, long now) {
        ends.remove(item);
        ends.put(item, now + nanos);
    }

    void stop(T item) {
        ends.remove(item);
    }

    /** Removes and returns the items whose deadline has passed. */
    List<T> expired(long now) {
        List<T> expired = new ArrayList<>();
        Iterator<Map.Entry<T, Long>> oldest = ends.entrySet().iterator();
        while (oldest.hasNext()) {
            Map.Entry<T, Long> next = oldest.next();
            if (next.getValue() - now > 0) {
                break;
            }
            expired.add(next.getKey());
            oldest.remove();
        }
        return expired;
    }

    long nanos() {
        return nanos;
    }

    /** Returns the items whose timeout is running. */
    List<T> all() {
        return List.copyOf(ends.keySet());
    }
}
