package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jivesoftware.smackx.ping.PingManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.deploy.bridge.PlainComponent;
import org.trestle.deploy.bridge.PlainComponentTraffic;
import org.trestle.deploy.bridge.ReceivedStanza;
import org.trestle.deploy.histories.Fault;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RestartTraffic;

/**
 * Configures a connector for a single node, and then changes the cluster around it: members join, their certificates are
 * replaced, the first node fails, and finally the quorum is lost. It also prints the delay that the connector adds.
 */
@Tag("system")
final class ConnectorLifecycleIT {
    private static final int PINGS = Integer.getInteger("trestle.pings", 100);
    private static final int PING_INTERVAL_MILLIS = 10;
    private static final int GIVE_UP_SECONDS = 20;

    /** Far more than the connector's queue and the buffers of a loopback connection hold together. */
    private static final int FLOOD_BYTES = 64 << 20;

    private final TestResources closing = new TestResources();
    private ProcessCluster cluster;
    private ConnectorProcess connector;

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void followsTheClusterUntilItsQuorumIsLost() throws Exception {
        Namespaces network = closing.add(Namespaces.open());
        cluster = closing.add(ProcessCluster.of(5222, network::address, network::wrapper));
        NodeProcess first = cluster.node(1);
        for (NodeProcess node : cluster.nodes()) {
            node.useDefaultTimeouts();
            node.start();
        }
        cluster.nodes().forEach(NodeProcess::awaitConsole);
        first.command("xmpp", "domain", ProcessCluster.DOMAIN);
        first.command("xmpp", "cluster", "initialize");
        Map<String, String> secrets = Map.of(domain("a"), addBridge("a"), domain("b"), addBridge("b"));
        String secret = addBridge("c");
        first.commandWithInput("secret\n", "xmpp", "user", "add", "focus", "--password-file", "-");
        connector = closing.add(new ConnectorProcess(first, "connector", "a", "b", "c"));
        connector.configure("give-up-after = " + GIVE_UP_SECONDS + " s");
        connector.start();
        InetSocketAddress local = new InetSocketAddress("127.0.0.1", connector.componentPort());
        Pinger component = new Pinger(local, "c", secret);
        printDelay(new Pinger(cluster.components(1), "direct", addBridge("direct")), component);

        SmackService service = closing.add(
                        new SmackService(connector, "focus@" + ProcessCluster.DOMAIN, "secret", false, stanza -> {}))
                .login();
        PlainComponentTraffic traffic = closing.add(new PlainComponentTraffic(secrets, null));
        traffic.start(local, 50);
        cluster.join(cluster.node(2), first);
        cluster.join(cluster.node(3), first);
        cluster.awaitHealthy();
        awaitCertificates();

        // A further domain replaces the self-signed certificates, and a drain makes the connector verify them.
        String before = fingerprint(cluster.node(2));
        first.command("xmpp", "multi_domain", "add", "second.test");
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "node2 has a new certificate",
                () -> !fingerprint(cluster.node(2)).equals(before));
        awaitCertificates();
        for (NodeProcess node : List.of(cluster.node(2), cluster.node(3))) {
            RestartTraffic.drain(node);
            node.command("node", "undrain");
            cluster.awaitHealthy();
        }

        first.kill();
        assertTrue(PingManager.getInstanceFor(service.connection()).pingMyServer(false, Await.TIMEOUT.toMillis()));
        traffic.stopSending();
        Await.untilTrue(Await.TIMEOUT, () -> traffic + "\n" + connector.log(), traffic.delivery()::getAsBoolean);
        assertEquals(List.of(), traffic.problems(), connector::log);
        assertEquals(List.of(), service.failures(), connector::log);

