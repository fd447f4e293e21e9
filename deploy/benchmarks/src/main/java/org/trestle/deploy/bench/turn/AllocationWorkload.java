package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;

/** Measures authenticated allocations: the challenge, the signed request and the opening of the socket. */
final class AllocationWorkload implements Workload<TurnBenchmarkServer> {
    private static final int WARM_UPS = 4;
    private static final int BATCH_SIZE = 2_000;

    /**
     * The number of measured batches. One batch is too short, because the kernel reports CPU time in steps of 10 ms.
     */
    private static final int MEASURED = 4;

    /** The target CPU time per allocation, which corresponds to 20,000 allocations per second on one core. */
    private static final double ONE_CORE_MICROS = 50;

    @Override
    public String title() {
        return "allocations with authentication";
    }

    @Override
    public String unit() {
        return "CPU µs/allocation";
    }

    @Override
    public int seconds() {
        return 8;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.atMost(TrestleTurnServer.NAME, ONE_CORE_MICROS));
    }

    @Override
    public Sample run(TurnBenchmarkServer server) throws IOException {
        for (int i = 0; i < WARM_UPS; i++) {
            open(server);
        }
        long cpu = 0;
        long nanos = 0;
        for (int i = 0; i < MEASURED; i++) {
            Opened opened = open(server);
            cpu += opened.cpuMicros();
            nanos += opened.nanos();
        }
        int count = MEASURED * BATCH_SIZE;
        return new Sample(cpu / (double) count, String.format(Locale.ROOT, "%.0f/s", count / (nanos / 1e9)));
    }

    /** The CPU time and the elapsed time for creating one batch of allocations, excluding their deletion. */
    private record Opened(long cpuMicros, long nanos) {}

    private static Opened open(TurnBenchmarkServer server) throws IOException {
        try (TurnLoadGenerator load = new TurnLoadGenerator(false)) {
            ResourceUsage before = ResourceUsage.of(server.processes());
            long start = System.nanoTime();
            load.open(BATCH_SIZE, LoadClientTransport.Kind.UDP, server.plain(), null, false);
            long elapsedNanos = System.nanoTime() - start;
            return new Opened(ResourceUsage.of(server.processes()).cpuMicros() - before.cpuMicros(), elapsedNanos);
        }
    }
}
