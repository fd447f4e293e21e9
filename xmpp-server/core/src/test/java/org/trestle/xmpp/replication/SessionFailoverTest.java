package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Sessions survive the failure of their node and continue on another one. */
final class SessionFailoverTest extends ReplicatedClusterFixture {
    @Test
    void aSessionResumesOnAnyNode() throws Exception {
        bob.available(0);
        String id = enabled(alice);
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
        bob.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        bob.chat(alice.jid, "2");
        alice.expectMessage("2");
        loseNode(0);
        bob.chat(alice.jid, "3");
        bob.chat(alice.jid, "4");
        bob.expectNothing(); // Bob receives neither unavailable presence nor an error.
        Peer again = resumed(alice, 2, id, 1, 1);
        assertEquals(1, cluster.node(2).counted("xmpp.resumption", "event", "resumed"));
        again.expectMessage("2");
        again.expectMessage("3");
        again.expectMessage("4");
        bob.chat(alice.jid, "5");
        again.expectMessage("5");
        again.chat(bob.jid, "6");
        assertEquals(alice.jid, bob.expectMessage("6").from());
        again.expectNothing();
        bob.expectNothing();
        again.breakConnection();
        cluster.timers.advance(Duration.ofMinutes(6));
        bob.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
    }

    @Test
    void aSessionSurvivesTheFailureOfItsNewNode() throws Exception {
        String id = enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        loseNode(0);
        Peer second = resumed(alice, 2, id, 0, 0);
        second.expectMessage("1");
        second.chat(bob.jid, "2");
        bob.expectMessage("2");
        loseNode(2);
        Peer third = resumed(alice, 1, id, 0, 1);
        third.expectMessage("1");
        bob.chat(alice.jid, "3");
        third.expectMessage("3");
    }

    @Test
    void aNewLoginGetsTheMessagesOfAReplicaThatIsAboutToBeHandedOver() throws Exception {
        String id = enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        cluster.settle();
        TestCluster.Node standby = cluster.node(1);
        standby.jammed(true); // The transfer waits for the last frames of the lost node.
        loseNode(0);
        alice.resuming(standby, new Peer(cluster.loop(), (BareJid) alice.jid.bare()), id, 0);
        TestCluster.awaitCondition(
                "the session has moved", () -> standby.directory.waiting().isEmpty());
        Peer next = standby.client("alice", "a");
        standby.jammed(false);
        next.expectMessage("1");
    }

    /** The second node is the standby of both the session's previous node and its new one. */
    @Test
    void lateRecordsOfThePreviousNodeDoNotChangeTheNewReplica() throws Exception {
        String id = enabled(alice);
        cluster.settle();
        List<ByteBuf> delayed = new CopyOnWriteArrayList<>();
        cluster.node(0).dropsFrames =
                frame -> FrameType.isReplication(frame) && delayed.add(Unpooled.copiedBuffer(frame));
        alice.chat(alice.jid, "unreplicated");
        loseNode(0);
        Peer second = resumed(alice, 2, id, 0, 0);
        cluster.settle();
        assertFalse(delayed.isEmpty());
        delayed.forEach(frame -> cluster.node(1).receiveDelayed(cluster.node(0).id, frame));
        bob.chat(alice.jid, "1");
        second.expectMessage("1");
        loseNode(2);
        Peer third = resumed(alice, 1, id, 1, 0);
        bob.chat(alice.jid, "2");
        third.expectMessage("2");
    }

    /** The client has sent the stanza, but its node fails before acknowledging it. */
    @Test
    void aReplayedStanzaIsDeliveredOnce() throws Exception {
        String id = enabled(alice);
        enabled(bob);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        alice.chat(bob.jid, "2");
        bob.expectMessage("2");
        loseNode(0);
        Peer again = resumed(alice, 1, id, 0, 2);
        again.chat(bob.jid, "3");
        bob.expectMessage("3");
        assertEquals(1, cluster.node(1).counted("xmpp.route.dropped", "why", "twice"));
    }

    /**
     * Bob's node has no acknowledgement for the stanza and resends it. Alice's replica identifies it as a duplicate.
     */
    @Test
    void aReturnedStanzaIsDeliveredOnce() throws Exception {
        String id = enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        cluster.settle();
        cluster.node(1).keepsDeliveredFrames = true;
        bob.chat(alice.jid, "2");
        alice.expectMessage("2");
        loseNode(0);
        bob.chat(alice.jid, "3");
        Peer again = resumed(alice, 2, id, 1, 0);
        again.expectMessage("2");
        again.expectMessage("3");
        again.expectNothing();
    }

