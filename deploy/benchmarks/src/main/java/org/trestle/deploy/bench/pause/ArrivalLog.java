package org.trestle.deploy.bench.pause;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** The arrivals of the messages of one flow, which have distinct IDs. Thread-safe. */
final class ArrivalLog {
    private final String idPrefix = UUID.randomUUID() + "-";
    private final AtomicInteger sent = new AtomicInteger();
    private final Set<String> arrived = ConcurrentHashMap.newKeySet();
    private final AtomicInteger repeated = new AtomicInteger();
    private final AtomicLong lastNanos = new AtomicLong();
    private final AtomicLong longestGapNanos = new AtomicLong();

    /** Returns the ID for a message that the caller sends. */
    String nextId() {
        return idPrefix + sent.incrementAndGet();
    }

    int sent() {
        return sent.get();
    }

    /** Ignores the messages of other flows, such as the unacknowledged ones of the previous sample. */
    void record(String id) {
        if (!id.startsWith(idPrefix)) {
            return;
        }
        if (arrived.add(id)) {
            endGap();
        } else {
            repeated.incrementAndGet();
        }
    }

    /** Counts the time since the last arrival as a gap, so that a flow which never continues has one too. */
    void endGap() {
        long now = System.nanoTime();
        longestGapNanos.accumulateAndGet(now - lastNanos.getAndSet(now), Math::max);
    }

    void forgetGaps() {
        longestGapNanos.set(0);
    }

    double longestGapSeconds() {
        return longestGapNanos.get() / 1e9;
    }

    int count() {
        return arrived.size();
    }

    int repeated() {
        return repeated.get();
    }
}
