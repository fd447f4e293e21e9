package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;

/** Measures the memory of an allocation with one channel. The socket is kernel memory and is not counted. */
final class AllocationMemoryWorkload implements Workload<TurnBenchmarkServer> {
    private static final int WARM_UP = 500;
    private static final int WARM_UPS = 10;
    private static final int HELD = 5_000;
    private static final double KILOBYTE = 1_000;

    @Override
    public String title() {
        return "memory per allocation, excluding its socket";
    }

    @Override
    public String unit() {
        return "kB of process growth";
    }

    /**
     * Returns true. A server that has run an earlier workload would reuse its free memory, which would hide the growth
     * that this workload measures.
     */
    @Override
    public boolean needsFreshServer() {
        return true;
    }

    @Override
    public int seconds() {
        return 20;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.atMost(TrestleTurnServer.NAME, 6));
    }

    @Override
    public Sample run(TurnBenchmarkServer server) throws IOException {
        for (int i = 0; i < WARM_UPS; i++) {
            try (TurnLoadGenerator load = new TurnLoadGenerator(false)) {
                load.open(WARM_UP, LoadClientTransport.Kind.UDP, server.plain(), null, true);
            }
        }
        server.collect();
        OptionalLong usedBefore = server.bytesInUse();
        long sizeBefore = size(server);
        try (TurnLoadGenerator load = new TurnLoadGenerator(false)) {
            load.open(HELD, LoadClientTransport.Kind.UDP, server.plain(), null, true);
            long sizeAfter = size(server);
            server.collect();
            OptionalLong usedAfter = server.bytesInUse();
            String note = String.format(
                    Locale.ROOT,
                    "%.0f MB in total%s",
                    sizeAfter / KILOBYTE / KILOBYTE,
                    server.pauses().isEmpty()
                            ? ""
                            : String.format(Locale.ROOT, "; growth after GC %.1f kB", each(sizeBefore, size(server))));
            SecondaryResult used = usedBefore.isEmpty() || usedAfter.isEmpty()
                    ? null
                    : new SecondaryResult("kB in use", each(usedBefore.getAsLong(), usedAfter.getAsLong()), targets());
            return new Sample(each(sizeBefore, sizeAfter), note, used);
        }
    }

    private static long size(TurnBenchmarkServer server) throws IOException {
        return ResourceUsage.of(server.processes()).memoryBytes();
    }

    /** Returns the growth in kilobytes per allocation. */
    private static double each(long before, long after) {
        return (after - before) / KILOBYTE / HELD;
    }
}
