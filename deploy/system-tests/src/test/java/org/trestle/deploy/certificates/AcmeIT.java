package org.trestle.deploy.certificates;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;

/** Three nodes obtain their certificate from an independent ACME server implementation. */
@Timeout(400)
@Tag("system")
final class AcmeIT {
    private static final List<String> ADDRESSES = List.of("127.0.0.1", "127.0.0.2", "127.0.0.3");

    private final TestResources closing = new TestResources();

    @TempDir
    Path folder;

    @AfterEach
    void stop() {
        closing.close();
    }

    @ParameterizedTest
    @CsvSource({"http-01", "tls-alpn-01"})
    void allNodesPresentOneIssuedCertificate(String challenge) throws Exception {
        int base = Ports.free(NodeProcess.PORTS + 6, ADDRESSES);
        int web = base + NodeProcess.PORTS;
        int http = web + 1;
        Pebble pebble = closing.add(new Pebble(folder, http + 1));
        ProcessCluster cluster =
                closing.add(ProcessCluster.of(base, i -> ADDRESSES.get(i - 1), i -> NodeProcess.RESTORE_SIGHUP)
                        .withCheapJava());
        NodeProcess asked = cluster.node(3);
        // The other challenge type is directed to a closed port, so it cannot be the one that validates the domain.
        boolean byHttp = challenge.equals("http-01");
        pebble.start(asked.address(), byHttp ? http : 9, byHttp ? 9 : asked.sharedPort());
        for (NodeProcess node : cluster.nodes()) {
            node.java(pebble.trust());
            node.configure("""
                    trestle.listen { web = %d, http = %d }
                    trestle.acme { enabled = true, terms-agreed = true, directory = "%s", challenge = %s }
                    """.formatted(web, http, pebble.directory(), challenge));
        }
        cluster.form();
        cluster.node(1).hangUp(); // Otherwise the node would check within 20 s.

        SSLContext client = pebble.client();
        for (NodeProcess node : cluster.nodes()) {
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> node + " presents the issued certificate:\n"
                            + cluster.node(1).tail(),
                    () -> isTrusted(client, node, node.clientPort(), ProcessCluster.DOMAIN));
            assertTrue(isTrusted(client, node, web, ProcessCluster.DOMAIN), "the HTTPS port presents it too");
            assertFalse(isTrusted(client, node, node.clientPort(), "other.test"));
        }
        String log = pebble.log();
        assertEquals(
                1,
                log.lines().filter(line -> line.contains("Issued certificate")).count(),
                log);

        // The domain of Jitsi's service accounts is not ordered, and keeps the self-signed certificate.
        cluster.node(2).command("xmpp", "jitsi", "enable", ProcessCluster.DOMAIN);
        String renewed = cluster.node(2).command("pki", "acme", "renew");
        assertTrue(
                renewed.startsWith("SUCCESS: obtained a certificate for " + ProcessCluster.DOMAIN + ", valid"),
                renewed);
        assertEquals(
                2,
                pebble.log()
                        .lines()
                        .filter(line -> line.contains("Issued certificate"))
                        .count());
        String alarms = cluster.node(2).command("xmpp", "alarms");
        assertFalse(alarms.contains("certificate"), alarms);
    }

    private static boolean isTrusted(SSLContext client, NodeProcess node, int port, String name) {
        try (Socket plain = new Socket(node.address(), port);
                SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket(plain, name, port, true)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            socket.setSSLParameters(parameters);
            socket.startHandshake();
            return true;
        } catch (IOException refused) {
            return false;
        }
    }
}
