package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** Measures the CPU time of an edge of the server's own version, while pairs of clients exchange messages through it. */
public final class EdgeCostWorkload implements Workload<TrestleXmppServer> {
    private final Path scratch;
    private final int warmUpSeconds;
    private final int measuredSeconds;

    public EdgeCostWorkload(Path scratch, int warmUpSeconds, int measuredSeconds) {
        this.scratch = scratch;
        this.warmUpSeconds = warmUpSeconds;
        this.measuredSeconds = measuredSeconds;
    }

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
                XmppLoadGenerator load = new XmppLoadGenerator()) {
            edge.startEdge(server.distribution(), Files.createTempDirectory(scratch, "edge"), server);
            List<WindowedMessageSender> flows = EdgeBench.pairs(load, edge.clients(), "edge", 1);
            EdgeBench.round(load, flows, warmUpSeconds, edge.processes(), server);
            EdgeBench.Round measured = EdgeBench.round(load, flows, measuredSeconds, edge.processes(), server);
            ThroughputWorkload.awaitDelivery(load, flows);
            ThroughputWorkload.on(load, () -> flows.forEach(WindowedMessageSender::release));
            return new Sample(
                    measured.proxyMicros(),
                    String.format(Locale.ROOT, "%,.0f messages/s", measured.messagesPerSecond()));
        }
    }
}
