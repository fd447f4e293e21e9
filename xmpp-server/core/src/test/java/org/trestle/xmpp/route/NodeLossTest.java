package org.trestle.xmpp.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.server.TestEventLoops;
import org.trestle.xmpp.stream.StreamError;

/** Tests routing while nodes fail, lag and recover, and while sessions and components move. */
final class NodeLossTest {
    private TestCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private static Peer sendPresence(Peer sender, Jid to, Peer receiver) throws Exception {
        sender.send(Presence.of(Presence.Type.AVAILABLE, null, to));
        receiver.expectPresence(Presence.Type.AVAILABLE, sender.jid);
        return sender;
    }

    @Test
    void sessionsOfALostNodeBecomeUnavailable() throws Exception {
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        Peer bridge = cluster.node(2).component("cb1");
        Peer dave = cluster.node(1).client("dave", "d");
        Peer alice = cluster.node(0).client("alice", "a");
        Peer carol = cluster.node(0).client("carol", "c");
        TestCluster.await(cluster.node(0).callBridges.setGracePeriod("cb2", Duration.ofSeconds(3)));
        Peer lostBridge = cluster.node(0).component("cb2");
        sendPresence(alice, bob.jid, bob);
        sendPresence(alice, Jid.of("room@cb1.trestle.test/alice"), bridge);
        sendPresence(carol, bob.jid.bare(), bob);
        lostBridge.send(Presence.of(Presence.Type.AVAILABLE, Jid.of("room@cb2.trestle.test/x"), bob.jid));
        bob.expectPresence(Presence.Type.AVAILABLE, Jid.of("room@cb2.trestle.test/x"));

        cluster.kill(cluster.node(0));
        bob.chat(alice.jid, "are you there?");
        bob.expectNothing(); // The link may still recover.
        assertEquals(3, cluster.node(1).directory.size() - 1, "alice, carol, dave: not declared lost yet");

        cluster.declareLost(cluster.node(0));
        bob.expectPresences(Presence.Type.UNAVAILABLE, alice.jid, carol.jid);
        bob.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, alice.jid.toString());
        assertEquals(
                Jid.of("room@cb1.trestle.test/alice"),
                bridge.expectPresence(Presence.Type.UNAVAILABLE, alice.jid).to());
        bob.expectNothing();
        bridge.expectNothing();
        dave.expectNothing();
        bob.chat(alice.jid, "are you there?");
        bob.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, alice.jid.toString());

        cluster.timers.advance(Duration.ofSeconds(11)); // The grace period of the lost node's bridge ends.
        bob.expectPresence(Presence.Type.UNAVAILABLE, Jid.of("room@cb2.trestle.test/x"));
    }

    @Test
    void aStandbyTakesOverWithoutABounceAndGetsUnavailablePresence() throws Exception {
        Peer bob = cluster.node(1).client("bob", "b");
        Peer standby = cluster.node(1).component("cb1");
        Peer active = cluster.node(0).component("cb1");
        Peer alice = cluster.node(0).client("alice", "a");
        sendPresence(alice, Jid.of("room@cb1.trestle.test/alice"), active);
        cluster.kill(cluster.node(0));
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of("room@cb1.trestle.test/bob")));
        for (int i = 0; i < 10; i++) {
            bob.chat(standby.jid, "before " + i);
        }
        cluster.settle();
        cluster.declareLost(cluster.node(0));
        // Only the stanzas of one sender have an order.
        List<Stanza> received = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            received.add(standby.expect());
        }
        assertTrue(received.removeIf(stanza -> stanza instanceof Presence presence
                && presence.type() == Presence.Type.UNAVAILABLE
                && alice.jid.equals(stanza.from())));
        assertEquals(Presence.Type.AVAILABLE, ((Presence) received.remove(0)).type());
        for (int i = 0; i < 10; i++) {
            assertEquals(
                    "before " + i,
                    received.get(i).child("body", Namespaces.CLIENT).text());
        }
        bob.chat(standby.jid, "after");
        standby.expectMessage("after");
        bob.expectNothing();
        standby.expectNothing();
    }

    @Test
    void aLaterConnectionGetsUnavailablePresence() throws Exception {
        Peer first = cluster.node(1).component("cb1");
        Peer alice = cluster.node(0).client("alice", "a");
        sendPresence(alice, first.jid, first);
        Peer second = cluster.node(2).component("cb1");
        // The presence tracking for the second node travels over the same bus, so it has arrived after one round trip.
        Peer carol = cluster.node(0).client("carol", "c");
        carol.chat(second.jid, "hello");
        second.expectMessage("hello");
        first.expectNothing();
        await(() -> cluster.node(2).internals().router().hasPresenceOf("@cb1.trestle.test", alice.jid));
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        second.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        first.expectNothing();
    }

    /** Rechecks the condition after each round of event loop tasks, without sleeping. */
    private void await(BooleanSupplier condition) throws Exception {
        for (int turn = 0; turn < 100_000 && !condition.getAsBoolean(); turn++) {
            for (TestCluster.Node node : cluster.nodes) {
                for (var lane : node.lanes) {
                    CompletableFuture.runAsync(() -> {}, lane).get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
                }
            }
        }
        assertTrue(condition.getAsBoolean());
    }

    @Test
    void aStanzaIsForwardedToARecipientThatMoved() throws Exception {
        Peer bob = cluster.node(2).client("bob", "b");
        Peer old = cluster.node(1).client("alice", "a");
        // Node 2 lags and still sees Alice on node 1. Her new binding waits for node 2, but her stream already receives
        // stanzas.
        cluster.log().lag(cluster.node(2).id, true);
        Peer fresh = new Peer(cluster.loop(), old.jid.bare());
        CompletableFuture<?> bound = CompletableFuture.runAsync(() -> {
            try {
                fresh.bind(cluster.node(0), "a");
            } catch (Exception failed) {
                throw new IllegalStateException(failed);
            }
        });
        StreamError error = old.ended();
        assertNotNull(error);
        assertEquals(StreamError.Condition.CONFLICT, error.condition());
        bob.chat(old.jid, "follow me");
        fresh.expectMessage("follow me");
        cluster.settle(); // The counter is incremented after the send.
        assertEquals(1, cluster.node(1).counted("xmpp.route", "outcome", "sent-after"));
        assertTrue(!bound.isDone());
        cluster.log().lag(cluster.node(2).id, false);
        bound.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        bob.expectNothing();
    }

    @Test
    void aStanzaForAnEndedSessionIsBounced() throws Exception {
        Peer bob = cluster.node(2).client("bob", "b");
        Peer alice = cluster.node(1).client("alice", "a");
        cluster.log().lag(cluster.node(2).id, true);
        alice.breakConnection();
        bob.message(Message.Type.NORMAL, alice.jid.toString(), "too late");
        bob.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, alice.jid.toString());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void latePresenceOfAnEndedSessionIsFollowedByUnavailable() throws Exception {
        Peer bob = cluster.node(2).client("bob", "b");
        Peer alice = cluster.node(1).client("alice", "a");
        // The end of alice's session is in the log before her presence arrives at bob's node.
        CompletableFuture<Void> gate = new CompletableFuture<>();
        cluster.node(2).lanes.forEach(lane -> TestEventLoops.block(lane, gate));
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
        alice.expectNothing();
        alice.breakConnection();
        assertNull(cluster.node(2).directory.binding("alice@trestle.test", "a"));
        gate.complete(null);
        bob.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        bob.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        bob.expectNothing();
    }

    @Test
    void lateUnavailablePresenceIsNotDuplicated() throws Exception {
        Peer bob = cluster.node(2).client("bob", "b");
        Peer alice = cluster.node(1).client("alice", "a");
        sendPresence(alice, bob.jid, bob);
        CompletableFuture<Void> gate = new CompletableFuture<>();
        cluster.node(2).lanes.forEach(lane -> TestEventLoops.block(lane, gate));
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, bob.jid));
        alice.expectNothing();
        alice.breakConnection();
        bob.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        gate.complete(null);
        Peer carol = cluster.node(1).client("carol", "c");
        for (int i = 0; i < 10; i++) {
            carol.chat(bob.jid, "after " + i);
            bob.expectMessage("after " + i);
        }
        bob.expectNothing();
    }

    @Test
    void thePresenceOfAnOlderSessionIsNotMistakenForThatOfTheNewer() throws Exception {
        Peer bob = cluster.node(2).client("bob", "b");
        Peer old = cluster.node(1).client("alice", "a");
        CompletableFuture<Void> gate = new CompletableFuture<>();
        cluster.node(2).lanes.forEach(lane -> TestEventLoops.block(lane, gate));
        old.send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
        old.expectNothing();
        Peer fresh = cluster.node(0).client("alice", "a");
        gate.complete(null);
        bob.expectPresence(Presence.Type.AVAILABLE, old.jid);
        bob.expectPresence(Presence.Type.UNAVAILABLE, old.jid);
        sendPresence(fresh, bob.jid, bob);
        bob.expectNothing();
        fresh.breakConnection();
        bob.expectPresence(Presence.Type.UNAVAILABLE, fresh.jid);
        bob.expectNothing();
    }

    @Test
    void theEndOfAnOlderSessionThatIsSeenLateDoesNotHideTheNewer() throws Exception {
        Peer bob = cluster.node(2).client("bob", "b");
        Peer old = cluster.node(1).client("alice", "a");
        sendPresence(old, bob.jid, bob);
        bob.expectNothing();
        // Node 2 is cut off from the log, so that the binding does not wait for it. Bus frames still reach it.
        cluster.log().cut(cluster.node(2).id, true);
        Peer fresh = cluster.node(0).client("alice", "a");
        sendPresence(fresh, bob.jid, bob);
        bob.expectNothing();
        cluster.log().cut(cluster.node(2).id, false);
        bob.expectNothing();
        fresh.breakConnection();
        bob.expectPresence(Presence.Type.UNAVAILABLE, fresh.jid);
        bob.expectNothing();
    }

    @Test
    void aNodeThatWasDeclaredLostEndsItsStreams() throws Exception {
        Peer alice = cluster.node(0).client("alice", "a");
        Peer bridge = cluster.node(0).component("cb1");
        cluster.declareLost(cluster.node(0));
        assertNull(alice.ended(), "a client that may resume elsewhere gets no stream error");
        assertNotNull(bridge.ended());
        cluster.settle();
        assertEquals(0, cluster.node(1).directory.size());
    }
}
