package org.trestle.xmpp.stream.component;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.trestle.base.time.SystemTimers;
import org.trestle.net.NettyTransportSelector;
import org.trestle.server.NoMechanisms;
import org.trestle.server.ServerInternals;
import org.trestle.server.TestCluster;
import org.trestle.server.TestFeatures;
import org.trestle.server.Wire;
import org.trestle.server.XmppServer;
import org.trestle.server.XmppSettings;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.c2s.ClientSettings;

/**
 * Sends arbitrary bytes after a component's stream header to a real server over a socket. The inputs are the corpus or,
 * with {@code JAZZER_FUZZ=1}, generated ones. The first byte selects the domain. No input can authenticate, because the
 * handshake is a hash over an unpredictable stream ID.
 */
@Tag("slow")
@Tag("selection")
final class ComponentHandshakeFuzzTest {
    private static final List<String> DOMAINS =
            List.of("cb1.trestle.test", "cb9.trestle.test", "trestle.test", "cb1.other.test", "a.cb1.trestle.test");

    private static EventLoopGroup loops;
    private static TestCluster cluster;
    private static XmppServer server;

    @BeforeAll
    static void start() throws Exception {
        loops = NettyTransportSelector.group(1, "handshakes");
        cluster = new TestCluster(1);
        TestCluster.Node node = cluster.node(0);
        List<InetSocketAddress> any = List.of(new InetSocketAddress("127.0.0.1", 0));
        XmppSettings settings = new XmppSettings(
                any,
                any,
                ClientSettings.DEFAULT,
                ComponentSettings.DEFAULT,
                () -> {
                    throw new IllegalStateException("no TLS here");
                },
                () -> {
                    throw new IllegalStateException("no TLS here");
                },
                () -> Set.of(TestCluster.DOMAIN),
                SessionLimits.DEFAULT,
                ExtDiscoServiceProvider.NONE,
                LoginListener.NONE,
                "1.2.3",
                null);
        server = XmppServer.open(
                        settings,
                        TestFeatures.ofModule().create(),
                        node,
                        node.store,
                        new NoMechanisms(),
                        node.accounts,
                        node.callBridges,
                        loops,
                        new SystemTimers(loops.next()),
                        node.registry)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @AfterAll
    static void stop() throws Exception {
        server.close().toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        cluster.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @FuzzTest(maxDuration = "60s")
    void nobodyGetsInWithoutTheSecret(byte[] input) throws Exception {
        String domain = DOMAINS.get(input.length == 0 ? 0 : (input[0] & 0xff) % DOMAINS.size());
        String rest = input.length == 0 ? "" : new String(input, 1, input.length - 1, StandardCharsets.ISO_8859_1);
        InetSocketAddress address = ServerInternals.componentAddress(server);
        try (Wire wire = new Wire(address)) {
            wire.send("<stream:stream to='" + domain + "' xmlns='jabber:component:accept'"
                            + " xmlns:stream='http://etherx.jabber.org/streams'>")
                    .until("<stream:stream[^>]*>");
            // The suffix closes any open quotes and CDATA section, so the stream always ends.
            String answer = wire.send(rest + "]]>'\"></stream:stream>")
                    .until("^(.*)</stream:stream>")
                    .group(1);
            assertFalse(answer.contains("<handshake/>"), answer);
            assertFalse(answer.contains("internal-server-error"), answer);
        }
        assertEquals(0, cluster.node(0).registry.get("xmpp.components").gauge().value());
    }
}
