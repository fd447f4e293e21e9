package org.trestle.server;

import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.sasl.SaslExchange;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.sasl.SaslOffer;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.base.time.SystemTimers;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.SessionCapacity;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.component.ComponentSettings;

/** Two complete servers with real sockets and streams. Only the cluster below them is simulated in memory. */
public abstract class RealServers {
    public final List<XmppServer> servers = new ArrayList<>();
    public EventLoopGroup loops;
    public TestCluster cluster;

    /** Accepts any credentials. */
    public static final class AcceptAllMechanisms implements SaslMechanisms {
        @Override
        public SaslOffer offer(String domain, SaslConnectionProperties channel) {
            return new SaslOffer(domain, channel, List.of(), List.of("PLAIN", "ANONYMOUS"));
        }

        @Override
        public @Nullable SaslExchange start(String mechanism, SaslOffer offer) {
            return response -> CompletableFuture.completedFuture(new SaslStep.Success(
                    new byte[0],
                    mechanism.equals("PLAIN")
                            ? new String(response, StandardCharsets.UTF_8).split("\0")[1]
                            : AnonymousUsernames.next()));
        }
    }

    /**
     * Uses the default limits, except that a slow recipient pauses its senders for much longer, because these tests run
     * in real time.
     */
    private static final SessionLimits PATIENT = new SessionLimits(
            SessionLimits.DEFAULT.maxSessions(),
            SessionLimits.DEFAULT.maxDirected(),
            SessionLimits.DEFAULT.maxExcessBytes(),
            SessionLimits.DEFAULT.maxTrackedPresences(),
            Duration.ofHours(1),
            Duration.ofHours(1),
            Duration.ofHours(1),
            Duration.ofHours(1),
            StreamManagementLimits.DEFAULT,
            MemoryLimits.DEFAULT,
            SessionCapacity.DEFAULT);

    @BeforeEach
    void start() throws Exception {
        loops = NettyTransportSelector.group(2, "xmpp-test");
        cluster = new TestCluster(size());
        cluster.serverLoops.add(loops);
        for (TestCluster.Node node : cluster.nodes) {
            servers.add(open(node, 0));
        }
    }

    public int size() {
        return 2;
    }

    ConcurrentHandshakeLimiter gate() {
        return ConcurrentHandshakeLimiter.unlimited();
    }

    /** Returns the SASL mechanisms of the servers. */
    public SaslMechanisms mechanisms() {
        return new AcceptAllMechanisms();
    }

    XmppServer open(TestCluster.Node node, int port) throws Exception {
        return open(node, List.of(new InetSocketAddress("127.0.0.1", port)));
    }

    XmppServer open(TestCluster.Node node, List<InetSocketAddress> clients) throws Exception {
        XmppSettings settings = new XmppSettings(
                clients,
                List.of(new InetSocketAddress("127.0.0.1", 0)),
                new ClientSettings(false, 3, StreamLimits.DEFAULT, gate(), ProxyProtocol.none()),
                ComponentSettings.DEFAULT,
                () -> {
                    throw new IllegalStateException("no TLS here");
                },
                () -> {
                    throw new IllegalStateException("no TLS here");
                },
                () -> Set.of(TestCluster.DOMAIN),
                PATIENT,
                ExtDiscoServiceProvider.NONE,
                LoginListener.NONE,
                "1.2.3",
                null);
        return XmppServer.open(
                        settings,
                        TestFeatures.ofModule().create(),
                        node,
                        node.store,
                        mechanisms(),
                        node.accounts,
                        node.callBridges,
                        loops,
                        new SystemTimers(loops.next()),
                        node.registry)
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
    }

    @AfterEach
    void stop() throws Exception {
        Wire.closeAll();
        for (XmppServer server : servers) {
            server.close().toCompletableFuture().get(90, TimeUnit.SECONDS);
        }
        cluster.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).get(90, TimeUnit.SECONDS);
    }

    public InetSocketAddress clients(int server) {
        return servers.get(server).clients().get(0);
    }

    public InetSocketAddress components(int server) {
        return servers.get(server).components().get(0);
    }
}
