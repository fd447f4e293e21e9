package org.trestle.deploy.failover;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.jivesoftware.smack.packet.Presence;
import org.jivesoftware.smack.roster.Roster;
import org.jivesoftware.smack.roster.RosterEntry;
import org.jivesoftware.smack.roster.packet.RosterPacket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.trestle.deploy.bridge.BridgeTrafficGenerator;
import org.trestle.deploy.bridge.NumberedStanzaFlow;
import org.trestle.deploy.diagnostics.MetricsChecks;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.AdvertisedRelays;
import org.trestle.deploy.support.client.AdvertisedRelays.Service;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.RelayProbe;
import org.trestle.turn.probe.RelayProbeResult;

/**
 * Kills, pauses and isolates nodes. The other nodes must continue, and an isolated node must report that it has no
 * quorum.
 */
@TestInstance(Lifecycle.PER_CLASS)
@Timeout(400)
final class FailureIT {
    private static final long SEND_INTERVAL_MILLIS = 10;

    /** The duration of a fault that outlasts the lease and its margin. */
    private static final long PAUSE_MILLIS = 3_000;

    private ProcessCluster cluster;
    private String secret1 = "";
    private String secret2 = "";
    private final TestResources closing = new TestResources();

    @BeforeAll
    @Timeout(400)
    void form() throws IOException {
        cluster = ProcessCluster.onLoopback().withDefaultTimeouts().withCheapJavaUnlessShipped();
        // A relay resolves its public names, and must not depend on the host's name server.
        cluster.nodes().forEach(node -> node.java("-Djdk.net.hosts.file=/etc/hosts"));
        cluster.form();
        cluster.addUser("alice", "alice's password");
        cluster.addUser("bob", "bob's password");
        secret1 = cluster.addBridge("cb1");
        secret2 = cluster.addBridge("cb2");
    }

    @AfterEach
    void heal() throws Exception {
        closing.close();
        for (NodeProcess node : cluster.nodes()) {
            if (node.alive()) {
                node.thaw();
            } else {
                node.start();
            }
        }
        cluster.nodes().forEach(NodeProcess::awaitConsole);
        cluster.awaitHealthy();
    }

    @AfterAll
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void callBridgesLoseNothingWhenTheLeaderIsKilled() throws Exception {
        NodeProcess leader = cluster.leader();
        BridgeTrafficGenerator bridges = startBridges(leader);
        awaitMoreDeliveries(bridges);
        leader.kill();
        NodeProcess next = cluster.leaderExcept(leader, Await.TIMEOUT);
        awaitMoreDeliveries(bridges);
        assertEachStanzaArrivesOnceAndInOrder(bridges);
        next.commandWithInput("new\n", "xmpp", "user", "add", "during@trestle.test", "--password-file", "-");
        leader.start();
        leader.awaitConsole();
        cluster.awaitHealthy();
        TestClient.login(leader, "during", "new", "r").close();
        cluster.awaitJournalEntry(leader, "was killed");
        String night =
                leader.command("xmpp", "cluster", "journal"); // The node was down, so it learned this from the others.
        assertTrue(
                night.contains("cb1.trestle.test moved from " + leader + " to ")
                        || night.contains("cb1.trestle.test lost its spare connection to " + leader),
                night);
        cluster.node(1).command("xmpp", "user", "del", "during@trestle.test");
    }

    /** The scenarios share one crash, because each restart takes seconds. Each prepares itself, and returns its checks. */
    @Test
    @Tag("slow")
    void aFollowerIsKilled() throws Exception {
        for (String name : List.of("carol", "dave", "erin")) {
            cluster.addUser(name, name + "'s password");
        }
        NodeProcess lost = cluster.follower();
        NodeProcess other = cluster.leader();
        List<Executable> checks = List.of(
                theSessionsOfAKilledNodeEndEverywhere(lost, other),
                aRosterOutlivesTheNodeOnWhichItWasMade(lost, other),
                turnCredentialsWorkOnEveryRelayAndRelayLossIsPushed(lost, other),
                aStandbyBridgeTakesOverFromAKilledNode(lost, other));
        lost.kill();
        assertAll(checks);
    }

