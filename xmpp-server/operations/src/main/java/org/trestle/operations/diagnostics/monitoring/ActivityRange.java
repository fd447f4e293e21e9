package org.trestle.operations.diagnostics.monitoring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The activity during a time range, divided into intervals of equal length. Longer ranges use longer intervals, so that
 * there are at most {@link #MAX_POINTS} of them.
 *
 * @param step the length of each interval, in units of {@link ActivityHistory#INTERVAL}
 * @param samples the total for each interval, the oldest first. Intervals before the first recorded sample are omitted.
 */
record ActivityRange(long step, List<ActivitySample> samples) {
    static final int MAX_POINTS = 360;

    /**
     * Sums the samples into intervals that cover the last {@code length} of time. The current, incomplete interval is
     * omitted.
     *
     * @param now the number of the current sampling interval
     */
    static ActivityRange of(Stream<ActivitySample> samples, Duration length, long now) {
        long slots = length.dividedBy(ActivityHistory.INTERVAL);
        long step = Math.max(1, (slots + MAX_POINTS - 1) / MAX_POINTS);
        long end = now - now % step;
        long start = end - slots / step * step;
        TreeMap<Long, ActivitySample> sums = new TreeMap<>();
        samples.filter(sample -> sample.slot() >= start && sample.slot() < end).forEach(sample -> {
            long slot = sample.slot() - sample.slot() % step;
            sums.put(slot, sums.getOrDefault(slot, idle(slot)).plus(sample));
        });
        List<ActivitySample> all = new ArrayList<>();
        for (long slot = sums.isEmpty() ? end : sums.firstKey(); slot < end; slot += step) {
            all.add(sums.getOrDefault(slot, idle(slot)));
        }
        return new ActivityRange(step, all);
    }

    private static ActivitySample idle(long slot) {
        return new ActivitySample(slot, 0, 0, 0, 0);
    }

    /** Returns the length of each interval. */
    Duration interval() {
        return ActivityHistory.INTERVAL.multipliedBy(step);
    }
}