    /** The sender's node was declared lost and resends the stanza when it serves again. The client resends it too. */
    @Test
    void aStanzaReturnedToItsSendersNodeIsDeliveredOnce() throws Exception {
        enabled(alice);
        enabled(bob);
        cluster.node(0).keepsDeliveredFrames = true;
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        cluster.settle();
        cluster.node(0).lanes.get(0).execute(() -> cluster.node(0).onReturned(cluster.node(1).id));
        cluster.settle();
        alice.chat(bob.jid, "2");
        bob.expectMessage("2");
        bob.expectNothing();
    }

    /** A paused node reads the data in its sockets before it notices that its lease has expired. */
    @Test
    void aPausedNodeHandlesNoStanzas() throws Exception {
        String id = enabled(alice);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        cluster.settle();
        cluster.node(0).serving = false;
        alice.chat(bob.jid, "2");
        alice.chat(bob.jid, "3");
        bob.expectNothing();
        assertFalse(alice.droppedDuringDispatch);
        loseNode(0);
        Peer again = resumed(alice, 2, id, 0, 1);
        again.chat(bob.jid, "2");
        bob.expectMessage("2");
        bob.expectNothing();
    }

    /** Stanzas sent to Alice's old node are not lost with it, and arrive before those sent to her new node. */
    @Test
    void aNodeWithoutAQuorumHandsNothingOver() throws Exception {
        String id = enabled(alice);
        cluster.settle();
        alice.breakConnection();
        cluster.node(0).serving = false;
        int asked = cluster.node(2).questions.get();
        CompletableFuture<Peer> again = CompletableFuture.supplyAsync(() -> {
            try {
                return resumed(alice, 2, id, 0, 0);
            } catch (Exception failed) {
                throw new CompletionException(failed);
            }
        });
        while (cluster.node(2).questions.get() == asked) {
            cluster.settle();
        }
        cluster.settle();
        assertFalse(again.isDone());
        loseNode(0);
        while (!again.isDone()) {
            cluster.timers.advance(Duration.ofMillis(50));
            cluster.settle();
        }
        bob.chat(alice.jid, "1");
        again.get().expectMessage("1");
    }

