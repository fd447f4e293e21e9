package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** A workload that has a load generator of its own, and ends its sessions afterwards. */
record XmppWorkload(
        String title,
        String unit,
        int seconds,
        boolean needsFreshServer,
        Predicate<XmppBenchmarkServer> servers,
        List<PerformanceTarget> targets,
        Load load)
        implements Workload<XmppBenchmarkServer> {
    static final Predicate<XmppBenchmarkServer> ONE_NODE =
            server -> server.clientsOfAll().size() == 1;
    static final Predicate<XmppBenchmarkServer> ONE_OR_THREE_NODES =
            server -> server.clientsOfAll().size() != 2;

    interface Load {
        Sample measure(LoadGenerator generator, XmppBenchmarkServer server) throws IOException;
    }

    XmppWorkload(
            String title,
            String unit,
            int seconds,
            Predicate<XmppBenchmarkServer> servers,
            Load load,
            PerformanceTarget... targets) {
        this(title, unit, seconds, false, servers, List.of(targets), load);
    }

    XmppWorkload onFreshServer() {
        return new XmppWorkload(title, unit, seconds, true, servers, targets, load);
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return servers.test(server);
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            Sample sample = load.measure(generator, server);
            generator.endSessions();
            return sample;
        }
    }
}