    private Executable theSessionsOfAKilledNodeEndEverywhere(NodeProcess lost, NodeProcess other) throws Exception {
        TestClient carol = closing.add(TestClient.login(lost, "carol", "carol's password", "mobile"));
        TestClient dave = closing.add(TestClient.login(other, "dave", "dave's password", "desk"));
        carol.presence(dave.jid(), Presence.Type.available);
        String from = carol.jid();
        dave.await("available", Presence.class, presence -> from.equals(String.valueOf(presence.getFrom())));
        return () -> {
            dave.await(
                    "unavailable",
                    Presence.class,
                    presence -> presence.getType() == Presence.Type.unavailable
                            && from.equals(String.valueOf(presence.getFrom())));
            TestClient again = closing.add(TestClient.login(other, "carol", "carol's password", "mobile"));
            dave.message(again.jid(), "welcome back");
            again.awaitBody("welcome back");
        };
    }

    private Executable aRosterOutlivesTheNodeOnWhichItWasMade(NodeProcess lost, NodeProcess other) throws Exception {
        TestClient alice = closing.add(TestClient.login(lost, "alice", "alice's password", "mobile"));
        TestClient bob = closing.add(TestClient.login(other, "bob", "bob's password", "desk"));
        Roster bobs = bob.roster(); // Subscription requests are approved from now on.
        assertTrue(bobs.isRosterVersioningSupported() && bobs.isSubscriptionPreApprovalSupported());
        alice.roster().createItemAndRequestSubscription(bob.bare(), "Bob", new String[] {"Friends"});
        bobs.createItemAndRequestSubscription(alice.bare(), "Alice", null);
        alice.awaitSubscribedBothWays(bob.bare());
        bob.awaitSubscribedBothWays(alice.bare());
        String from = alice.jid();
        bob.await("available", Presence.class, presence -> from.equals(String.valueOf(presence.getFrom())));
        return () -> {
            bob.await(
                    "unavailable",
                    Presence.class,
                    presence -> presence.getType() == Presence.Type.unavailable
                            && from.equals(String.valueOf(presence.getFrom())));
            TestClient again = closing.add(TestClient.login(other, "alice", "alice's password", "again"));
            again.awaitSubscribedBothWays(bob.bare());
            RosterEntry entry = again.roster().getEntry(bob.bare());
            assertEquals("Bob", entry.getName());
            assertEquals("Friends", entry.getGroups().get(0).getName());
            again.awaitAvailable(bob.bare());
            again.roster().removeEntry(entry);
            Await.untilTrue(Await.TIMEOUT, () -> "bob is not subscribed any more", () -> {
                RosterEntry left = bobs.getEntry(again.bare());
                return left != null && left.getType() == RosterPacket.ItemType.none;
            });
        };
    }

    private Executable turnCredentialsWorkOnEveryRelayAndRelayLossIsPushed(NodeProcess lost, NodeProcess other)
            throws Exception {
        TestClient erin = closing.add(TestClient.login(other, "erin", "erin's password", "call"));
        AdvertisedRelays received = AdvertisedRelays.of(erin);
        List<Service> relays = received.await(3);
        Service near = relays.get(0);
        assertEquals(other.address(), near.host(), "the node's own relay comes first");
        for (Service relay : relays.subList(1, 3)) {
            // A relay accepts packets from another relay only after it has learned about it.
            AtomicReference<String> last = new AtomicReference<>();
            Await.untilTrue(Await.TIMEOUT, () -> near + " and " + relay + " relay: " + last, () -> {
                RelayProbeResult verdict =
                        new RelayProbe(near.login(), new SecureRandom(), 20).run(target(near), target(relay));
                last.set(verdict.message());
                return verdict.outcome() == RelayProbeResult.Outcome.RELAYED;
            });
        }
        return () -> received.awaitGone(lost.address());
    }

