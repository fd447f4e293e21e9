package org.trestle.deploy.bench.archive;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Compares the memory of an idle node, which has delivered a few messages, with that of an earlier build. */
final class IdleNodeWorkload implements Workload<XmppBenchmarkServer> {
    private static final double TARGET = 1.25;
    private static final int CLIENTS = 2;
    private static final int MESSAGES_PER_SECOND = 20;
    private static final Duration CHAT_TIME = Duration.ofSeconds(2);
    /**
     * How long the node stays idle before its memory is measured. The JIT compiler frees its working memory five
     * seconds after the last use.
     */
    private static final Duration QUIET_TIME = Duration.ofSeconds(10);

    @Override
    public String title() {
        return "An idle node with 1,000 accounts";
    }

    @Override
    public String unit() {
        return "MiB";
    }

    @Override
    public boolean needsFreshServer() {
        return true;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return List.of(TrestleXmppServer.ONE_NODE, ArchiveBench.BASELINE).contains(server.name())
                && server.settings().archives() != ServerSettings.Archives.SQLITE;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.ofBest(TrestleXmppServer.ONE_NODE, TARGET, ArchiveBench.BASELINE));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            TrafficDriver driver = new TrafficDriver(generator, server.processes());
            driver.add(OneToOneChatTraffic.ring(generator, generator.login(ClientEndpoint.tcp(server), CLIENTS)));
            driver.pace(MESSAGES_PER_SECOND);
            generator.pause(CHAT_TIME);
            driver.drain();
            generator.endSessions();
            generator.pause(QUIET_TIME);
            return new Sample(server.settledMemoryBytes() / 1048576.0, "");
        }
    }
}
