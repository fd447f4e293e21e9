package org.trestle.net;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** A counter for each constant of an enum, for metrics. Thread-safe. */
public final class EnumMetricCounters<E extends Enum<E>> {
    private final Map<E, LongAdder> counts;

    public EnumMetricCounters(Class<E> events) {
        counts = new EnumMap<>(events);
        for (E event : events.getEnumConstants()) {
            counts.put(event, new LongAdder());
        }
    }

    public void count(E event) {
        adder(event).increment();
    }

    /** Returns the count since this object was created. */
    public long total(E event) {
        return adder(event).sum();
    }

    private LongAdder adder(E event) {
        LongAdder adder = counts.get(event);
        if (adder == null) {
            throw new IllegalStateException("no counter for " + event);
        }
        return adder;
    }
}
