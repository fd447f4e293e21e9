package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.RepeatedWorkload;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.server.EjabberdCluster;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * The storm of a cluster in production, whose sessions are spread evenly, and whose nodes have served logins and chat. Each sample
 * kills the first node, while the others keep running. The ejabberd cluster logs in as many clients on its other nodes.
 */
final class WarmStormWorkload implements RepeatedWorkload<XmppBenchmarkServer> {
    private static final int NODES = 3;
    private static final int MAX_CHAT_CLIENTS = 500;

    private final ConferenceOptions options;
    private final int sessionsPerNode;
    private final ReconnectStormWorkload storm;

    WarmStormWorkload(ConferenceOptions options) {
        this.options = options;
        this.sessionsPerNode = Math.max(1, options.stormSessions() / NODES);
        this.storm = new ReconnectStormWorkload(sessionsPerNode, false, true);
    }

    @Override
    public String title() {
        return String.format(Locale.ROOT, "Three warm nodes with %,d sessions each", sessionsPerNode);
    }

    @Override
    public String unit() {
        return ResultUnits.WARM_STORM;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return server.clientsOfAll().size() == NODES;
    }

    @Override
    public boolean needsFreshServer() {
        return true;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.ofBest(TrestleXmppServer.THREE_NODES, 1, EjabberdCluster.NAME));
    }

    @Override
    public Series begin(XmppBenchmarkServer server) throws IOException {
        Storms storms = new Storms(server);
        try {
            storms.warmUp();
            return storms;
        } catch (IOException failed) {
            storms.close();
            throw failed;
        }
    }

    private final class Storms implements Series {
        private final LoadGenerator generator = new LoadGenerator();
        private final XmppBenchmarkServer server;
        private final List<ClientEndpoint> survivors;
        private boolean isFirstNodeDown;

        Storms(XmppBenchmarkServer server) throws IOException {
            this.server = server;
            this.survivors = ClientEndpoint.tcp(server).subList(1, NODES);
        }

        void warmUp() throws IOException {
            List<ResumableClient> clients = generator.login(survivors, survivors.size() * sessionsPerNode);
            List<ResumableClient> talkers = clients.subList(0, Math.min(clients.size(), MAX_CHAT_CLIENTS));
            TrafficDriver chat = new TrafficDriver(generator, List.of());
            chat.add(OneToOneChatTraffic.ring(generator, talkers));
            chat.saturate(talkers.size());
            generator.pause(server.warmUp(options.warmUpSeconds()));
            chat.drain();
        }

        @Override
        public Sample next() throws IOException {
            int remaining = generator.clientCount();
            Sample sample;
            if (server instanceof TrestleXmppServer cluster) {
                if (isFirstNodeDown) {
                    cluster.restart(0);
                }
                isFirstNodeDown = true;
                sample = storm.failOver(generator, cluster);
            } else {
                sample = storm.logIn(generator, server, survivors);
            }
            generator.endSessionsFrom(remaining);
            return sample;
        }

        @Override
        public void close() {
            generator.close();
        }
    }
}
