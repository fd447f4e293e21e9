package org.trestle.deploy.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.support.ProcessCluster.DOMAIN;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestComponent;
import org.trestle.deploy.support.client.TestComponent.Received;
import org.trestle.deploy.upgrade.ReleasedBuild;

/**
 * A client, a component with sequences and a bridge behind a connector write to recipients that do not read. They must get their
 * acknowledgements, and the stanzas that still wait must survive the loss of the senders' node, once and in order.
 */
@Tag("system")
@Timeout(900)
final class SlowRecipientIT {
    private static final String PASSWORD = "a password that is good";
    private static final String GATEWAY = "gateway." + DOMAIN;
    private static final String HEALTHY = "healthy." + DOMAIN;
    private static final String PADDING = "x".repeat(50_000);
    private static final int STANZAS = 20;

    /** This many padded stanzas exceed a connector's window of 1 MiB, so the last one shows that earlier ones were acknowledged. */
    private static final int BEYOND_WINDOW = 30;

    /** This many padded stanzas exceed the buffers of a socket. */
    private static final int BEYOND_BUFFERS = 100;

    private final TestResources closing = new TestResources();
    private final CompletableFuture<Void> gatewayReads = new CompletableFuture<>();
    private final Map<String, String> secrets = new HashMap<>();
    private ProcessCluster cluster;
    private RawClient client;
    private TestComponent sequenced;
    private TestComponent bridge;
    private TestComponent healthy;
    private int sent;

    @AfterEach
    void stop() {
        gatewayReads.complete(null);
        closing.close();
    }

    @Test
    void sendersDoNotWaitAndTheirStanzasSurviveTheLossOfTheirNode() throws Exception {
        run(NodeProcess.DISTRIBUTION);
    }

    @Test
    @Tag("extended")
    void theSameHoldsForAReleasedConnector() throws Exception {
        run(ReleasedBuild.LAST.distribution());
    }