    /** The standby receives the last replication records only after the log has declared the node lost. */
    @Test
    void aSessionSurvivesIfItsReplicaArrivesLate() throws Exception {
        cluster.node(1).jammed(true);
        String id = enabled(alice);
        loseNode(0);
        CompletableFuture<Peer> again = CompletableFuture.supplyAsync(() -> {
            try {
                return resumed(alice, 2, id, 0, 0);
            } catch (Exception failed) {
                throw new CompletionException(failed);
            }
        });
        cluster.settle();
        assertFalse(again.isDone());
        cluster.node(1).jammed(false);
        bob.chat(alice.jid, "1");
        again.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS).expectMessage("1");
    }

    /** The standby's frames arrive, but the stanza does not reach its recipient's node. */
    @Test
    void inFlightStanzasAreReplayed() throws Exception {
        Peer carol = cluster.node(2).client("carol", "c");
        String id = enabled(alice);
        alice.chat(carol.jid, "1");
        carol.expectMessage("1");
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        cluster.node(0).dropsFrames = frame -> !FrameType.isReplication(frame);
        alice.chat(carol.jid, "2");
        carol.expectNothing();
        loseNode(0);
        resumed(alice, 1, id, 0, 2);
        carol.expectMessage("2");
    }

    /** The recipients have received the stanzas, but the node is lost before it gets their acknowledgements. */
    @Test
    void deliveredButUnacknowledgedStanzasAreNotDuplicated() throws Exception {
        Peer carol = cluster.node(2).client("carol", "c");
        Peer bridge = cluster.node(2).component("cb1");
        String id = enabled(alice);
        alice.chat(carol.jid, "1");
        carol.expectMessage("1");
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        alice.chat(carol.jid, "2");
        carol.expectMessage("2");
        alice.message(Message.Type.NORMAL, "x@cb1.trestle.test", "3");
        bridge.expectMessage("3");
        loseNode(0);
        Peer again = resumed(alice, 1, id, 0, 3);
        again.chat(carol.jid, "4");
        carol.expectMessage("4");
        again.message(Message.Type.NORMAL, "x@cb1.trestle.test", "5");
        bridge.expectMessage("5");
    }

    @Test
    void aSessionWithoutResumptionEndsWithItsNode() throws Exception {
        bob.available(0);
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
        bob.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        loseNode(0);
        bob.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        bob.message(Message.Type.NORMAL, alice.jid.toString(), "gone?");
        bob.expectError(StanzaError.Condition.SERVICE_UNAVAILABLE, alice.jid.toString());
        assertNull(cluster.node(1).directory.binding("alice@trestle.test", "a"));
    }

    /** RFC 6121 8.5.3.2.1: a chat message is rerouted to the account, and its other resource receives it. */
    @Test
    void stanzasOfAnExpiredSessionAreRerouted() throws Exception {
        Peer phone = cluster.node(1).client("alice", "phone").available(1);
        enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        loseNode(0);
        bob.chat(alice.jid, "2");
        bob.expectNothing();
        phone.expectNothing();
        cluster.timers.advance(Duration.ofSeconds(12));
        cluster.settle();
        phone.expectNothing();
        cluster.timers.advance(Duration.ofMinutes(6));
        phone.expectMessage("1");
        phone.expectMessage("2");
        bob.expectNothing();
    }

    @Test
    void aFreshLoginTakesOver() throws Exception {
        enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        loseNode(0);
        bob.chat(alice.jid, "2");
        bob.expectNothing();
        Peer fresh = cluster.node(2).client("alice", "a");
        // One message comes from the standby and the other from Bob's node, so their order is not defined.
        Set<String> both = Set.of(fresh.expectBody(), fresh.expectBody());
        assertEquals(Set.of("1", "2"), both);
        bob.chat(alice.jid, "3");
        fresh.expectMessage("3");
    }

    @Test
    void anotherAccountCannotResumeTheSession() throws Exception {
        String id = enabled(alice);
        loseNode(0);
        Peer eve = cluster.node(1).client("eve", "e");
        for (String name : List.of(id, id + "/alice")) {
            Peer fresh = new Peer(cluster.loop(), BareJid.of("eve@trestle.test"));
            assertInstanceOf(ResumeResult.Failed.class, eve.resume(cluster.node(1), fresh, name, 0), name);
        }
        resumed(alice, 1, id, 0, 0);
    }

    /** A client that gets no answer for too long considers its connection dead. */
    @Test
    void aWaitingClientGetsAPartialAcknowledgement() throws Exception {
        enabled(alice);
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        assertEquals(1, alice.safe().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        cluster.node(0).barriersBlocked = true;
        alice.chat(bob.jid, "2");
        bob.expectMessage("2");
        CompletableFuture<Integer> answer = alice.safe();
        cluster.settle();
        assertFalse(answer.isDone());
        cluster.timers.advance(Duration.ofSeconds(5));
        assertEquals(1, answer.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
    }

    /** XEP-0198 4: a client closes the stream if the server's handled count decreases. */
    @Test
    void aResumptionOnTheSameNodeDoesNotAcknowledgeAnUnsafeStanza() throws Exception {
        String id = enabled(alice);
        cluster.node(0).barriersBlocked = true;
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        alice.breakConnection();
        Peer fresh = new Peer(cluster.loop(), (BareJid) alice.jid.bare());
        CompletableFuture<ResumeResult> attempt = alice.resuming(cluster.node(0), fresh, id, 0);
        cluster.settle();
        assertFalse(attempt.isDone());
        cluster.timers.advance(Duration.ofSeconds(5));
        assertFalse(attempt.isDone());
        loseNode(0);
        resumed(alice, 2, id, 0, 1);
    }

    @Test
    void theStandbyHandsOverIfThePreviousNodeFailsDuringTheMove() throws Exception {
        String id = enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        cluster.settle();
        cluster.timers.advance(Duration.ofMinutes(1)); // The cleanup must keep the source of a live replica.
        cluster.settle();
        // The node confirms that it has the session, and fails when it is asked for the state.
        TestCluster.Node previous = cluster.node(0);
        CompletableFuture<Void> asked = new CompletableFuture<>();
        previous.answers.put("session-copy", request -> {
            asked.complete(null);
            return new CompletableFuture<>();
        });
        Peer fresh = new Peer(cluster.loop(), (BareJid) alice.jid.bare());
        CompletableFuture<ResumeResult> attempt = alice.resuming(cluster.node(2), fresh, id, 0);
        asked.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        loseNode(0);
        assertInstanceOf(ResumeResult.Resumed.class, attempt.get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS));
        fresh.expectMessage("1");
    }

    @Test
    void theStandbyReroutesTheQueueOfASessionThatIsReplacedWhileItsNodeFails() throws Exception {
        enabled(alice);
        bob.chat(alice.jid, "unacknowledged");
        alice.expectMessage("unacknowledged");
        cluster.settle();
        cluster.kill(cluster.node(0));
        Binding session =
                cluster.node(2).directory.bindings(alice.jid.bare().toString()).get(0);
        cluster.node(2).directory.unbind(session.account(), session.resource(), session.session());
        cluster.settle();
        Peer again = cluster.node(2).client("alice", session.resource());
        cluster.declareLost(cluster.node(0));
        again.expectMessage("unacknowledged");
    }

    @Test
    void sessionsSurviveAGracefulShutdown() throws Exception {
        String id = enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        cluster.node(0).internals().close("the node stops", true);
        assertNull(alice.ended(), "a stream error would make a browser discard its resumption state");
        bob.chat(alice.jid, "2");
        bob.expectNothing();
        loseNode(0);
        Peer again = resumed(alice, 1, id, 1, 0);
        again.expectMessage("2");
        again.expectNothing();
    }

    @Test
    void aLiveNodeHandsOverToo() throws Exception {
        String id = enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        alice.breakConnection();
        bob.chat(alice.jid, "2");
        bob.expectNothing();
        cluster.settle();
        Peer again = resumed(alice, 2, id, 1, 0);
        again.expectMessage("2");
        bob.chat(alice.jid, "3");
        again.expectMessage("3");
        again.expectNothing();
    }

    /**
     * A starting node replays the log in this state. It has no replica, and must not end sessions that have continued
     * elsewhere.
     */
    @Test
    void aNodeThatIsNotServingEndsNoSessions() throws Exception {
        cluster.node(0).dropsFrames = FrameType::isReplication;
        enabled(alice);
        cluster.node(1).serving = false;
        loseNode(0);
        cluster.settle();
        assertNotNull(cluster.node(2).directory.binding("alice@trestle.test", "a"));
        cluster.node(1).serve(true);
        assertNull(
                cluster.node(2).directory.binding("alice@trestle.test", "a"),
                "the waiting session ends once the node serves");
    }

    @Test
    void aNodeWithXmppDisabledIsNotAStandby() throws Exception {
        String id = enabled(alice);
        cluster.node(1).internals().close("disabled", false);
        cluster.node(1).internals().closeRouter(false);
        Peer carol = cluster.node(2).client("carol", "c");
        carol.chat(alice.jid, "1");
        alice.expectMessage("1");
        loseNode(0);
        resumed(alice, 2, id, 0, 0).expectMessage("1");
    }

    @Test
    void aFailedReplicaFetchIsRetried() throws Exception {
        String id = enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        AtomicBoolean lost = new AtomicBoolean();
        cluster.node(0)
                .answers
                .compute(
                        "session-copy",
                        (subject, how) -> question -> how.apply(question).thenApply(copy -> {
                            if (!lost.getAndSet(true)) {
                                throw new IllegalStateException("lost on purpose");
                            }
                            return copy;
                        }));
        resumed(alice, 2, id, 0, 0).expectMessage("1");
        assertTrue(lost.get());
    }

    @Test
    void aNodeThatCannotTakeOverYetAsksTheClientToRetry() throws Exception {
        String id = enabled(alice);
        bob.chat(alice.jid, "1");
        alice.expectMessage("1");
        loseNode(0);
        TestCluster.Node lonely = cluster.node(2);
        cluster.log().cut(lonely.id, true);
        for (boolean serving : List.of(false, true)) {
            lonely.serving = serving;
            Peer fresh = new Peer(cluster.loop(), BareJid.of("alice@trestle.test"));
            assertInstanceOf(ResumeResult.NotNow.class, alice.resume(lonely, fresh, id, 0));
        }

        cluster.log().cut(lonely.id, false);
        lonely.directory.move(Objects.requireNonNull(
                lonely.directory.binding("alice@trestle.test", "a"))); // The move is committed after all.
        cluster.settle();
        resumed(alice, 1, id, 0, 0).expectMessage("1");
    }

    @Test
    void aTransferReplaysInFlightStanzas() throws Exception {
        String id = enabled(alice);
        cluster.node(0).barriersBlocked = true;
        alice.chat(bob.jid, "1");
        bob.expectMessage("1");
        resumed(alice, 2, id, 0, 1).chat(bob.jid, "2");
        bob.expectMessage("2");
    }
}
