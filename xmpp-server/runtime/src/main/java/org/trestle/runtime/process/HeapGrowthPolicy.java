package org.trestle.runtime.process;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.time.Duration;
import javax.management.NotificationEmitter;

/**
 * Grows a node's heap with its live data. G1 itself grows a heap by a share of the unused maximum, so the launcher reduces that step
 * to one region. It also fixes the occupancy at which marking starts. When the live data approaches that occupancy, G1 marks again
 * and again without freeing much. This policy then raises {@code MinHeapFreeRatio}, which G1 applies at the end of the next marking.
 * A permanently high ratio would grow the heap at every marking, because G1 still counts the garbage as used at that moment.
 *
 * <p>Runs on the JVM's notification thread.
 */
public final class HeapGrowthPolicy {
    /** The percentages of the heap that G1 leaves free at the end of a marking. */
    enum FreeRatios {
        IDLE(20, 30),
        STEADY(20, 60),
        GROWING(55, 60);

        private final int min;
        private final int max;

        FreeRatios(int min, int max) {
            this.min = min;
            this.max = max;
        }

        /** Java rejects a maximum below the current minimum, so the minimum is lowered first. */
        void applyTo(HotSpotDiagnosticMXBean jvm) {
            jvm.setVMOption("MinHeapFreeRatio", Integer.toString(IDLE.min));
            jvm.setVMOption("MaxHeapFreeRatio", Integer.toString(max));
            jvm.setVMOption("MinHeapFreeRatio", Integer.toString(min));
        }
    }

    /** Collections that are this rare cost almost nothing, even in a small heap. */
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(30);

    private static final int WINDOW_COLLECTIONS = 16;

    /** One marking spans about four collections, so this allows one marking per window. */
    private static final int MAX_MARKING_COLLECTIONS = 6;

    private static final double SIGNIFICANT_GROWTH = 1.15;

    private final int markingPercent;

    /** One bit for each recent collection, which is set if that one left the occupancy high enough for marking. */
    private int history;

    private long previousHeapBytes;
    private long previousNanos;

    HeapGrowthPolicy(int markingPercent) {
        this.markingPercent = markingPercent;
    }

    /** Starts the policy if the launcher has configured G1 for it, which it does unless the operator tunes the collector. */
    public static void install() {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        if (jvm == null || !Boolean.getBoolean("heap.followsLiveData")) {
            return;
        }
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            if (pool.getName().equals("G1 Old Gen")) {
                listen(jvm, pool);
            }
        }
    }

    private static void listen(HotSpotDiagnosticMXBean jvm, MemoryPoolMXBean old) {
        HeapGrowthPolicy policy = new HeapGrowthPolicy(Integer.parseInt(
                jvm.getVMOption("InitiatingHeapOccupancyPercent").getValue()));
        Runnable update = () -> policy.afterCollection(
                        System.nanoTime(),
                        old.getUsage().getUsed(),
                        Runtime.getRuntime().totalMemory())
                .applyTo(jvm);
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            if (collector.getName().equals("G1 Young Generation") && collector instanceof NotificationEmitter emitter) {
                emitter.addNotificationListener((notification, unused) -> update.run(), null, null);
            }
        }
    }

    /** Records the sizes after a collection, and returns the ratios for the next marking. */
    FreeRatios afterCollection(long nanos, long oldBytes, long heapBytes) {
        boolean isIdle = nanos - previousNanos >= IDLE_INTERVAL.toNanos();
        previousNanos = nanos;
        boolean needsMarking = 100 * oldBytes > markingPercent * heapBytes;
        if (!needsMarking && heapBytes > SIGNIFICANT_GROWTH * previousHeapBytes) {
            history = 0;
        }
        previousHeapBytes = heapBytes;
        history = ((history << 1) | (needsMarking ? 1 : 0)) & ((1 << WINDOW_COLLECTIONS) - 1);
        if (isIdle) {
            return FreeRatios.IDLE;
        }
        return Integer.bitCount(history) > MAX_MARKING_COLLECTIONS ? FreeRatios.GROWING : FreeRatios.STEADY;
    }
}
