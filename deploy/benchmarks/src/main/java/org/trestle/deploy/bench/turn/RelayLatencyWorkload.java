package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;

/** Measures the latency that a lightly loaded relay adds. Packets are sent one at a time in an open loop. */
final class RelayLatencyWorkload implements Workload<TurnBenchmarkServer> {
    private static final int ALLOCATIONS = 50;
    private static final int RATE = 20_000;
    private static final int SIZE = 160;
    private static final int WARM_SECONDS = 2;

    private final RelayWorkload.Seconds seconds;

    RelayLatencyWorkload(RelayWorkload.Seconds seconds) {
        this.seconds = seconds;
    }

    @Override
    public String title() {
        return "added latency (p99) at 20,000 packets/s, 160 bytes";
    }

    @Override
    public String unit() {
        return "µs";
    }

    @Override
    public int seconds() {
        return 11;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.atMost(TrestleTurnServer.NAME, 120));
    }

    @Override
    public Sample run(TurnBenchmarkServer server) throws IOException {
        try (TurnLoadGenerator load = new TurnLoadGenerator(false)) {
            load.open(ALLOCATIONS, LoadClientTransport.Kind.UDP, server.plain(), null, true);
            load.start(new TurnLoadGenerator.Shape(256, 1, SIZE, true, false));
            load.awaitDelivered(RelayWorkload.WARM_PACKETS, seconds.warm());
            load.pace(RATE, SIZE, false);
            RelayWorkload.sleep(WARM_SECONDS);
            PacketLatencyHistogram withoutRelay = load.delays(seconds.measured() / 2);
            load.pace(RATE, SIZE, true);
            RelayWorkload.sleep(WARM_SECONDS);
            long lost = load.lost();
            ResourceUsage before = ResourceUsage.of(server.processes());
            PacketLatencyHistogram withRelay = load.delays(seconds.measured());
            ResourceUsage after = ResourceUsage.of(server.processes());
            lost = load.lost() - lost;
            if (withRelay.count() == 0 || withoutRelay.count() == 0) {
                throw new IOException("no packets arrived");
            }
            // The added latency is the 99th percentile with the relay minus the median without it. Subtracting the
            // median rather than the 99th percentile is conservative, because it charges the host's own delays to the
            // relay.
            double added = Math.max(0, withRelay.micros(0.99) - withoutRelay.micros(0.5));
            String note = String.format(
                    Locale.ROOT,
                    "total: p50 %d, p99 %d, p99.9 %d; without a relay: p50 %d, p99 %d; CPU %.1f µs/packet",
                    withRelay.micros(0.5),
                    withRelay.micros(0.99),
                    withRelay.micros(0.999),
                    withoutRelay.micros(0.5),
                    withoutRelay.micros(0.99),
                    (after.cpuMicros() - before.cpuMicros()) / (double) withRelay.count());
            return new Sample(added, lost == 0 ? note : note + ", " + lost + " lost");
        }
    }
}
