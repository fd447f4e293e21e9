package org.trestle.deploy.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.support.ProcessCluster.DOMAIN;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.deploy.support.DomainCertificate;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.RestartTraffic;
import org.trestle.deploy.support.client.TestComponent;

/** A client, a WebSocket and a component are idle on one node behind the example for HAProxy, and that node has a fault. */
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(300)
@Tag("system")
final class HaproxyFailoverIT {
    private static final int PROXY = 4;
    private static final String PASSWORD = "green tea 42";
    private static final String PING =
            "<iq xmlns='jabber:client' type='get' id='ping' %s to='" + DOMAIN + "'><ping xmlns='urn:xmpp:ping'/></iq>";

    /** The tests' nodes have a lease of 10 s, so the cluster keeps a node that pauses for this time. */
    private static final Duration PAUSE = Duration.ofSeconds(7);

    private final TestResources closing = new TestResources();
    private Namespaces network;
    private ProcessCluster cluster;
    private ClusterHaproxy proxy;
    private int bridges;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        Programs.needInCi("haproxy");
        Programs.need("ip", "openssl");
        network = closing.add(Namespaces.open());
        network.add(PROXY);
        DomainCertificate tls = DomainCertificate.create(directory);
        cluster = closing.add(
                ProcessCluster.of(5222, network::address, network::wrapper).withCheapJava());
        for (NodeProcess node : cluster.nodes()) {
            node.configure(tls.nodeOptions() + ClusterHaproxy.nodeOptions(network.address(PROXY)));
        }
        cluster.form();
        cluster.addUser("ann", PASSWORD);
        proxy = closing.add(new ClusterHaproxy(network, PROXY, tls, directory));
    }

    @AfterAll
    void stop() {
        closing.close();
    }

    @ParameterizedTest(name = "after a reload: {0}")
    @ValueSource(booleans = {false, true})
    void aPowerLossClosesTheIdleAndBusyStreamsOfTheNode(boolean reloaded) throws Exception {
        try (Streams idle = new Streams(1);
                Streams busy = new Streams(1)) {
            if (reloaded) {
                proxy.reload();
                idle.assertServed();
            }
            long begun = System.nanoTime();
            network.setLinkUp(1, false);
            busy.ping();
            cluster.node(1).kill();

            for (RawClient stream :
                    Stream.concat(idle.all().stream(), busy.all().stream()).toList()) {
                IOException end = assertThrows(IOException.class, () -> stream.await("</stream:error>"));
                assertFalse(end instanceof SocketTimeoutException, proxy::log);
            }
            Duration taken = Duration.ofNanos(System.nanoTime() - begun);
            System.out.println("measured: HAProxy closed the streams after " + taken.toMillis() + " ms");
            assertTrue(taken.compareTo(Duration.ofSeconds(6)) <= 0, () -> taken + "\n" + proxy.log());
        } finally {
            network.setLinkUp(1, true);
            cluster.node(1).start();
            cluster.awaitHealthy();
        }
    }

    @Test
    void aSlowNodeKeepsItsStreams() throws Exception {
        NodeProcess slow = cluster.follower();
        int number = cluster.nodes().indexOf(slow) + 1;
        try (Streams idle = new Streams(number);
                Streams busy = new Streams(number)) {
            slow.freeze();
            try {
                busy.ping();
                Thread.sleep(PAUSE.toMillis()); // This is the duration of the fault.
            } finally {
                slow.thaw();
            }

            idle.assertServed();
            busy.assertServed();
        }
    }

    @Test
    void aDrainingNodeEndsItsStreamsItselfAndGetsNoNewOnes() throws Exception {
        try (Streams streams = new Streams(2)) {
            int logged = proxy.log().length();
            RestartTraffic.drain(cluster.node(2));
            proxy.awaitStatus("trestle_web", 2, "DOWN");

            for (RawClient stream : streams.all()) {
                stream.await("system-shutdown|connection-timeout|see-other-");
            }
            // HAProxy takes the nodes in turn, so it tries the draining one for each kind of stream.
            for (int i = 0; i < cluster.nodes().size(); i++) {
                try (Streams next = new Streams()) {
                    next.assertServed();
                }
            }
            assertFalse(proxy.log().substring(logged).contains("trestle_alive/node2 is DOWN"), proxy::log);
        } finally {
            cluster.node(2).command("node", "drain", "off");
            cluster.awaitHealthy();
        }
    }

    /** One authenticated stream of each kind. */
    private final class Streams implements AutoCloseable {
        private final String bridge = "cb" + ++bridges;
        private final RawClient client;
        private final RawClient webSocket;
        private final RawClient component;

        /** Lets HAProxy choose the nodes. */
        Streams() throws IOException {
            this(0);
        }

        Streams(int node) throws IOException {
            for (int each = 1; each <= 3; each++) {
                proxy.awaitUp(each);
                proxy.offer(each, node == 0 || each == node);
            }
            client = connect(new DirectTls("xmpp-client").createSocket(), 5222);
            client.login(DOMAIN, "ann", PASSWORD);
            webSocket = connect(new DirectTls("http/1.1").createSocket(), 443);
            webSocket.write(
                    "GET /xmpp-websocket?room=a HTTP/1.1\r\nHost: " + DOMAIN + "\r\n" + RawWebSocket.UPGRADE + "\r\n");
            assertEquals("101", webSocket.await("(?<=HTTP/1\\.1 )\\d{3}"));
            RawWebSocket.login(webSocket, DOMAIN, "ann", PASSWORD);
            String secret = cluster.addBridge(bridge);
            component = connect(new Socket(), 5223);
            component.write("<stream:stream xmlns='jabber:component:accept'"
                    + " xmlns:stream='http://etherx.jabber.org/streams' to='" + bridge + "." + DOMAIN + "'>");
            String id = RawClient.attribute(component.await("<stream:stream[^>]*>"), "id");
            component.write("<handshake>" + TestComponent.digest(id + secret) + "</handshake>");
            component.await("<handshake");
        }

        private RawClient connect(Socket socket, int port) throws IOException {
            return new RawClient(socket, network.address(254), new InetSocketAddress(network.address(PROXY), port));
        }

        List<RawClient> all() {
            return List.of(client, webSocket, component);
        }

        /** Sends data that TCP must get acknowledged, which suspends its keepalive probes. */
        void ping() throws IOException {
            client.write(" ");
            RawWebSocket.sendFrame(webSocket, PING.formatted("").replace("'ping'", "'busy'"));
            component.write(" ");
        }

        void assertServed() throws IOException {
            client.write(PING.formatted(""));
            client.await("id='ping'");
            RawWebSocket.exchangeFrame(webSocket, PING.formatted(""), "id='ping'");
            component.write(
                    PING.formatted("from='" + bridge + "." + DOMAIN + "'").replace(" xmlns='jabber:client'", ""));
            component.await("id='ping'");
        }

        @Override
        public void close() {
            all().forEach(RawClient::close);
        }
    }
}
