package org.trestle.operations.diagnostics.monitoring;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the round-trip time to each other node as the minimum of its recent response times. The minimum is used
 * because slower responses include queueing delays. Thread-safe.
 */
final class RoundTripTimes {
    private static final int WINDOW_SIZE = 10;

    private final Map<String, Deque<Duration>> answers = new ConcurrentHashMap<>();

    void add(String node, Duration answer) {
        answers.compute(node, (same, before) -> {
            Deque<Duration> last = before == null ? new ArrayDeque<>() : new ArrayDeque<>(before);
            last.add(answer);
            if (last.size() > WINDOW_SIZE) {
                last.remove();
            }
            return last;
        });
    }

    /** Returns the round-trip time to a node, or null if the node has never responded. */
    @Nullable
    Duration to(String node) {
        Deque<Duration> last = answers.get(node);
        return last == null ? null : Collections.min(last);
    }
}
