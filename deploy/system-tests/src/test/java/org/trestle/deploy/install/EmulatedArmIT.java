package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.support.ProcessCluster.DOMAIN;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.AccountReader;
import org.trestle.deploy.support.client.RelayedCall;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;

/**
 * Runs one node with Debian's Java for ARM64 under QEMU, and uses each of its native libraries. An emulation on x86-64 keeps that
 * processor's memory ordering, so it cannot reveal a missing synchronization.
 */
@Tag("extended")
@Tag("alone")
@Timeout(1_500)
final class EmulatedArmIT {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(10);
    private static final String PASSWORD = "a-test-password";
    private static final String BRIDGE = "cb1." + DOMAIN;

    private final TestResources closing = new TestResources();
    private ProcessCluster cluster;
    private NodeProcess node;

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void aNodeServesWithItsNativeLibraries() throws Exception {
        Programs.need("qemu-aarch64", "apt-get");
        List<String> wrapper = List.of("env", "JAVA_HOME=" + Programs.built("arm64-java"));
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        cluster = closing.add(ProcessCluster.of(1, base, number -> "127.0.0.1", number -> wrapper));
        node = cluster.node(1).withCheapJava();
        node.start();
        node.awaitLogged("READY", START_TIMEOUT);
        node.command("xmpp", "domain", DOMAIN);
        for (String user : List.of("alice", "bob")) {
            node.commandWithInput(PASSWORD + "\n", "xmpp", "user", "add", user + "@" + DOMAIN, "--password-file", "-");
        }

        exchangeMessages();
        readArchiveAndUploadFile();
        allocateRelay();

        assertNativeLibrariesAreLoaded();
    }

    private void exchangeMessages() throws Exception {
        String secret = cluster.addBridge(node, "cb1");
        try (TestComponent bridge = TestComponent.connect(cluster.components(1), BRIDGE, secret);
                TestClient alice = TestClient.login(node, "alice", PASSWORD, "r");
                TestClient bob = TestClient.login(node, "bob", PASSWORD, "r")) {
            alice.message(BRIDGE, "to the bridge");
            bridge.awaitText("to the bridge");
            bridge.message(alice.jid(), "answer", "from the bridge");
            alice.awaitBody("from the bridge");
            alice.message(bob.jid(), "for the archive");
            bob.awaitBody("for the archive");
        }
    }

    private void readArchiveAndUploadFile() throws Exception {
        try (AccountReader bob = new AccountReader(node, "bob", PASSWORD)) {
            List<String> archive = bob.archive("");
            assertTrue(archive.size() == 1 && archive.get(0).endsWith(" for the archive"), archive::toString);

            byte[] file = "a file".getBytes(StandardCharsets.UTF_8);
            String hash = HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(file));
            assertEquals(hash, bob.download(bob.upload(file)));
        }
    }

    private void allocateRelay() throws IOException {
        node.commandWithInput(PASSWORD + "\n", "turn", "credentials", "add", "caller", "--password-file", "-");
        try (RelayedCall call = RelayedCall.open(node, "caller", PASSWORD)) {
            assertEquals(0, call.code());
        }
    }

    /** Netty falls back to Java code if a library does not load, so the requests alone would not show that. */
    private void assertNativeLibrariesAreLoaded() throws IOException {
        String mapped = Files.readString(Path.of("/proc", Long.toString(node.pid()), "maps"));
        for (String library :
                List.of("qemu-aarch64", "native_epoll_aarch_64", "tcnative_linux_aarch_64", "libsqlitejdbc")) {
            assertTrue(mapped.contains(library), () -> library + " is not loaded:\n" + node.tail());
        }
    }
}