        withoutAQuorumWritesBlockUntilTheStreamEnds(component);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the service gets a stream error: " + service.failures(),
                () -> service.failures().toString().contains("remote-connection-failed"));
    }

    private void withoutAQuorumWritesBlockUntilTheStreamEnds(Pinger component) throws Exception {
        long killedNanos = System.nanoTime();
        cluster.node(2).kill();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "node3 stops serving",
                () -> !cluster.node(3).listens());
        String stanza = "<message to='" + domain("a") + "'><body>" + "x".repeat(8192) + "</body></message>";
        AtomicLong written = new AtomicLong();
        CompletableFuture<Boolean> writer = CompletableFuture.supplyAsync(() -> {
            try {
                while (written.addAndGet(stanza.length()) < FLOOD_BYTES) {
                    component.stream.send(stanza);
                }
                return true;
            } catch (IOException closed) {
                return false;
            }
        });
        long patienceNanos = killedNanos + TimeUnit.SECONDS.toNanos(GIVE_UP_SECONDS - 2) - System.nanoTime();
        assertThrows(TimeoutException.class, () -> writer.get(patienceNanos, TimeUnit.NANOSECONDS));
        long blockedAfterBytes = written.get();

        // When the connector gives up, it reads on in order to return the stanzas.
        String reason = component.lost.get(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertEquals("stream error: remote-connection-failed", reason, connector::log);
        assertTrue(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - killedNanos) >= GIVE_UP_SECONDS - 1);
        writer.get(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        System.out.println("connector: without a quorum, writes blocked after " + (blockedAfterBytes >> 10)
                + " KiB; the peak memory is " + connector.peakMemoryMib() + " MiB");
    }

    private static String domain(String name) {
        return name + "." + ProcessCluster.DOMAIN;
    }

    private String addBridge(String name) {
        return cluster.addBridge(cluster.node(1), name);
    }

    private static String fingerprint(NodeProcess node) {
        try (InputStream pem = Files.newInputStream(node.directory().resolve("tls/self.crt"))) {
            return CertificateFingerprint.of(
                    (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(pem));
        } catch (IOException | CertificateException unreadable) {
            throw new AssertionError(unreadable);
        }
    }

    /** Waits until the connector has saved the present certificates of all nodes. */
    private void awaitCertificates() {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the connector learns all certificates: " + connector.savedNodes(),
                () -> cluster.nodes().stream()
                        .map(ConnectorLifecycleIT::fingerprint)
                        .allMatch(connector.savedNodes()::contains));
    }

    /** Pings the node over both paths in turn. The first half of the pings is the warm-up. */
    private static void printDelay(Pinger direct, Pinger connected) throws Exception {
        List<Long> directNanos = new ArrayList<>();
        List<Long> connectedNanos = new ArrayList<>();
        for (int i = 0; i < 2 * PINGS; i++) {
            directNanos.add(direct.ping("p" + i));
            connectedNanos.add(connected.ping("p" + i));
        }
        System.out.println("connector: the round trip of a ping takes " + describe(directNanos) + " directly, and "
                + describe(connectedNanos) + " through the connector");
    }

    private static String describe(List<Long> nanos) {
        List<Long> sorted = nanos.stream().skip(PINGS).sorted().toList();
        return String.format(
                Locale.ROOT, "%.2f ms (p99 %.2f ms)", sorted.get(PINGS / 2) / 1e6, sorted.get(PINGS * 99 / 100) / 1e6);
    }

    /** A component that pings the server. */
    private final class Pinger {
        private final PlainComponent stream = closing.add(new PlainComponent());
        private final BlockingQueue<ReceivedStanza> received = new LinkedBlockingQueue<>();
        private final CompletableFuture<String> lost = new CompletableFuture<>();

        Pinger(InetSocketAddress server, String name, String secret) throws IOException {
            stream.connect(server, domain(name), secret, this::receive, lost::complete);
        }

        /** The connector checks with requests of its own that the component is alive. */
        private void receive(ReceivedStanza stanza) {
            Map<String, String> attributes = stanza.attributes();
            if (!"get".equals(attributes.get("type"))) {
                received.add(stanza);
                return;
            }
            try {
                stream.send("<iq type='result' id='%s' from='%s' to='%s'/>"
                        .formatted(attributes.get("id"), attributes.get("to"), attributes.get("from")));
            } catch (IOException closed) {
                // The stream reports its end through the other callback.
            }
        }

        /** Returns the round-trip time in nanoseconds. */
        long ping(String id) throws IOException, InterruptedException {
            Fault.pause(PING_INTERVAL_MILLIS);
            long start = System.nanoTime();
            stream.send("<iq type='get' id='" + id + "'><ping xmlns='urn:xmpp:ping'/></iq>");
            ReceivedStanza answer = received.poll(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            long nanos = System.nanoTime() - start;
            assertNotNull(answer);
            assertEquals(id, answer.attributes().get("id"));
            assertEquals("result", answer.attributes().get("type"));
            return nanos;
        }
    }
}
