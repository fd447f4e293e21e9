package org.trestle.cluster.raft;

import java.util.Arrays;
import org.trestle.cluster.api.FlushTimes;

/** The latest durations of an operation, in nanoseconds. All results are 0 before the first one. One thread adds, and any thread reads. */
final class RecentDurations {
    static final int SAMPLES = 16;

    private final long[] latest = new long[SAMPLES];
    private volatile long[] sorted = {0};
    private long count;

    void add(long nanos) {
        latest[(int) (count++ % SAMPLES)] = nanos;
        long[] copy = Arrays.copyOf(latest, (int) Math.min(count, SAMPLES));
        Arrays.sort(copy);
        sorted = copy;
    }

    long min() {
        return sorted[0];
    }

    long median() {
        long[] values = sorted;
        return values[(values.length - 1) / 2];
    }

    FlushTimes summary() {
        return FlushTimes.ofSortedNanos(sorted);
    }
}
