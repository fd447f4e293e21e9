package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures the memory of idle, logged-in clients. */
final class IdleMemoryWorkload implements Workload<XmppBenchmarkServer> {
    private static final int SETTLE_SECONDS = 5;

    private final ClientTransport transport;
    private final int count;

    IdleMemoryWorkload(ClientTransport transport, int count) {
        this.transport = transport;
        this.count = count;
    }

    @Override
    public String title() {
        return String.format(Locale.ROOT, "%,d idle connections, %s", count, transport.title());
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
        return count / 300;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return server.clients().equals(server.otherClients());
    }

    @Override
    public List<PerformanceTarget> targets() {
        int targetKib = switch (transport) {
            case PLAIN -> 12;
            case TLS -> 25;
            case WEB_SOCKET -> 30;
        };
        return List.of(PerformanceTarget.atMost(TrestleXmppServer.ONE_NODE, targetKib));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (XmppLoadGenerator load = new XmppLoadGenerator()) {
            long before = ResourceUsage.of(server.processes()).memoryBytes();
            List<LoadGeneratorConnection> streams = LoginWorkload.logins(load, server, transport, count, "idle");
            ThroughputWorkload.after(load, SETTLE_SECONDS);
            long after = ResourceUsage.of(server.processes()).memoryBytes();
            streams.forEach(LoadGeneratorConnection::close);
            return new Sample(
                    (after - before) / 1024.0 / count, String.format(Locale.ROOT, "%d MiB in total", after >> 20));
        }
    }
}
