package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.server.TestCluster.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Reproduces the interleavings of moves, failures and deliveries that the delivery simulation has found. */
@Tag("slow")
@Tag("selection")
final class FailoverRaceTest extends ArchiveFixture {

    private void sendDirectly(Peer from, String body) {
        chat(from, bob.jid.toString(), "<body>" + body + "</body><no-store xmlns='urn:xmpp:hints'/>");
    }

    @Test
    void aStanzaIsAcknowledgedOnlyWhenItHasLeftTheFailoverBuffer() throws Exception {
        enabled(alice);
        String id = enabled(bob);
        loseNode(1);
        sendDirectly(alice, "buffered");
        CompletableFuture<Integer> acknowledged = alice.safe();
        cluster.settle();
        assertFalse(acknowledged.isDone());

        resumed(bob, 2, id, 0, 0).expectMessage("buffered");
        assertEquals(1, await(acknowledged));
    }

    @Test
    void aSenderThatMovesResendsWhatItsPreviousNodeBuffers() throws Exception {
        String sender = enabledAsConnector(alice);
        String recipient = enabled(bob);
        loseNode(1);
        sendDirectly(alice, "1");
        cluster.settle();

        Peer moved = resumed(alice, 2, sender, 0, 0);
        sendDirectly(moved, "1");
        sendDirectly(moved, "2");
        Peer resumed = resumed(bob, 2, recipient, 0, 0);
        resumed.expectMessage("1");
        resumed.expectMessage("2");
        resumed.expectNothing();
    }

    @Test
    void aDirectStanzaWaitsForAMessageThatItsSenderCommittedOnAnotherNode() throws Exception {
        String id = enabled(alice);
        cluster.log().lag(cluster.node(1).id, true);
        alice.chat(bob.jid, "archived");
        assertEquals(1, await(alice.safe()));

        sendDirectly(resumed(alice, 2, id, 0, 1), "direct");
        cluster.settle();
        assertNull(bob.next());
        cluster.log().lag(cluster.node(1).id, false);
        bob.expectMessage("archived");
        bob.expectMessage("direct");
    }

    @Test
    void aMessageThatIsReplayedLateToANewSessionHasADelayStamp() throws Exception {
        String id = enabled(alice);
        cluster.node(0).barriersBlocked = true;
        cluster.node(0).dropsFrames = frame -> !FrameType.isReplication(frame);
        sendDirectly(alice, "in flight");
        cluster.settle();
        cluster.node(0).dropsFrames = frame -> false;
        Peer next = cluster.node(2).client("bob", "b");
        sendDirectly(alice, "later");
        assertNull(next.expectMessage("later").child("delay", "urn:xmpp:delay"));

        resumed(alice, 1, id, 0, 2);
        assertNotNull(next.expectMessage("in flight").child("delay", "urn:xmpp:delay"));
        next.expectNothing();
    }

    @Test
    void aMessageThatTheReplacedSessionsNodeForwardsHasADelayStamp() throws Exception {
        cluster.node(1).jammed(true);
        sendDirectly(alice, "forwarded");
        cluster.settle();
        Peer next = cluster.node(2).client("bob", "b");
        cluster.settle();
        cluster.node(1).jammed(false);
        assertNotNull(next.expectMessage("forwarded").child("delay", "urn:xmpp:delay"));
    }

    @Test
    void theStandbyKeepsAMessageThatItAppliesBeforeTheFirstSnapshot() throws Exception {
        cluster.log().lag(cluster.node(1).id, true);
        alice.chat(bob.jid, "early");
        cluster.settle();
        String id = enabled(bob);
        loseNode(1);

        Peer resumed = resumed(bob, 2, id, 0, 0);
        resumed.expectMessage("early");
        resumed.expectNothing();
    }

