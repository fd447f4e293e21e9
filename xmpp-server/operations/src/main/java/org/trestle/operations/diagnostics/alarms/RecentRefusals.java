package org.trestle.operations.diagnostics.alarms;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/** Tells from successive readings of refusal counters which of them have grown recently. Thread-safe. */
final class RecentRefusals<K> {
    /** The value of a counter, and the time and the limit at which that value was first seen. */
    private record Reading(long count, long nanos, long limit) {}

    private final Duration window;
    private final LongSupplier nanos;
    private final Map<K, Reading> readings = new ConcurrentHashMap<>();

    RecentRefusals(Duration window, LongSupplier nanos) {
        this.window = window;
        this.nanos = nanos;
    }

    /** Records the current value of a counter, which restarts at zero with its service. */
    boolean hasGrown(K counter, long count) {
        return hasGrown(counter, count, 0);
    }

    /** Does the same for a limit that can change at run time, and ignores the refusals under another value of it. */
    boolean hasGrown(K counter, long count, long limit) {
        if (count == 0) {
            readings.remove(counter);
            return false;
        }
        long now = nanos.getAsLong();
        Reading latest = readings.merge(
                counter, new Reading(count, now, limit), (known, seen) -> seen.count() == known.count() ? known : seen);
        return latest.limit() == limit && now - latest.nanos() < window.toNanos();
    }
}
