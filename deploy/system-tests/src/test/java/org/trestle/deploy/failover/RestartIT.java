package org.trestle.deploy.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;

/** After a restart, a node recovers its data from disk and fetches the rest from its peers. No node is listed twice. */
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(400)
@Tag("system")
final class RestartIT {
    /** Two batches of an import. Deriving the SCRAM keys of each user dominates the duration of the test. */
    private static final int USERS = Integer.getInteger("trestle.users", 400);

    private static final Pattern SELF = Pattern.compile("\"self\"\\s*:\\s*\"([0-9a-f]{16})\"");

    private ProcessCluster cluster;
    private String secret1 = "";

    @BeforeAll
    @Timeout(400)
    void form() throws IOException {
        cluster = ProcessCluster.onLoopback().withDefaultTimeouts();
        cluster.form();
        cluster.addUser("alice", "alice's password");
        cluster.addUser("bob", "bob's password");
        secret1 = cluster.addBridge("cb1");
    }

    @AfterAll
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    @Order(1)
    void killingAllNodesLosesNothing() throws Exception {
        List<String> users = users();
        String identity = identity(cluster.node(2));
        NodeProcess leader = cluster.leader();
        for (NodeProcess node : cluster.nodes()) {
            node.kill();
        }
        startAll();
        assertEquals(users, users());
        assertEquals(identity, identity(cluster.node(2)), "a node's identity is kept with its log");
        cluster.awaitJournalEntry(leader, "was killed");
        works();
    }

    @Test
    @Order(2)
    void stoppingAllNodesLosesNothing() throws Exception {
        List<String> users = users();
        try (TestClient alice = TestClient.login(cluster.node(3), "alice", "alice's password", "last")) {
            cluster.node(1).stop();
            cluster.node(2).kill();
            // The last node serves until its lease expires but cannot commit anything, so it does not acknowledge
            // Alice's message.
            alice.messageWithId("bob@trestle.test", "taken over");
            awaitUncommittedStanza(cluster.node(3));
            cluster.node(3).stop();
            Path held = cluster.node(3).directory().resolve("cluster/held");
            String saved = Files.readString(held, StandardCharsets.ISO_8859_1);
            assertTrue(saved.contains("taken over"), "the message is saved on disk: " + saved);
        }
        for (NodeProcess node : cluster.nodes()) {
            assertEquals(List.of(), openToOthers(node.directory()), "a node's files are readable only by their owner");
        }
        startAll();
        assertEquals(users, users());
        cluster.awaitJournalEntry(cluster.node(1), "shut down gracefully");
        works();
        try (TestClient bob = TestClient.login(cluster.node(1), "bob", "bob's password", "r")) {
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "bob has received the message: " + bob.ids(),
                    () -> bob.ids().contains("taken over"));
        }
    }

    /** A ping cannot show that a message has arrived, because it waits until the message is archived. */
    private static void awaitUncommittedStanza(NodeProcess node) {

        Await.untilTrue(
                Await.TIMEOUT,
                () -> node + " holds a stanza that awaits its commit",
                () -> node.metrics().stream().anyMatch(line -> line.matches("budget_used\\{.*routing.*} [1-9].*")));
    }

    @Test
    @Timeout(900)
    @Order(3)
    void aLargeImportReachesEveryNode() throws Exception {
        StringBuilder csv = new StringBuilder("jid,password\n");
        for (int i = 0; i < USERS; i++) {
            csv.append("user")
                    .append(i)
                    .append("@trestle.test,password-")
                    .append(i)
                    .append('\n');
        }
        String report = cluster.node(2).commandWithInput(csv.toString(), "xmpp", "user", "import", "-");
        assertTrue(report.contains(Integer.toString(USERS)), report);
        for (NodeProcess node : cluster.nodes()) {
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> node + " has the complete state",
                    () -> node.list("xmpp", "user", "list")
                                    .lines()
                                    .filter(line -> line.startsWith("user"))
                                    .count()
                            == USERS);
        }
        TestClient.login(cluster.node(3), "user" + (USERS - 1), "password-" + (USERS - 1), "r")
                .close();
    }

    @Test
    @Order(4)
    void aNodeWithoutItsDiskJoinsAgainAndReplacesItself() throws Exception {
        NodeProcess wiped = cluster.follower();
        NodeProcess member = cluster.leader();
        String before = identity(wiped);
        wiped.kill();
        ProcessCluster.delete(wiped.directory());
        Files.createDirectories(wiped.directory());
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the other nodes report it as down: " + cluster.status(member),
                () -> cluster.status(member).contains("2 of 3 up"));
        wiped.start();
        wiped.awaitConsole();
        cluster.join(wiped, member);
        cluster.awaitHealthy();
        assertNotEquals(before, identity(wiped), "an identity does not outlive its log");
        for (NodeProcess node : cluster.nodes()) {
            List<String> peers = ProcessCluster.peers(cluster.status(node));
            assertEquals(3, peers.stream().distinct().count(), "no duplicate member: " + peers);
            assertEquals(3, peers.size(), "no stale member: " + peers);
        }
        works();
        TestClient.login(wiped, "user42", "password-42", "r").close();
    }

    private void startAll() throws IOException {
        for (NodeProcess node : cluster.nodes()) {
            node.start();
        }
        cluster.nodes().forEach(NodeProcess::awaitConsole);
        cluster.awaitHealthy();
    }

    /** Returns the files in a stopped node's directory that are accessible to users other than the owner. */
    private static List<Path> openToOthers(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .filter(RestartIT::openFile)
                    .toList();
        }
    }

    private static boolean openFile(Path file) {
        try {
            return Files.getPosixFilePermissions(file).stream()
                    .anyMatch(permission -> !permission.name().startsWith("OWNER"));
        } catch (IOException gone) {
            throw new UncheckedIOException(gone);
        }
    }

    private void works() throws Exception {
        try (TestClient alice = TestClient.login(cluster.node(1), "alice", "alice's password", "r");
                TestComponent cb1 = TestComponent.connect(cluster.components(3), "cb1.trestle.test", secret1)) {
            cb1.message(alice.jid(), "m", "still here");
            alice.awaitBody("still here");
        }
    }

    private List<String> users() {
        return cluster.node(1).list("xmpp", "user", "list").lines().toList();
    }

    private static String identity(NodeProcess node) {
        Matcher self = SELF.matcher(node.command("xmpp", "cluster", "status", "--json"));
        assertTrue(self.find());
        return self.group(1);
    }
}