    private void run(Path connectorBuild) throws Exception {
        cluster = closing.add(ProcessCluster.onLoopback().withDefaultTimeouts());
        cluster.nodes().forEach(node -> node.java("-Xmx512m"));
        cluster.form();
        NodeProcess home = connectSenders(connectorBuild);
        NodeProcess other = cluster.nodes().get((cluster.nodes().indexOf(home) + 1) % 3);
        healthy = component(other, "healthy");
        writeTo(HEALTHY, "a healthy gateway, as a warm-up");
        writeTo(HEALTHY, "a healthy gateway");

        RawClient phone = logIn(other, "bob");
        fillBuffersOf(phone.jid());
        writeTo(phone.jid(), "a client that does not read");
        RawClient sleeper = logIn(other, "carol");
        sleeper.close();
        writeTo(sleeper.jid(), "a detached session");
        component(other, "absent").close();
        writeTo("absent." + DOMAIN, "an absent gateway");
        TestComponent gateway = component(other, "gateway");
        gateway.onStanza(stanza -> gatewayReads.join());
        fillBuffersOf(GATEWAY);
        writeTo(GATEWAY, "a gateway that does not read");
        home.awaitLogged(GATEWAY + " has a lasting backlog", Await.TIMEOUT);

        // The gateway's node discards its copies with the connection, so only the senders' standby has the stanzas.
        home.kill();
        gateway.close();
        TestComponent returned = reconnectGateway(other);
        bridge.send(message(GATEWAY, "end", ""));
        returned.await("the bridge's next stanza", stanza -> "end".equals(stanza.id()));
        assertEquals(STANZAS, idsFrom("bridge", returned).size(), "the stanzas before the bridge's next one");
        for (String sender : List.of("alice", "sequenced", "bridge")) {
            List<String> expected =
                    IntStream.range(0, STANZAS).mapToObj(i -> "waits-" + i).toList();
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "all stanzas of " + sender + " arrive, not only " + idsFrom(sender, returned),
                    () -> idsFrom(sender, returned).containsAll(expected));
            assertEquals(expected, idsFrom(sender, returned));
        }
        assertTrue(bridge.open());
    }

    /** Connects all senders to the node that the connector has reached first, and returns that node. */
    private NodeProcess connectSenders(Path connectorBuild) throws IOException {
        String secret = cluster.addBridge("bridge");
        ConnectorProcess connector = closing.add(new ConnectorProcess(cluster.node(1), "connector", "bridge"));
        connector.useDistribution(connectorBuild);
        // The earliest connectors know only the nodes' fingerprints.
        Path config = cluster.node(1).directory().resolveSibling("connector/connector.conf");
        Files.writeString(
                config, Files.readString(config).replaceAll("(?m)^ *cluster-ca = .*|, srv-domain = null", ""));
        connector.start();
        bridge = closing.add(TestComponent.connect(
                new InetSocketAddress("127.0.0.1", connector.componentPort()), "bridge." + DOMAIN, secret));
        NodeProcess home = Await.until(
                Await.TIMEOUT,
                connector::log,
                () -> cluster.nodes().stream()
                        .filter(node -> connector.log().contains("connected to " + node.address()))
                        .min(Comparator.comparing(node -> connector.log().indexOf("connected to " + node.address())))
                        .orElse(null));
        client = logIn(home, "alice");
        sequenced = component(home, "sequenced");
        awaitSequence();
        return home;
    }

    /** Lets each sender write to the recipient and then to the healthy gateway, and waits for that and for the acknowledgements. */
    private void writeTo(String recipient, String description) throws IOException {
        long start = System.nanoTime();
        healthy.received().clear();
        for (int i = 0; i < STANZAS; i++) {
            sendFromAll(message(recipient, "waits-" + i, ""));
        }
        for (int i = 0; i < BEYOND_WINDOW; i++) {
            bridge.send(message(HEALTHY, "padding", PADDING));
        }
        sendFromAll(message(HEALTHY, "last", ""));
        client.write("<r xmlns='urn:xmpp:sm:3'/>");
        awaitSequence();
        client.await("<a [^>]*h='" + sent + "'");
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the stanzas behind those for " + description + " arrive",
                () -> healthy.received().stream()
                                .filter(each -> "last".equals(each.id()))
                                .count()
                        == 3);
        System.out.println(
                "measured: " + Duration.ofNanos(System.nanoTime() - start).toMillis() + " ms behind " + description);
    }

    private void sendFromAll(String stanza) throws IOException {
        client.write(stanza);
        sequenced.send(stanza);
        bridge.send(stanza);
        sent++;
    }

    private void awaitSequence() throws IOException {
        String id = "sequence-" + sent;
        sequenced.send("<iq type='set' id='" + id + "'><sequence xmlns='urn:trestle:sequence:0' name='only' count='"
                + sent + "'/></iq>");
        assertEquals(
                "result", sequenced.await(id, stanza -> id.equals(stanza.id())).type());
    }

    private void fillBuffersOf(String recipient) throws IOException {
        for (int i = 0; i < BEYOND_BUFFERS; i++) {
            healthy.send(message(recipient, "padding", PADDING));
        }
        healthy.send(message(HEALTHY, "filled", recipient));
        healthy.awaitText(recipient);
    }

    private static String message(String to, String id, String text) {
        return "<message type='headline' to='" + to + "' id='" + id + "'><body>" + text + "</body></message>";
    }

    private static List<String> idsFrom(String sender, TestComponent recipient) {
        return recipient.received().stream()
                .filter(each -> each.from().startsWith(sender) && each.id().startsWith("waits-"))
                .map(Received::id)
                .toList();
    }

    private RawClient logIn(NodeProcess node, String user) throws IOException {
        cluster.addUser(user, PASSWORD);
        RawClient session = closing.add(RawClient.tls(node, "127.0.0.1"));
        session.login(DOMAIN, user, PASSWORD);
        session.write("<enable xmlns='urn:xmpp:sm:3' resume='true'/>");
        session.await("<enabled ");
        return session;
    }

    /** On a busy host, the election can outlast the node's lease. The node then refuses components until it has a leader. */
    private TestComponent reconnectGateway(NodeProcess node) {
        return Await.until(Await.TIMEOUT, () -> node.name() + " accepts the gateway again", () -> {
            try {
                return component(node, "gateway");
            } catch (IOException refused) {
                return null;
            }
        });
    }

    private TestComponent component(NodeProcess node, String name) throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(128 << 10);
        return closing.add(TestComponent.connect(
                socket,
                new InetSocketAddress(node.address(), node.componentPort()),
                name + "." + DOMAIN,
                secrets.computeIfAbsent(name, cluster::addBridge)));
    }
}
