package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** Measures the CPU time of an edge of the server's own version, while pairs of clients exchange messages through it. */
public record EdgeCostWorkload(Path scratch, int warmUpSeconds, int measuredSeconds)
        implements Workload<TrestleXmppServer> {

    @Override
    public String title() {
        return "Chat through an edge";
    }

    @Override
    public String unit() {
        return ResultUnits.EDGE;
    }

    @Override
    public int seconds() {
        return warmUpSeconds + measuredSeconds + 5;
    }

    @Override
    public Sample run(TrestleXmppServer server) throws IOException {
        try (ForwardingProxy edge = new ForwardingProxy("127.0.0.4", server.clients());
                LoadGenerator generator = new LoadGenerator()) {
            edge.startEdge(server.distribution(), Files.createTempDirectory(scratch, "edge"), server);
            EdgeBench.Route route = EdgeBench.connect(generator, server, edge.clients(), edge.processes(), 1);
            route.measure(warmUpSeconds);
            EdgeBench.Round measured = route.measure(measuredSeconds);
            generator.endSessions();
            return new Sample(
                    measured.proxyMicros(),
                    String.format(Locale.ROOT, "%,.0f messages/s", measured.messagesPerSecond()));
        }
    }
}
