package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures the memory of idle clients, first without resumption and then after each has enabled it. */
final class ResumableMemoryWorkload implements Workload<XmppBenchmarkServer> {
    private static final int SETTLE_SECONDS = 5;
    private static final double TARGET_RATIO = 1.2;

    private final int count;

    ResumableMemoryWorkload(int count) {
        this.count = count;
    }

    @Override
    public String title() {
        return String.format(Locale.ROOT, "%,d idle connections, resumable sessions", count);
    }

    @Override
    public String unit() {
        return "KiB/connection";
    }

    @Override
    public boolean needsFreshServer() {
        return true;
    }

    @Override
    public int seconds() {
        return count / 200;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return !server.name().equals(TrestleXmppServer.TWO_NODES);
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (XmppLoadGenerator load = new XmppLoadGenerator()) {
            long before = ResourceUsage.of(server.processes()).memoryBytes();
            List<LoadGeneratorConnection> streams =
                    LoginWorkload.logins(load, server, ClientTransport.PLAIN, count, "idle");
            ThroughputWorkload.after(load, SETTLE_SECONDS);
            long alike = ResourceUsage.of(server.processes()).memoryBytes();
            LoadGeneratorConnection.await(
                    CompletableFuture.allOf(streams.stream()
                            .map(stream -> stream.requestAsync(ThroughputWorkload.ENABLE, "<enabled"))
                            .toArray(CompletableFuture[]::new)),
                    "resumable sessions");
            ThroughputWorkload.after(load, SETTLE_SECONDS);
            long after = ResourceUsage.of(server.processes()).memoryBytes();
            streams.forEach(LoadGeneratorConnection::close);
            double without = (alike - before) / 1024.0 / count;
            double withResumption = (after - before) / 1024.0 / count;
            return new Sample(
                    withResumption,
                    String.format(Locale.ROOT, "%d MiB in total", after >> 20),
                    new SecondaryResult(
                            "memory relative to the same workload without resumption",
                            withResumption / without,
                            String.format(Locale.ROOT, "%.2f KiB without resumption", without),
                            List.of(PerformanceTarget.atMost(TrestleXmppServer.THREE_NODES, TARGET_RATIO))));
        }
    }
}