    @Test
    void aMessageForASessionWhoseSnapshotNeverArrivesReachesTheNextSession() throws Exception {
        cluster.node(1).dropsFrames = FrameType::isReplication;
        String id = enabled(bob);
        cluster.settle();
        cluster.kill(cluster.node(1));
        alice.chat(bob.jid, "collected");
        cluster.settle();
        TestCluster.Node standby = cluster.node(2);
        standby.jammed(true); // The client resumes before the standby has given up on the snapshot.
        cluster.declareLost(cluster.node(1));
        CompletableFuture<ResumeResult> attempt =
                bob.resuming(standby, new Peer(cluster.loop(), (BareJid) bob.jid.bare()), id, 0);
        TestCluster.awaitCondition(
                "the session has moved", () -> standby.directory.waiting().isEmpty());
        standby.jammed(false);
        assertInstanceOf(ResumeResult.Failed.class, await(attempt));
        cluster.settle();

        standby.client("bob", "b").available(0).expectMessage("collected");
    }

    @Test
    void aMessageThatIsAppliedButNotReplicatedReachesTheNextSession() throws Exception {
        enabled(bob);
        cluster.settle();
        cluster.node(1).barriersBlocked = true;
        cluster.node(1).dropsFrames = FrameType::isReplication;
        alice.chat(bob.jid, "applied");
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(100));
        cluster.settle();

