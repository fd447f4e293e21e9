package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Workload;

/**
 * Measures the server's longest GC pause while it relays. Packets alone create no garbage, so clients also connect and
 * disconnect, and a full collection is requested after each batch.
 */
final class GcPauseWorkload implements Workload<TurnBenchmarkServer> {
    private static final int ALLOCATIONS = 50;
    private static final int RATE = 50_000;
    private static final int SIZE = 160;
    private static final int CHURN_CLIENTS = 2_000;

    private final RelayWorkload.Seconds seconds;

    GcPauseWorkload(RelayWorkload.Seconds seconds) {
        this.seconds = seconds;
    }

    @Override
    public String title() {
        return "longest GC pause at 50,000 packets/s with client churn";
    }

    @Override
    public String unit() {
        return "ms";
    }

    /** Applies only to servers with a garbage collector. */
    @Override
    public boolean appliesTo(TurnBenchmarkServer server) {
        return server.pauses().isPresent();
    }

    @Override
    public int seconds() {
        return (int) (seconds.warm() + seconds.measured()) + 2;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.atMost(TrestleTurnServer.NAME, 1));
    }

    @Override
    public Sample run(TurnBenchmarkServer server) throws IOException {
        try (TurnLoadGenerator load = new TurnLoadGenerator(false)) {
            load.open(ALLOCATIONS, LoadClientTransport.Kind.UDP, server.plain(), null, true);
            load.pace(RATE, SIZE, true);
            RelayWorkload.sleep(seconds.warm());
            int before = pauses(server).size();
            long packets = load.delivered();
            long clients = 0;
            long until = System.nanoTime() + (long) (seconds.measured() * 1e9);
            while (System.nanoTime() < until) {
                try (TurnLoadGenerator passing = new TurnLoadGenerator(load)) {
                    passing.open(CHURN_CLIENTS, LoadClientTransport.Kind.UDP, server.plain(), null, true);
                }
                clients += CHURN_CLIENTS;
                server.collect();
            }
            packets = load.delivered() - packets;
            List<SafepointLog.Pause> all = pauses(server);
            List<SafepointLog.Pause> during = all.subList(before, all.size());
            double collector = during.stream()
                    .filter(SafepointLog.Pause::isGcPause)
                    .mapToDouble(SafepointLog.Pause::millis)
                    .max()
                    .orElse(0);
            double other = during.stream()
                    .filter(pause -> !pause.isGcPause())
                    .mapToDouble(SafepointLog.Pause::millis)
                    .max()
                    .orElse(0);
            String note = String.format(
                    Locale.ROOT,
                    "%d GC pauses, longest other pause %.2f ms; %.1f million packets, %d clients",
                    during.stream().filter(SafepointLog.Pause::isGcPause).count(),
                    other,
                    packets / 1e6,
                    clients);
            return new Sample(collector, note);
        }
    }

    private static List<SafepointLog.Pause> pauses(TurnBenchmarkServer server) throws IOException {
        Optional<SafepointLog> log = server.pauses();
        return log.isPresent() ? log.get().read() : List.of();
    }
}
