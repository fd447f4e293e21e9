package org.trestle.deploy.failover;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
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
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.TestClient;

/** Runs each node in its own network namespace and disconnects links. Skipped if namespaces are not permitted. */
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(400)
@Tag("system")
final class PartitionIT {
    private final TestResources closing = new TestResources();
    private Namespaces network;
    private ProcessCluster cluster;

    @BeforeAll
    @Timeout(400)
    void form() throws Exception {
        try {
            network = closing.add(Namespaces.open());
        } catch (IOException notPermitted) {
            abort("SKIPPED: network namespaces cannot be made here: " + notPermitted.getMessage());
        }
        cluster = closing.add(
                ProcessCluster.of(5222, network::address, network::wrapper).withDefaultTimeouts());
        cluster.form();
        cluster.addUser("alice", "alice's password");
        cluster.addUser("bob", "bob's password");
    }

    @AfterAll
    void stop() {
        closing.close();
    }

    /** Runs first, so that the journal has no entry from an earlier partition. */
    @Test
    @Order(1)
    void minorityIsFencedAndRecovers() throws Exception {
        NodeProcess cutOff = cluster.leader();
        int number = cluster.nodes().indexOf(cutOff) + 1;
        List<NodeProcess> majority =
                cluster.nodes().stream().filter(node -> node != cutOff).toList();
        try (TestClient before = TestClient.login(cutOff, "alice", "alice's password", "mobile")) {
            assertTrue(before.open());
            network.setLinkUp(number, false);
            NodeProcess next = cluster.leaderExcept(cutOff, Await.TIMEOUT);
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> cutOff + " fences itself: " + cluster.status(cutOff),
                    () -> cutOff.state().equals("NO QUORUM"));
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> cutOff + " reports the lost quorum: " + cluster.status(cutOff),
                    () -> cluster.status(cutOff).contains("1 of 3 up; needs 1 more"));
            next.commandWithInput("x\n", "xmpp", "user", "add", "during@trestle.test", "--password-file", "-");
            AdminSocket.Answer refused = AdminSocket.execute(
                    cutOff.directory(), "x\n", "xmpp", "user", "add", "minority@trestle.test", "--password-file", "-");
            assertTrue(refused != null && !refused.succeeded(), "the minority accepts no changes: " + refused);
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the majority ends the sessions of the lost node",
                    () -> cluster.status(next).contains("2 of 3 up"));
            try (TestClient alice = TestClient.login(majority.get(0), "alice", "alice's password", "mobile");
                    TestClient bob = TestClient.login(majority.get(1), "bob", "bob's password", "desk")) {
                bob.message(alice.jid(), "on this side");
                alice.awaitBody("on this side");
                network.setLinkUp(number, true);
                cluster.awaitHealthy();
                cluster.awaitJournalEntry(cutOff, "lost its quorum");
                bob.message(alice.jid(), "after healing");
                alice.awaitBody("after healing");
                assertTrue(alice.open(), "the returning node does not reclaim any JID");
            }
            before.cut();
        }
        String users = cluster.node(1).list("xmpp", "user", "list");
        assertTrue(users.contains("during@"), users);
        assertFalse(users.contains("minority@"), users);
        for (NodeProcess node : cluster.nodes()) {
            assertEquals(users, node.list("xmpp", "user", "list"));
            assertEquals(3, ProcessCluster.peers(cluster.status(node)).size());
        }
    }

    @Test
    @Order(2)
    void allIsolatedNodesReportNoQuorum() throws Exception {
        for (int node = 1; node <= 3; node++) {
            network.setLinkUp(node, false);
        }
        for (NodeProcess node : cluster.nodes()) {
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> node + " fences itself: " + cluster.status(node),
                    () -> node.state().equals("NO QUORUM"));
        }
        for (int node = 1; node <= 3; node++) {
            network.setLinkUp(node, true);
        }
        cluster.awaitHealthy();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "every link that one node has closed is also closed on the other node",
                () -> links("sport") == links("dport"));
    }

    /** {@code HistoriesIT} and the delivery simulation check the messages of a silent partition too. */
    @Test
    @Tag("extended")
    void aCableIsPulled() throws Exception {
        ChatAcrossPartition.assertNoMessageLost(cluster, (node, cut) -> network.setLinkUp(node, !cut));
    }

    /**
     * To the other nodes, refused connections look like a dead process, but the node serves clients until its lease
     * expires.
     */
    @Test
    void aFirewallRejects() throws Exception {
        int port = cluster.node(1).clusterPort();
        ChatAcrossPartition.assertNoMessageLost(cluster, (node, cut) -> {
            if (cut) {
                network.reject(node, port);
            } else {
                network.accept(node);
            }
        });
    }

    @Test
    void oneOfTwoFollowersThatCannotReachEachOtherGivesUpItsClients() throws Exception {
        List<NodeProcess> followers = new ArrayList<>(cluster.nodes());
        followers.remove(cluster.leader());
        assertOneWithdraws(followers, "ip saddr " + followers.get(1).address(), "cannot reach");
    }

    @Test
    void aLeaderWithAWrongMtuGivesUpItsClientsAndTheLeadership() throws Exception {
        assertOneWithdraws(List.of(cluster.leader()), "meta length > 1450", "only small packets");
    }

    @Test
    void aLeaderWhoseClusterPortIsClosedGivesUpItsClients() throws Exception {
        NodeProcess leader = cluster.leader();
        assertOneWithdraws(List.of(leader), "tcp dport " + leader.clusterPort(), "only one direction");
    }

    /** Drops incoming packets of the first candidate. One of the candidates must stop serving until that ends. */
    private void assertOneWithdraws(List<NodeProcess> candidates, String packets, String diagnosis) throws Exception {
        int number = cluster.nodes().indexOf(candidates.get(0)) + 1;
        network.drop(number, true, packets);
        long start = System.nanoTime();
        try {
            NodeProcess out = Await.until(
                    Await.TIMEOUT,
                    () -> "a node gives up its clients: " + cluster.status(candidates.get(0)),
                    () -> candidates.stream()
                            .filter(node -> cluster.status(node).contains(node + " refuses connections"))
                            .findAny()
                            .orElse(null));
            System.out.println("measured: withdrawn after " + (System.nanoTime() - start) / 1_000_000 + " ms");
            NodeProcess leader = cluster.leaderExcept(out, Await.TIMEOUT);
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the leader raises the alarm: " + leader.command("xmpp", "alarms"),
                    () -> leader.command("xmpp", "alarms").contains(diagnosis));
            List<NodeProcess> serving =
                    cluster.nodes().stream().filter(node -> node != out).toList();
            try (TestClient alice = TestClient.login(serving.get(0), "alice", "alice's password", "link");
                    TestClient bob = TestClient.login(serving.get(1), "bob", "bob's password", "link")) {
                bob.message(alice.jid(), "x".repeat(3_000));
                alice.awaitBody("x".repeat(3_000));
            }
            assertEquals("NO QUORUM", out.state());
        } finally {
            network.dropNothing(number);
        }
        cluster.awaitHealthy();
    }

    /** Counts the connections on all nodes that have the cluster port at the given end. */
    private long links(String end) {
        long count = 0;
        for (int node = 1; node <= 3; node++) {
            List<String> command = new ArrayList<>(network.wrapper(node));
            command.addAll(List.of(
                    "ss",
                    "-Htn",
                    "state",
                    "established",
                    end + " = :" + cluster.node(node).clusterPort()));
            count += assertDoesNotThrow(() -> Shell.run(command.toArray(String[]::new)))
                    .lines()
                    .count();
        }
        assertTrue(count > 0);
        return count;
    }
}