        cluster.kill(cluster.node(1));
        Peer next = cluster.node(2).client("bob", "b").available(0);
        cluster.declareLost(cluster.node(1));
        next.expectMessage("applied");
    }

    @Test
    void offlineMessagesAreNotRepeatedWhenTheirSessionMoves() throws Exception {
        bobLeaves();
        alice.chat(bob.jid, "offline");
        cluster.settle();
        Peer next = cluster.node(1).client("bob", "b");
        String id = enabled(next);
        next.available(0).expectMessage("offline");
        await(next.safe());

        resumed(next, 2, id, 2, 1).expectNothing();
    }

    @Test
    void aResumptionDoesNotWaitAgainForTheLastFramesOfALostNode() throws Exception {
        String id = enabled(bob);
        loseNode(1);
        cluster.settle();
        cluster.node(2).jammed(true);
        resumed(bob, 2, id, 0, 0);
        cluster.node(2).jammed(false);
    }

    @Test
    void theLateWithdrawalOfAStandbyDoesNotDeleteItsSuccessor() throws Exception {
        TestCluster.Node previous = cluster.node(1);
        cluster.log().stall(previous.id);
        previous.standbys.setAcceptsReplicas(false);
        cluster.declareLost(previous);
        cluster.settle();
        assertEquals(cluster.node(2).id, cluster.node(0).standbys.standbyOf(cluster.node(0).id));

        cluster.log().release(previous.id);
        cluster.settle();
        assertEquals(cluster.node(2).id, cluster.node(0).standbys.standbyOf(cluster.node(0).id));
    }

    @Test
    void aReplicaFollowsTheLogUntilItIsHandedOver() throws Exception {
        String id = enabled(bob);
        await(cluster.node(1).standbys.setAcceptsReplicas(false));
        cluster.settle();
        TestCluster.Node standby = cluster.node(2);
        assertEquals(standby.id, standby.standbys.standbyOf(cluster.node(0).id));
        standby.jammed(true); // The transfer waits for the last frames of the lost node.
        loseNode(1);
        alice.chat(bob.jid, "before the move");
        cluster.settle();
        bob.resuming(cluster.node(0), new Peer(cluster.loop(), (BareJid) bob.jid.bare()), id, 0);
        TestCluster.awaitCondition(
                "the session has moved", () -> standby.directory.waiting().isEmpty());
        alice.chat(bob.jid, "during the move");
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(1)); // A queued stanza whose time is 0 counts as not sent yet.
        loseNode(0);
        standby.jammed(false);
        cluster.settle();

        Peer resumed = resumed(bob, 2, id, 0, 0);
        resumed.expectMessage("before the move");
        resumed.expectMessage("during the move");
        resumed.expectNothing();
    }

    @Test
    void aLateSnapshotOfThePreviousNodeDoesNotReplaceTheNewReplica() throws Exception {
        List<ByteBuf> delayed = recordReplication(0);
        String id = enabled(alice);
        loseNode(0);
        Peer moved = resumed(alice, 2, id, 0, 0);
        cluster.settle();
        receiveAgain(delayed, 0, 1);
        sendDirectly(moved, "acknowledged");
        assertEquals(1, await(moved.safe()));
        loseNode(2);

        resumed(alice, 1, id, 0, 1);
    }

    @Test
    void aSessionSurvivesTheLossOfItsNodeJustAfterThatHasRecovered() throws Exception {
        String id = enabled(bob);
        alice.chat(bob.jid, "before");
        bob.expectMessage("before");
        cluster.node(1).serve(false);
        cluster.settle();
        cluster.node(1).recover();
        alice.chat(bob.jid, "between");
        cluster.settle();

        loseNode(1);

        Peer moved = resumed(bob, 0, id, 0, 0);
        moved.expectMessage("before");
        moved.expectMessage("between");
    }

    @Test
    void aLateSnapshotOfThePreviousNodeDoesNotReplaceTheSessionOfARecoveredNode() throws Exception {
        List<ByteBuf> delayed = recordReplication(0);
        String id = enabled(alice);
        Peer moved = resumed(alice, 1, id, 0, 0);
        sendDirectly(moved, "acknowledged");
        assertEquals(1, await(moved.safe()));
        cluster.node(1).serve(false);
        cluster.settle();
        cluster.node(1).recover();
        receiveAgain(delayed, 0, 1);

        resumed(alice, 1, id, 0, 1);
    }

    @Test
    void aReroutedMessageIsStoredAlthoughItsFirstCommitFailsAndItsSenderHasLeft() throws Exception {
        enabled(bob);
        chat(alice, BOB, "<body>unacknowledged</body><no-permanent-store xmlns='urn:xmpp:hints'/>");
        bob.expectMessage("unacknowledged");
        alice.closeStream();
        cluster.settle();
        TestCluster.Node host = cluster.node(1);
        cluster.log().stall(host.id);
        Peer next = cluster.node(2).client("bob", "b");
        cluster.settle();

        cluster.log().failHeld(host.id);
        cluster.settle();
        host.lanes.get(0).execute(() -> host.onReturned(host.id));
        cluster.settle();

        next.available(0).expectMessage("unacknowledged");
    }

    @Test
    void theStandbyReroutesTheMessagesOfAnEndedSessionWhoseNodeFailsBeforeItHasStoredThem() throws Exception {
        enabled(bob);
        alice.chat(bob.jid.bare(), "unacknowledged");
        bob.expectMessage("unacknowledged");
        cluster.timers.advance(Duration.ofMillis(100)); // The sender's node learns that the message is replicated.
        cluster.settle();
        cluster.log().stall(cluster.node(1).id);
        Peer next = cluster.node(2).client("bob", "b");
        cluster.settle();
        loseNode(1);
        cluster.settle();

        next.available(0).expectMessage("unacknowledged");
        next.expectNothing();
    }

    @Test
    void anInitialPresenceWhoseCommitTimesOutStillDeliversTheOfflineMessages() throws Exception {
        bobLeaves();
        alice.chat(bob.jid, "offline");
        cluster.settle();
        TestCluster.Node node = cluster.node(1);
        Peer next = node.client("bob", "b");
        cluster.settle();
        cluster.log().stall(node.id);
        next.send(Presence.of(Presence.Type.AVAILABLE, null, null));
        TestCluster.awaitCondition(
                "the presence is submitted", () -> cluster.log().held(node.id) == 1);
        cluster.log().timeOut(node.id);
        cluster.settle();
        cluster.log().release(node.id);

        next.expectPresence(Presence.Type.AVAILABLE, next.jid);
        next.expectMessage("offline");
    }

    @Test
    void aSessionSurvivesTheFailureOfTheNodeThatIsRestoringIt() throws Exception {
        String id = enabled(bob);
        sendDirectly(alice, "before the move");
        cluster.settle();
        TestCluster.Node previous = cluster.node(1);
        Function<byte[], CompletionStage<byte[]>> transfer = previous.answers.get("session-copy");
        previous.answers.put("session-copy", request -> new CompletableFuture<>());
        bob.resuming(cluster.node(2), new Peer(cluster.loop(), (BareJid) bob.jid.bare()), id, 0);
        awaitBobOn(cluster.node(2));
        cluster.settle();
        sendDirectly(alice, "direct");
        alice.chat(bob.jid, "archived");
        cluster.settle();
        for (int round = 0; round < 4; round++) { // The sender's node learns that both messages are replicated.
            cluster.timers.advance(Duration.ofMillis(100));
            cluster.settle();
        }
        previous.answers.put("session-copy", transfer);
        loseNode(2);
        cluster.settle();

        Peer resumed = resumed(bob, 1, id, 0, 0);
        resumed.expectMessage("before the move");
        resumed.expectMessage("direct");
        resumed.expectMessage("archived");
        resumed.expectNothing();
    }

    @Test
    void aPreviousNodeCollectsMessagesForTheNextOneWhoseStandbyItIs() throws Exception {
        String id = enabled(bob);
        TestCluster.Node next = cluster.node(0);
        assertEquals(cluster.node(1).id, next.standbys.standbyOf(next.id));
        cluster.log().lag(cluster.node(1).id, true); // It applies the move and the message in one batch.
        next.dropsFrames = FrameType::isReplication;
        bob.resuming(next, new Peer(cluster.loop(), (BareJid) bob.jid.bare()), id, 0);
        awaitBobOn(next);
        alice.chat(bob.jid, "during the move");
        loseNode(0);
        cluster.log().lag(cluster.node(1).id, false);
        cluster.settle();

        resumed(bob, 2, id, 0, 0).expectMessage("during the move");
    }

    @Test
    void aStandbyThatIsFencedWhileItAdoptsASessionStillHandsItOver() throws Exception {
        String id = enabled(bob);
        sendDirectly(alice, "queued");
        cluster.settle();
        TestCluster.Node standby = cluster.node(2);
        standby.jammed(true); // The transfer waits for the last frames of the lost node.
        loseNode(1);
        bob.resuming(standby, new Peer(cluster.loop(), (BareJid) bob.jid.bare()), id, 0);
        TestCluster.awaitCondition(
                "the session has moved", () -> standby.directory.waiting().isEmpty());
        standby.serve(false);
        cluster.settle();
        standby.recover();
        standby.jammed(false);
        cluster.settle();

        resumed(bob, 0, id, 0, 0).expectMessage("queued");
    }

    private void awaitBobOn(TestCluster.Node node) throws Exception {
        TestCluster.awaitCondition(
                "the session has moved",
                () -> node.directory.bindings(bob.jid.bare().toString()).stream()
                        .anyMatch(session -> session.node().equals(node.id)));
    }

    @Test
    void aSnapshotFromBeforeAMoveCanBeHandedOverAlthoughItArrivesLate() throws Exception {
        List<ByteBuf> snapshot = recordReplication(1);
        String id = enabled(bob);
        cluster.settle();
        CompletableFuture<byte[]> asked = new CompletableFuture<>();
        cluster.node(1).answers.put("session-copy", request -> {
            asked.complete(request);
            return new CompletableFuture<>();
        });
        CompletableFuture<ResumeResult> attempt =
                bob.resuming(cluster.node(0), new Peer(cluster.loop(), bob.jid.bare()), id, 0);
        await(asked);
        cluster.settle();

        receiveAgain(snapshot, 1, 2);
        loseNode(1);

        assertInstanceOf(ResumeResult.Resumed.class, await(attempt));
    }

    /** Returns a list that collects copies of the replication frames that the node sends from now on. */
    private List<ByteBuf> recordReplication(int node) {
        List<ByteBuf> copies = new CopyOnWriteArrayList<>();
        cluster.node(node).dropsFrames = frame -> {
            if (FrameType.isReplication(frame)) {
                copies.add(Unpooled.copiedBuffer(frame));
            }
            return false;
        };
        return copies;
    }

    private void receiveAgain(List<ByteBuf> frames, int from, int to) {
        assertFalse(frames.isEmpty());
        frames.forEach(frame -> cluster.node(to).receiveDelayed(cluster.node(from).id, frame));
    }
}
