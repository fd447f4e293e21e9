package org.trestle.deploy.certificates;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.TurnProcess;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.TestClient;

/** Tests certificate renewal as certbot does it: it replaces the files and may send SIGHUP. */
@Timeout(400)
@Tag("system")
final class RenewalIT {
    private static final List<String> MADE = List.of("one", "two", "three");

    private final TestResources closing = new TestResources();
    private Path directory;
    private NodeProcess node;

    @BeforeEach
    void start() throws Exception {
        directory = Files.createTempDirectory("trestle-it-");
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        node = new NodeProcess(directory.resolve("n1"), "node1", "127.0.0.1", base, NodeProcess.RESTORE_SIGHUP);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        node.commandWithInput(
                "alice's\n", "xmpp", "user", "add", "alice@" + ProcessCluster.DOMAIN, "--password-file", "-");
        for (String name : MADE) {
            node.command("pki", "selfsigned", name, "CN:" + ProcessCluster.DOMAIN, "OU:" + name);
        }
        renew("one", "one");
        node.stop();
        node.configure("trestle.tls " + files() + "\ntrestle.turn.tls " + files());
        node.start();
        node.awaitConsole();
    }

    private String files() {
        return "{ key = \"" + directory.resolve("live.key") + "\", certificate = \"" + directory.resolve("live.crt")
                + "\" }";
    }

    private void renew(String key, String certificate) throws IOException {
        Path made = node.directory().resolve("pki");
        Files.copy(made.resolve(key + ".key"), directory.resolve("live.key"), StandardCopyOption.REPLACE_EXISTING);
        Files.copy(
                made.resolve(certificate + ".crt"), directory.resolve("live.crt"), StandardCopyOption.REPLACE_EXISTING);
    }

    @AfterEach
    void stop() throws Exception {
        closing.close();
        node.kill();
        ProcessCluster.delete(directory);
    }

    @Test
    void aRenewedCertificateIsPresentedWithoutInterruptingClients() throws Exception {
        TestClient alice = closing.add(TestClient.login(node, "alice", "alice's", "a"));
        assertShown("one");
        renew("two", "two");
        node.hangUp();
        node.awaitLogged("certificate files reloaded", Await.TIMEOUT);
        assertShown("two");

        renew("two", "three");
        node.awaitLogged(
                "the node's certificate was not replaced: the key .*live.key does not belong to", Await.TIMEOUT);
        assertShown("two");
        assertTrue(node.command("xmpp", "alarms").contains("the node's certificate is not renewed"));
        renew("three", "three");
        Await.untilTrue(Await.TIMEOUT, () -> "the third certificate is presented", () -> isShown("three"));

        alice.message(alice.jid(), "still here");
        alice.awaitBody("still here");
        assertTrue(alice.open());
    }

    @Test
    void printedLinksNameAHostOfTheCertificate() throws Exception {
        for (String printed :
                List.of(node.command("space", "add", "Weekly"), node.command("xmpp", "user", "reset", "alice"))) {
            assertTrue(printed.contains("https://" + ProcessCluster.DOMAIN + ":"), printed);
        }
    }

    @Test
    void standaloneRelayReloadsItsCertificate() throws Exception {
        try (TurnProcess relay = TurnProcess.start(directory, "trestle.turn.tls " + files())) {
            assertEquals("one", shown(relay.tlsPort(), "stun.turn"));
            renew("two", "two");
            relay.hangUp();
            relay.awaitLogged("reloaded the certificate");
            assertEquals("two", shown(relay.tlsPort(), "stun.turn"));
            renew("two", "three");
            relay.awaitLogged("was not replaced");
            assertEquals("two", shown(relay.tlsPort(), "stun.turn"));
        }
    }

    private void assertShown(String name) throws IOException {
        assertEquals(name, shown(node.clientPort(), "xmpp-client"));
        assertEquals(name, shown(node.turnPort(), "stun.turn"));
    }

    private boolean isShown(String name) {
        try {
            return shown(node.clientPort(), "xmpp-client").equals(name)
                    && shown(node.turnPort(), "stun.turn").equals(name);
        } catch (IOException gone) {
            throw new UncheckedIOException(gone);
        }
    }

    /** Returns the name of the certificate that a new connection receives. */
    private static String shown(int port, String protocol) throws IOException {
        try (SSLSocket socket = (SSLSocket) new DirectTls(protocol).createSocket("127.0.0.1", port)) {
            X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            String subject = certificate.getSubjectX500Principal().getName();
            return MADE.stream()
                    .filter(name -> subject.contains("OU=" + name))
                    .findFirst()
                    .orElse(subject);
        }
    }
}
