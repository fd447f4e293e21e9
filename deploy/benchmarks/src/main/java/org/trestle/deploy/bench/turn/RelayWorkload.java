package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;

/** Measures the CPU time per packet relayed through 50 allocations with channels. */
final class RelayWorkload implements Workload<TurnBenchmarkServer> {
    private static final int ALLOCATIONS = 50;

    /** The number of packets that completes the warm-up. */
    static final long WARM_PACKETS = 500_000;

    private final String title;

    private final boolean runs;
    private final TurnLoadGenerator.Shape shape;
    private final Seconds seconds;
    private final double targetMicros;

    /** The maximum duration of the warm-up, and the duration of the measurement. */
    record Seconds(double warm, double measured) {}

    /** @param targetMicros Trestle's target, in CPU microseconds per packet */
    RelayWorkload(String title, boolean runs, TurnLoadGenerator.Shape shape, Seconds seconds, double targetMicros) {

        this.title = title;

        this.runs = runs;
        this.shape = shape;
        this.seconds = seconds;
        this.targetMicros = targetMicros;
    }

    @Override
    public String title() {
        return title;
    }

    @Override
    public String unit() {
        return ResultUnits.RELAY;
    }

    @Override
    public int seconds() {
        return (int) seconds.measured() + 5;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.atMost(TrestleTurnServer.NAME, targetMicros));
    }

    @Override
    public Sample run(TurnBenchmarkServer server) throws IOException {
        try (TurnLoadGenerator load = new TurnLoadGenerator(runs)) {
            load.open(ALLOCATIONS, server.plain());
            load.start(shape);
            load.awaitDelivered(WARM_PACKETS, seconds.warm());
            long lost = load.lost();
            long packets = load.delivered();
            ResourceUsage before = ResourceUsage.of(server.processes());
            long start = System.nanoTime();
            sleep(seconds.measured());
            ResourceUsage after = ResourceUsage.of(server.processes());
            double elapsedSeconds = (System.nanoTime() - start) / 1e9;
            packets = load.delivered() - packets;
            lost = load.lost() - lost;
            if (load.disordered() > 0 || packets == 0) {
                throw new IOException(
                        load.disordered() + " packets arrived out of order, " + packets + " arrived in total");
            }
            double value = (after.cpuMicros() - before.cpuMicros()) / (double) packets;
            String note = String.format(Locale.ROOT, "%.0f k/s", packets / elapsedSeconds / 1_000);
            return new Sample(
                    value,
                    lost == 0
                            ? note
                            : note + String.format(Locale.ROOT, ", %.2f %% lost", 100.0 * lost / (lost + packets)));
        }
    }

    static void sleep(double durationSeconds) {
        long until = System.nanoTime() + (long) (durationSeconds * TimeUnit.SECONDS.toNanos(1));
        for (long left = until - System.nanoTime(); left > 0; left = until - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
