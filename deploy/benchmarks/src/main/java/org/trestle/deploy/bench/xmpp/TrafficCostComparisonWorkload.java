package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures one kind of traffic, and its cost relative to another kind that is measured immediately before. */
final class TrafficCostComparisonWorkload implements Workload<XmppBenchmarkServer> {
    private final ThroughputWorkload.Kind kind;
    private final ThroughputWorkload.Kind other;
    private final String difference;
    private final PerformanceTarget target;
    private final Predicate<XmppBenchmarkServer> applicable;
    private final ThroughputWorkload.Seconds seconds;

    private TrafficCostComparisonWorkload(
            ThroughputWorkload.Kind kind,
            ThroughputWorkload.Kind other,
            String difference,
            PerformanceTarget target,
            Predicate<XmppBenchmarkServer> applicable,
            ThroughputWorkload.Seconds seconds) {
        this.kind = kind;
        this.other = other;
        this.difference = difference;
        this.target = target;
        this.applicable = applicable;
        this.seconds = seconds;
    }

    static TrafficCostComparisonWorkload webSockets(ThroughputWorkload.Seconds seconds) {
        return new TrafficCostComparisonWorkload(
                ThroughputWorkload.Kind.WEB_SOCKETS,
                ThroughputWorkload.Kind.SECURED_CLIENTS,
                "over TLS",
                PerformanceTarget.atMost(TrestleXmppServer.ONE_NODE, 1.5),
                server -> server.clients().equals(server.otherClients()),
                seconds);
    }

    /** Measures the cost of resumption. In a cluster, each resumable session is replicated to a standby node. */
    static TrafficCostComparisonWorkload resumable(ThroughputWorkload.Seconds seconds) {
        return new TrafficCostComparisonWorkload(
                ThroughputWorkload.Kind.RESUMABLE,
                ThroughputWorkload.Kind.CLIENTS,
                "without resumption",
                PerformanceTarget.atMost(TrestleXmppServer.THREE_NODES, 2.2),
                server -> !server.name().equals(TrestleXmppServer.TWO_NODES),
                seconds);
    }

    @Override
    public String title() {
        return kind.title();
    }

    @Override
    public String unit() {
        return "CPU µs/message";
    }

    @Override
    public int seconds() {
        return 2 * seconds.all();
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return applicable.test(server);
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        Sample before = new ThroughputWorkload(other, seconds).run(server);
        Sample sample = new ThroughputWorkload(kind, seconds).run(server);
        return new Sample(
                sample.value(),
                sample.note(),
                new SecondaryResult(
                        "CPU relative to the same workload " + difference,
                        sample.value() / before.value(),
                        String.format(Locale.ROOT, "%.2f µs %s", before.value(), difference),
                        List.of(target)));
    }
}
