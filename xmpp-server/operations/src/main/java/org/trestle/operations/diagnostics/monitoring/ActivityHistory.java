package org.trestle.operations.diagnostics.monitoring;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The activity of this node during the last day. Thread-safe. */
final class ActivityHistory {
    static final Duration INTERVAL = Duration.ofSeconds(10);
    static final Duration RETENTION = Duration.ofHours(24);
    private static final long MAX_SAMPLES = RETENTION.dividedBy(INTERVAL);

    /**
     * Reads the current values of the activity counters. The argument is the number of the sampling interval to record
     * in the result.
     */
    private final Function<Long, ActivitySample> counters;

    private final Deque<ActivitySample> samples = new ArrayDeque<>();
    private @Nullable ActivitySample last;

    ActivityHistory(Function<Long, ActivitySample> counters) {
        this.counters = counters;
    }

    static long slot(Instant at) {
        return Math.floorDiv(at.getEpochSecond(), INTERVAL.toSeconds());
    }

    /** Records the activity since the previous call. */
    void sample(Instant now) {
        ActivitySample total = counters.apply(slot(now));
        synchronized (samples) {
            if (last != null) {
                ActivitySample done = total.since(last);
                ActivitySample latest = samples.peekLast();
                if (latest != null && latest.slot() == done.slot()) {
                    samples.removeLast();
                    done = done.plus(latest);
                }
                samples.addLast(done);
            }
            last = total;
            while (samples.size() > MAX_SAMPLES) {
                samples.removeFirst();
            }
        }
    }

    /** Returns the samples, the oldest first. */
    List<ActivitySample> all() {
        synchronized (samples) {
            return List.copyOf(samples);
        }
    }
}
