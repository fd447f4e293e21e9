package org.trestle.cluster.api;

import java.time.Duration;
import java.util.Arrays;

/**
 * How long the latest flushes of a node's Raft log took.
 *
 * @param trimmedMean the mean without the longest flush, which a single pause of the host can explain
 */
public record FlushTimes(Duration median, Duration longest, Duration trimmedMean) {
    /** Summarizes at least one duration in ascending order. */
    public static FlushTimes ofSortedNanos(long... nanos) {
        int last = nanos.length - 1;
        return new FlushTimes(
                Duration.ofNanos(nanos[last / 2]),
                Duration.ofNanos(nanos[last]),
                Duration.ofNanos(Arrays.stream(nanos, 0, last).sum() / Math.max(1, last)));
    }
}