    private static ProbeTarget target(Service relay) {
        return new ProbeTarget(
                relay.host(), new InetSocketAddress(relay.host(), relay.port()), ProbeTarget.Protocol.TCP);
    }

    private Executable aStandbyBridgeTakesOverFromAKilledNode(NodeProcess lost, NodeProcess other) throws Exception {
        TestComponent cb2 = closing.add(bridge(other, "cb2", secret2));
        TestComponent standby = closing.add(bridge(other, "cb1", secret1));
        TestComponent active = closing.add(bridge(lost, "cb1", secret1));
        cb2.message("cb1.trestle.test", "m1", "before");
        active.awaitText("before");
        return () -> Await.untilTrue(Await.TIMEOUT, () -> "the standby receives stanzas", () -> {
            try {
                cb2.message("cb1.trestle.test", "m2", "after");
            } catch (IOException gone) {
                throw new AssertionError(gone);
            }
            return standby.received().stream().anyMatch(stanza -> stanza.text().equals("after"));
        });
    }

    @Test
    @Tag("system")
    void aFrozenLeaderIsReplacedAndStepsDownWhenItWakes() throws Exception {
        NodeProcess leader = cluster.leader();
        NodeProcess follower = cluster.follower();
        TestClient bob = closing.add(TestClient.login(follower, "bob", "bob's password", "desk"));
        leader.freeze();
        NodeProcess next = cluster.leaderExcept(leader, Await.TIMEOUT);
        next.commandWithInput("new\n", "xmpp", "user", "add", "frozen@trestle.test", "--password-file", "-");
        leader.thaw();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the old leader becomes a follower: " + cluster.status(leader),
                () -> leader.state().equals("FOLLOWER"));
        cluster.awaitHealthy();
        cluster.awaitJournalEntry(leader, "paused");
        String known =
                leader.list("xmpp", "user", "list"); // The node first checks with the others that its state is current.
        assertTrue(known.contains("frozen@trestle.test"), known);
        TestClient alice = closing.add(TestClient.login(leader, "frozen", "new", "r"));
        bob.message(alice.jid(), "hello");
        alice.awaitBody("hello");
        cluster.node(1).command("xmpp", "user", "del", "frozen@trestle.test");
    }

    @Test
    @Tag("system")
    void aPauseOfAllNodesDisconnectsNobody() throws Exception {
        TestClient alice = closing.add(TestClient.login(cluster.node(1), "alice", "alice's password", "paused"));
        TestClient bob = closing.add(TestClient.login(cluster.node(2), "bob", "bob's password", "paused"));
        TestComponent cb1 = closing.add(bridge(cluster.node(3), "cb1", secret1));
        for (NodeProcess node : cluster.nodes()) {
            node.freeze();
        }
        bob.message(alice.jid(), "from a client");
        cb1.message(bob.jid(), "m1", "from a bridge");
        Thread.sleep(PAUSE_MILLIS);
        for (NodeProcess node : cluster.nodes()) {
            node.thaw();
        }
        alice.awaitBody("from a client");
        bob.awaitBody("from a bridge");
        cluster.awaitHealthy();
        alice.message("cb1." + ProcessCluster.DOMAIN, "afterwards");
        cb1.awaitText("afterwards");
        assertTrue(alice.open() && bob.open());
    }

    @Test
    @Tag("system")
    void aNodeWithoutAMajorityFencesItselfWithinItsLease() throws Exception {
        NodeProcess isolated = cluster.leader();
        List<NodeProcess> others =
                cluster.nodes().stream().filter(node -> node != isolated).toList();
        TestClient alice = closing.add(TestClient.login(isolated, "alice", "alice's password", "mobile"));
        TestComponent cb1 = closing.add(bridge(isolated, "cb1", secret1));
        for (NodeProcess node : others) {
            node.freeze();
        }
        String clientEnd = alice.awaitEnd(Await.TIMEOUT);
        String bridgeEnd = cb1.awaitEnd(Await.TIMEOUT);
        assertTrue(clientEnd.contains("system-shutdown"), clientEnd);
        assertTrue(bridgeEnd.startsWith("system-shutdown"), bridgeEnd);
        assertTrue(bridgeEnd.contains("lost quorum"), "the error has an explanation: " + bridgeEnd);
        assertEquals("NO QUORUM", isolated.state());
        String status =
                Await.until(Await.TIMEOUT, () -> "the status explains the state: " + cluster.status(isolated), () -> {
                    String now = cluster.status(isolated);
                    return now.contains("1 of 3 up; needs 1 more") ? now : null;
                });
        assertEquals(3, ProcessCluster.peers(status).size(), status);
        assertFalse(status.contains("(Leader)"), status);
        Map<String, Double> metrics = MetricsChecks.of(isolated).metrics();
        assertEquals(0, metrics.get("cluster_has_quorum"));
        assertEquals(0, metrics.get("xmpp_ready"));
        assertEquals(-1, metrics.get("cluster_failure_tolerance"));
        assertEquals(1, metrics.get("alarms_active{type=\"xmppClusterQuorumLost\"}"));
        assertThrows(Exception.class, () -> TestClient.login(isolated, "bob", "bob's password", "r"));
        assertThrows(IOException.class, () -> bridge(isolated, "cb2", secret2));
        AdminSocket.Answer refused = AdminSocket.execute(
                isolated.directory(), "x\n", "xmpp", "user", "add", "no@trestle.test", "--password-file", "-");
        assertTrue(refused != null && !refused.succeeded(), "a change is refused: " + refused);
        for (NodeProcess node : others) {
            node.thaw();
        }
        cluster.awaitHealthy();
        closing.add(TestClient.login(isolated, "bob", "bob's password", "r"));
        closing.add(bridge(isolated, "cb1", secret1));
    }

    /** Starts two bridges with two connections each. The newest connection of cb1, which is the active one, leads to the node. */
    private BridgeTrafficGenerator startBridges(NodeProcess active) {
        List<NodeProcess> order = new ArrayList<>(cluster.nodes());
        order.remove(active);
        order.add(1, active);
        Map<String, String> secrets =
                new TreeMap<>(Map.of("cb1." + ProcessCluster.DOMAIN, secret1, "cb2." + ProcessCluster.DOMAIN, secret2));
        List<String> events = new CopyOnWriteArrayList<>();
        BridgeTrafficGenerator bridges = closing.add(new BridgeTrafficGenerator(
                secrets, order.stream().map(FailureIT::components).toList(), 2, events::add));
        bridges.connect(0);
        Await.untilTrue(Await.TIMEOUT, () -> "both bridges have a connection: " + events, () -> events.size() == 2);
        bridges.connect(1);
        Await.untilTrue(Await.TIMEOUT, () -> "both bridges have a second one: " + events, () -> events.size() == 4);
        bridges.send(SEND_INTERVAL_MILLIS);
        return bridges;
    }

    private static void awaitMoreDeliveries(BridgeTrafficGenerator bridges) {
        for (NumberedStanzaFlow flow : bridges.exchanges()) {
            long wanted = flow.sent() + 50;
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> wanted + " stanzas arrive, not only " + flow.deliveredCount(),
                    () -> flow.deliveredCount() >= wanted);
        }
    }

    private static void assertEachStanzaArrivesOnceAndInOrder(BridgeTrafficGenerator bridges) {
        bridges.stopSending();
        for (NumberedStanzaFlow flow : bridges.exchanges()) {
            Await.untilTrue(Await.TIMEOUT, () -> "no stanza is lost, not " + flow.lost(), () -> flow.lost() == 0);
            assertEquals(0, flow.returnedCount(), "returned stanzas");
            assertEquals(0, flow.outOfOrder(), "duplicated or reordered stanzas");
        }
    }

    private static InetSocketAddress components(NodeProcess node) {
        return new InetSocketAddress(node.address(), node.componentPort());
    }

    private static TestComponent bridge(NodeProcess node, String name, String secret) throws IOException {
        return TestComponent.connect(components(node), name + "." + ProcessCluster.DOMAIN, secret);
    }
}
