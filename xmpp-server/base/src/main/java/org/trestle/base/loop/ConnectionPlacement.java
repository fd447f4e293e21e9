package org.trestle.base.loop;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Assigns connections to as few event loops as the load needs. The stanzas of one loop share its wake-ups, frames and
 * acknowledgements, so a light load costs several times more if it is spread over all processors.
 *
 * <p>New connections alternate between the first two loops that are neither full nor busy. If there are no two such loops,
 * all loops take turns. Thread-safe.
 */
public final class ConnectionPlacement {
    public static final int CLIENT_WEIGHT = 1;

    /** A component sends and receives for many users. */
    public static final int COMPONENT_WEIGHT = 32;

    /**
     * The weight of the connections that fill a loop. A connection stays on its loop, so one processor must still be enough
     * when all of them become active later.
     */
    static final int FULL_WEIGHT = 256;

    static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);

    /**
     * The share of a processor above which a loop is busy. Time that it spends waiting for a processor does not count,
     * because more threads do not help an overcommitted host.
     */
    private static final int BUSY_PERCENT = 60;

    private static final int ALTERNATING_LOOPS = 2;

    /** The place of one connection on an event loop. */
    public static final class Slot {
        private final LoopLoad load;
        private final int weight;
        private final AtomicBoolean released = new AtomicBoolean();

        private Slot(LoopLoad load, int weight) {
            this.load = load;
            this.weight = weight;
            load.weight.addAndGet(weight);
        }

        public EventLoop loop() {
            return load.loop;
        }

        /** Frees the place when the connection has closed. Further calls have no effect. */
        public void release() {
            if (released.compareAndSet(false, true)) {
                load.weight.addAndGet(-weight);
            }
        }
    }

    private static final class LoopLoad {
        final MonitoredLoop loop;
        final AtomicInteger weight = new AtomicInteger();
        long cpuNanos;
        boolean isBusy;

        LoopLoad(MonitoredLoop loop) {
            this.loop = loop;
        }

        boolean hasCapacity() {
            return !isBusy && weight.get() < FULL_WEIGHT;
        }
    }

    private final List<LoopLoad> loads;
    private final LongSupplier nanos;
    private final Object lock = new Object();
    private long sampledAtNanos;
    private int lastIndex = -1;

    public ConnectionPlacement(List<? extends MonitoredLoop> loops, LongSupplier nanos) {
        this.loads = loops.stream().map(LoopLoad::new).toList();
        this.nanos = nanos;
        this.sampledAtNanos = nanos.getAsLong();
    }

    public Slot place(int weight) {
        synchronized (lock) {
            sampleIfDue();
            List<LoopLoad> first = loads.stream()
                    .filter(LoopLoad::hasCapacity)
                    .limit(ALTERNATING_LOOPS)
                    .toList();
            List<LoopLoad> candidates = first.size() == ALTERNATING_LOOPS ? first : loads;
            do {
                lastIndex = (lastIndex + 1) % loads.size();
            } while (!candidates.contains(loads.get(lastIndex)));
            return new Slot(loads.get(lastIndex), weight);
        }
    }

    private void sampleIfDue() {
        long elapsedNanos = nanos.getAsLong() - sampledAtNanos;
        if (loads.size() <= ALTERNATING_LOOPS || elapsedNanos < SAMPLE_INTERVAL.toNanos()) {
            return;
        }
        sampledAtNanos += elapsedNanos;
        for (LoopLoad load : loads) {
            long cpuNanos = load.loop.cpuNanos();
            load.isBusy = cpuNanos - load.cpuNanos > elapsedNanos / 100 * BUSY_PERCENT;
            load.cpuNanos = cpuNanos;
        }
    }
}
