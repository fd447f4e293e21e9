package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.packet.StanzaError;
import org.jivesoftware.smackx.iqversion.VersionManager;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jivesoftware.smackx.ping.PingManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.DomainCertificate;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.AdvertisedRelays;
import org.trestle.deploy.support.client.RelayedCall;
import org.trestle.deploy.support.client.TestClient;

/** Runs the distribution's example bridge against three nodes, with Smack as its participants. */
@Timeout(600)
@Tag("system")
final class ExampleBridgeIT {
    private static final String BRIDGE = "cb1." + ProcessCluster.DOMAIN;
    private static final String CALL = "standup@" + BRIDGE;
    private static final Pattern TWO_NODES = Pattern.compile("Connected to *: (\\S+) (\\S+)\\n");

    /** More than one user's quota. */
    private static final int ALLOCATIONS = 150;

    @TempDir
    private Path scratch;

    private final List<Process> bridges = new ArrayList<>();

    @AfterEach
    void stopBridges() {
        bridges.forEach(Process::destroyForcibly);
    }

    @Test
    void hostsARelayedCallThroughTheLossOfItsNode() throws Exception {
        Programs.needPythonModule("slixmpp");
        Programs.needInCi("openssl");
        DomainCertificate certificate = DomainCertificate.create(scratch);
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            cluster.nodes().forEach(node -> node.configure(certificate.nodeOptions()));
            cluster.form();
            cluster.addUser("alice", "alice-password");
            cluster.addUser("bob", "bob-password");
            Files.writeString(scratch.resolve("secret"), cluster.addBridge("cb1") + "\n");
            String ca = certificate.certificate().toString();

            assertCertificateIsRefused(startBridge(cluster));
            assertCertificateIsRefused(startBridge(cluster, "--ca", ca, "--server", "other.test"));
            Path log = startBridge(cluster, "--ca", ca);
            NodeProcess active = awaitTwoConnections(cluster);

            // The bridge connects to the first two nodes, so the participants keep theirs.
            NodeProcess home = cluster.node(3);
            try (TestClient alice = TestClient.login(home, "alice", "alice-password", "desk");
                    TestClient bob = TestClient.login(home, "bob", "bob-password", "desk")) {
                MultiUserChat ofAlice = join(alice, "alice");
                assertOutsiderGetsNothing(bob);
                MultiUserChat ofBob = join(bob, "bob");
                assertEquals(2, ofBob.getOccupantsCount());
                ofAlice.sendMessage("<before> & after");
                bob.awaitBody("<before> & after");
                VersionManager.getInstanceFor(bob.connection()).setVersion("Test", "Bob's");
                assertEquals(
                        "Bob's",
                        VersionManager.getInstanceFor(alice.connection())
                                .getVersion(TestClient.jid(CALL + "/bob"))
                                .getVersion(),
                        "an IQ and its result pass between participants");
                assertAllocations(alice);
                assertTrue(
                        PingManager.getInstanceFor(alice.connection()).ping(TestClient.jid(CALL + "/alice")),
                        "an occupant's self-ping gets a result (XEP-0410)");

                // A frozen node closes nothing, like a machine without power.
                active.freeze();
                awaitLogged(log, "connected to " + home.address());
                active.kill();
                ofBob.sendMessage("still here");
                alice.awaitBody("still here");
                assertEquals(2, ofAlice.getOccupantsCount());
                assertFalse(read(log).contains(" left "), () -> read(log));

                bob.cut();
                alice.await(
                        "Bob's departure",
                        Presence.class,
                        presence -> presence.getType() == Presence.Type.unavailable
                                && presence.getFrom().equals(CALL + "/bob"));
            }
            assertFalse(read(log).contains("Traceback"), () -> read(log));
        }
    }

    private Path startBridge(ProcessCluster cluster, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Programs.PYTHON,
                NodeProcess.DISTRIBUTION.resolve("conf/examples/bridge.py").toString(),
                BRIDGE,
                scratch.resolve("secret").toString()));
        cluster.nodes().forEach(node -> command.add(node.address() + ":" + node.componentPort()));
        command.addAll(List.of(options));
        Path log = scratch.resolve("bridge" + bridges.size() + ".log");
        bridges.add(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start());
        return log;
    }

    private void assertCertificateIsRefused(Path log) {
        awaitLogged(log, "CERTIFICATE_VERIFY_FAILED");
        stopBridges();
        assertFalse(read(log).contains("connected to"), () -> read(log));
    }

    /** Returns the node through which the bridge receives. */
    private static NodeProcess awaitTwoConnections(ProcessCluster cluster) {
        String name = Await.until(Await.TIMEOUT, () -> "the bridge has two connections", () -> {
            Matcher nodes = TWO_NODES.matcher(cluster.node(3).command("xmpp", "callbridge", "list"));
            return nodes.find() ? nodes.group(1) : null;
        });
        return cluster.nodes().stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static MultiUserChat join(TestClient client, String nickname) throws Exception {
        MultiUserChat call = MultiUserChatManager.getInstanceFor(client.connection())
                .getMultiUserChat(JidCreate.entityBareFrom(CALL));
        call.join(Resourcepart.from(nickname));
        return call;
    }

    private static void assertOutsiderGetsNothing(TestClient outsider) throws Exception {
        AdvertisedRelays relays = AdvertisedRelays.of(outsider, TestClient.jid(CALL));
        String refusal =
                assertThrows(AssertionError.class, () -> relays.await(3)).toString();
        assertTrue(refusal.contains("forbidden"), refusal);
        outsider.message(CALL + "/alice", "from outside");
        outsider.await(
                "a refusal",
                Message.class,
                message -> message.getError() != null
                        && message.getError().getCondition() == StanzaError.Condition.not_acceptable);
        String conflict =
                assertThrows(Exception.class, () -> join(outsider, "alice")).toString();
        assertTrue(conflict.contains("conflict"), conflict);
    }

    private static void assertAllocations(TestClient participant) throws IOException {
        AdvertisedRelays.Service relay =
                AdvertisedRelays.of(participant, TestClient.jid(CALL)).await(3).get(0);
        List<RelayedCall> allocations = new ArrayList<>();
        try {
            while (allocations.size() < ALLOCATIONS) {
                RelayedCall next = RelayedCall.open(relay.host(), relay.port(), relay.username(), relay.password());
                allocations.add(next);
                assertEquals(0, next.code(), "the error of allocation " + allocations.size());
            }
        } finally {
            for (RelayedCall each : allocations) {
                each.close();
            }
        }
    }

    private static void awaitLogged(Path log, String text) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the bridge logs " + text + ":\n" + read(log),
                () -> read(log).contains(text));
    }

    private static String read(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}
