package org.trestle.node.watch;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The activity of this node during the last hour. Thread-safe. */
final class Samples {
    static final Duration EACH = Duration.ofSeconds(10);
    static final int MOST = 360;

    /** Reads the current totals and labels them with the given slot. */
    private final Function<Long, Sample> counters;

    private final Deque<Sample> samples = new ArrayDeque<>();
    private @Nullable Sample last;

    Samples(Function<Long, Sample> counters) {
        this.counters = counters;
    }

    static long slot(Instant at) {
        return Math.floorDiv(at.getEpochSecond(), EACH.toSeconds());
    }

    /** Records the activity since the previous call. */
    void take(Instant now) {
        Sample total = counters.apply(slot(now));
        synchronized (samples) {
            if (last != null) {
                Sample done = total.since(last);
                Sample latest = samples.peekLast();
                if (latest != null && latest.slot() == done.slot()) {
                    samples.removeLast();
                    done = done.and(latest);
                }
                samples.addLast(done);
            }
            last = total;
            while (samples.size() > MOST) {
                samples.removeFirst();
            }
        }
    }

    /** Returns the samples, the oldest first. */
    List<Sample> all() {
        synchronized (samples) {
            return List.copyOf(samples);
        }
    }
}
