package org.trestle.deploy.bridge;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Detects duplicates among the messages that a bridge received recently. A message that a node wrote just before it
 * failed is delivered again with the same ID. Thread-safe.
 */
final class DuplicateDetector {
    /** Starved nodes can leave a minute of traffic unacknowledged, all of which is sent again. */
    private static final int MAX_ENTRIES = 32_768;

    private final ReentrantLock lock = new ReentrantLock();
    private final Set<List<String>> seen = new LinkedHashSet<>();
    private long count;

    boolean isNew(String from, String id) {
        lock.lock();
        try {
            if (!seen.add(List.of(from, id))) {
                count++;
                return false;
            }
            if (seen.size() > MAX_ENTRIES) {
                seen.remove(seen.iterator().next());
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Returns the number of duplicates. */
    long count() {
        lock.lock();
        try {
            return count;
        } finally {
            lock.unlock();
        }
    }
}
