package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.server.TestCluster.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Sites;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.server.TestEventLoops;
import org.trestle.xmpp.route.bus.FrameCodec;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Reproduces what the delivery simulation has found in the move of a session to another node. */
@Tag("slow")
@Tag("selection")
final class SessionMoveRaceTest extends ArchiveFixture {
    private Peer newConnection() {
        return new Peer(cluster.loop(), (BareJid) bob.jid.bare());
    }

    private void awaitSubmitted(TestCluster.Node node) throws Exception {
        TestCluster.awaitCondition("the move is submitted", () -> cluster.log().held(node.id) == 1);
    }

    @Test
    void aStanzaSurvivesANodeThatFailsBeforeItAppliesTheMoveOfTheRecipient() throws Exception {
        Peer carol = cluster.node(1).client("carol", "c");
        enabled(carol);
        String id = enabled(bob);
        TestCluster.Node next = cluster.node(2);
        cluster.log().stall(next.id);
        bob.resuming(next, newConnection(), id, 0);
        awaitSubmitted(next);
        cluster.log().commitBeforeSubmitterApplies(next.id);
        cluster.settle();
        chat(carol, bob.jid.toString(), "<body>early</body><no-store xmlns='urn:xmpp:hints'/>");
        assertEquals(1, await(carol.safe()));
        loseNode(2);
        cluster.settle();

        resumed(bob, 1, id, 0, 0).expectMessage("early");
    }

    @Test
    void aStanzaIsNotAcknowledgedWhileItWaitsForAStuckLoopWhoseFirstSessionIsArriving() throws Exception {
        TestCluster.Node next = cluster.node(2);
        Peer carol = next.client("carol", "c");
        enabled(carol);
        String id = enabled(bob);
        Peer connection = newConnection();
        assertFalse(List.of(carol.loop, bob.loop).contains(connection.loop));
        cluster.log().stall(next.id);
        bob.resuming(next, connection, id, 0);
        awaitSubmitted(next);
        CompletableFuture<Void> continues = new CompletableFuture<>();
        TestEventLoops.block(connection.loop, continues);
        CompletableFuture<Integer> acknowledged;
        try {
            cluster.log().release(next.id);
            cluster.settle();

            chat(carol, bob.jid.toString(), "<body>early</body><no-store xmlns='urn:xmpp:hints'/>");
            acknowledged = carol.safe();
            cluster.settle();

            assertFalse(acknowledged.isDone());
        } finally {
            continues.complete(null);
        }
        assertEquals(1, await(acknowledged));
    }

    @Test
    void theSendersKeepTheirFramesBeyondTheTimeoutOfAMove() throws Exception {
        String id = enabled(bob);
        TestCluster.Node next = cluster.node(2);
        cluster.log().stall(next.id);
        CompletableFuture<ResumeResult> attempt = bob.resuming(next, newConnection(), id, 0);
        awaitSubmitted(next);
        cluster.settle();
        CompletableFuture<Void> mayForget = next.processable;
        cluster.log().timeOut(next.id);
        assertInstanceOf(ResumeResult.NotNow.class, await(attempt));
        assertFalse(mayForget.isDone());
        cluster.log().release(next.id);
        await(mayForget);
    }

    @Test
    void theFormerStandbyReroutesTheStanzasOfASessionThatIsLostDuringItsMove() throws Exception {
        String id = enabled(bob);
        Peer carol = cluster.node(2).client("carol", "c");
        carol.send(Iq.of(
                Iq.Type.GET,
                null,
                bob.jid,
                "queued",
                Element.of("ping", "urn:xmpp:ping").build()));
        bob.expectIq(Iq.Type.GET, "queued");
        TestCluster.Node next = cluster.node(0);
        next.standbyAcksBlocked = true; // The node cannot record its next standby.
        await(cluster.node(1).standbys.setAcceptsReplicas(false));
        cluster.settle();
        cluster.log().stall(next.id);
        bob.resuming(next, newConnection(), id, 0);
        awaitSubmitted(next);
        cluster.log().commitBeforeSubmitterApplies(next.id);

        loseNode(0);
        assertEquals(List.of(), cluster.node(2).directory.bindings(BOB));
        carol.expectIq(Iq.Type.ERROR, "queued");
    }

    @Test
    void aStandbyReroutesTheReplicaThatItHasHandedToANodeThatIsLost() throws Exception {
        String id = enabled(bob);
        sendDirectly(alice, "queued");
        bob.expectMessage("queued");
        TestCluster.Node next = cluster.node(0);
        next.standbyAcksBlocked = true; // The node cannot record its next standby.
        next.dropsFrames = FrameType::isReplication;
        loseNode(1);
        resumed(bob, 0, id, 0, 0);

        loseNode(0);

        assertEquals(List.of(), cluster.node(2).directory.bindings(BOB));
        TestCluster.awaitCondition(
                "the message is stored",
                () -> cluster.node(2).tables.rows(OFFLINE, "").size() == 1);
    }

    @Test
    void aFormerStandbyDoesNotRerouteWhatTheClientHasAcknowledgedAfterItsMove() throws Exception {
        String id = enabled(bob);
        sendDirectly(alice, "read");
        bob.expectMessage("read");
        TestCluster.Node next = cluster.node(0);
        TestCluster.Node standby = cluster.addNode();
        next.standbyAcksBlocked = true; // The node records its next standby only after the move.
        await(cluster.node(2).standbys.setAcceptsReplicas(false));
        await(cluster.node(1).standbys.setAcceptsReplicas(false));
        resumed(bob, 0, id, 1, 0);
        await(next.standbys.confirmStandby(next.standbys.majority().get(0)));
        assertEquals(standby.id, next.standbys.standbyOf(next.id));

        loseNode(3);
        loseNode(0);
        cluster.settle();

        assertEquals(List.of(), cluster.node(2).directory.bindings(BOB));
        assertEquals(List.of(), cluster.node(2).tables.rows(OFFLINE, ""));
    }

    @Test
    void aRecoveredNodeDoesNotRerouteItsReplicaFromBeforeTheSessionMovedToIt() throws Exception {
        String id = enabled(bob);
        sendDirectly(alice, "read");
        bob.expectMessage("read");
        TestCluster.Node standby = cluster.node(2);
        resumed(bob, 2, id, 1, 0);
        standby.serve(false);
        standby.recover();

        Peer next = standby.client("bob", "b");
        cluster.settle();
        sendDirectly(alice, "new");

        next.expectMessage("new");
    }

    @Test
    void aSnapshotThatOvertakesItsMoveCanStillBeHandedOver() throws Exception {
        String id = enabled(bob);
        cluster.addNode();
        loseNode(1);
        TestCluster.Node previous = cluster.node(2);
        cluster.settle();
        NodeId standby = previous.standbys.standbyOf(previous.id);
        cluster.log().lag(standby, true);
        resumed(bob, 2, id, 0, 0);
        cluster.settle();
        cluster.log().lag(standby, false);

        CompletableFuture<byte[]> asked = new CompletableFuture<>();
        previous.answers.put("session-copy", request -> {
            asked.complete(request);
            return new CompletableFuture<>();
        });
        CompletableFuture<ResumeResult> attempt = bob.resuming(cluster.node(0), newConnection(), id, 0);
        await(asked);
        loseNode(2);
        assertInstanceOf(ResumeResult.Resumed.class, await(attempt));
    }

    @Test
    void aStanzaWaitsForAMoveThatTakesEffectAfterItsTimeout() throws Exception {
        String id = enabled(bob);
        TestCluster.Node next = cluster.node(2);
        cluster.log().stall(next.id);
        CompletableFuture<ResumeResult> attempt = bob.resuming(next, newConnection(), id, 0);
        awaitSubmitted(next);
        cluster.log().timeOut(next.id);
        assertInstanceOf(ResumeResult.NotNow.class, await(attempt));
        // A later attempt that the client gives up must not end the wait for the first one.
        var hostsSession = cluster.node(1).answers.get("session-has");
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        cluster.node(1).answers.put("session-has", request -> answer);
        Peer abandoned = newConnection();
        CompletableFuture<ResumeResult> second = bob.resuming(next, abandoned, id, 0);
        abandoned.breakConnection();
        answer.complete(new byte[] {1});
        assertInstanceOf(ResumeResult.NotNow.class, await(second));
        cluster.node(1).answers.put("session-has", hostsSession);
        Runnable apply = cluster.log().commitBeforeSubmitterApplies(next.id);
        chat(alice, bob.jid.toString(), "<body>early</body><no-store xmlns='urn:xmpp:hints'/>");
        cluster.settle();
        assertNull(alice.next());

        apply.run();
        awaitBobRestored(next);
        resumed(bob, 0, id, 0, 0).expectMessage("early");
    }

    private static void awaitBobRestored(TestCluster.Node node) throws Exception {
        byte[] session = node.directory.bindings(BOB).get(0).session().getBytes(StandardCharsets.UTF_8);
        TestCluster.awaitCondition(
                "the session is restored",
                () -> await(node.answers
                        .get("session-has")
                        .apply(session)
                        .handle((answer, stillMoving) -> stillMoving == null && answer[0] == 1)));
    }

    @Test
    void anAttemptThatTheClientHasGivenUpDoesNotMoveTheSession() throws Exception {
        String id = enabled(bob);
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        cluster.node(1).answers.put("session-has", request -> answer);
        Peer abandoned = newConnection();
        CompletableFuture<ResumeResult> attempt = bob.resuming(cluster.node(2), abandoned, id, 0);
        abandoned.breakConnection();
        answer.complete(new byte[] {1});

        assertInstanceOf(ResumeResult.NotNow.class, await(attempt));
        alice.chat(bob.jid, "still here");
        bob.expectMessage("still here");
    }

    @Test
    void aSessionSurvivesAPreviousNodeThatIsUnreachableButStillCountsAsUp() throws Exception {
        String id = enabled(bob);
        cluster.settle(); // The standby must have the replica before the move.
        TestCluster.Node next = cluster.node(0);
        cluster.log().stall(next.id);
        CompletableFuture<ResumeResult> attempt = bob.resuming(next, newConnection(), id, 0);
        awaitSubmitted(next);
        cluster.node(1)
                .answers
                .replaceAll((subject, handler) ->
                        request -> CompletableFuture.failedFuture(new IllegalStateException("connection refused")));
        cluster.log().release(next.id);
        cluster.settle();
        assertFalse(attempt.isDone());
        loseNode(1);

        assertInstanceOf(ResumeResult.Resumed.class, await(attempt));
    }

    @Test
    void aNodeThatHasNeverHadAStandbyRecognizesAReplayedMessage() throws Exception {
        String id = enabled(alice);
        alice.chat(bob.jid, "acknowledged");
        bob.expectMessage("acknowledged");
        await(alice.safe());
        cluster.node(0).barriersBlocked = true;
        alice.chat(bob.jid, "once");
        bob.expectMessage("once");
        cluster.settle();
        for (TestCluster.Node node : cluster.nodes) {
            await(node.standbys.setAcceptsReplicas(false));
        }
        TestCluster.Node restarted = cluster.addNode();
        assertNull(restarted.standbys.standbyOf(restarted.id));

        Peer moved = resumed(alice, 3, id, 0, 2);
        moved.chat(bob.jid, "next");
        bob.expectMessage("next");
    }

    @Test
    void aStandbyThatIsNotOnRecordYetCollectsMessagesForAMovingSession() throws Exception {
        String id = enabled(bob);
        Peer carol = cluster.node(0).client("carol", "c");
        TestCluster.Node next = cluster.node(2);
        enabled(next.client("dave", "d"));
        next.standbyAcksBlocked = true; // The node cannot record its next standby before the move.
        await(cluster.node(0).standbys.setAcceptsReplicas(false));
        cluster.settle();
        assertNull(next.standbys.standbyOf(next.id));
        Function<byte[], CompletionStage<byte[]>> transfer =
                cluster.node(1).answers.get("session-copy");
        CompletableFuture<Void> mayTransfer = new CompletableFuture<>();
        cluster.node(1).answers.put("session-copy", request -> mayTransfer.thenCompose(now -> transfer.apply(request)));
        CompletableFuture<ResumeResult> attempt = bob.resuming(next, newConnection(), id, 0);
        TestCluster.awaitCondition("the session has moved", () -> mayTransfer.getNumberOfDependents() > 0);
        await(next.standbys.confirmStandby(next.standbys.majority().get(0)));

        cluster.log().lag(next.id, true);
        carol.chat(bob.jid, "before the snapshot");
        cluster.settle();
        mayTransfer.complete(null);
        await(attempt);
        loseNode(2);

        resumed(bob, 1, id, 0, 0).expectMessage("before the snapshot");
    }

    /** An event loop handles the input from the network before its queued tasks. */
    @Test
    void aSessionWhoseStateOvertakesAChangeOfStandbyIsReplicated() throws Exception {
        String id = enabled(bob);
        loseNode(1);
        TestCluster.Node next = cluster.node(0);
        TestCluster.Node standby = cluster.node(2);
        Function<byte[], CompletionStage<byte[]>> transfer = standby.answers.get("session-copies");
        CompletableFuture<byte[]> state = new CompletableFuture<>();
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        standby.answers.put("session-copies", request -> {
            transfer.apply(request).thenAccept(state::complete);
            return answer;
        });
        cluster.settle();
        cluster.log().stall(next.id);
        CompletableFuture<ResumeResult> attempt =
                bob.resuming(next, new Peer(alice.loop, (BareJid) bob.jid.bare()), id, 0);
        awaitSubmitted(next);
        CompletableFuture<Void> applied = new CompletableFuture<>();
        alice.loop.execute(
                () -> answer.complete(applied.thenCompose(now -> state).join()));
        next.serve(true); // Like a change of standby, this replicates all sessions again.
        cluster.log().release(next.id);
        applied.complete(null);
        assertInstanceOf(ResumeResult.Resumed.class, await(attempt));
        cluster.settle();
        cluster.timers.advance(Duration.ofSeconds(11)); // The standby no longer treats the move as unfinished.
        loseNode(0);

        resumed(bob, 2, id, 0, 0);
    }

    @Test
    void offlineMessagesAreDeletedAfterTheirSessionHasMovedAwayAndBack() throws Exception {
        bobLeaves();
        alice.chat(bob.jid, "offline");
        cluster.settle();
        Peer next = cluster.node(1).client("bob", "b");
        String id = enabled(next);
        next.available(0).expectMessage("offline");
        await(next.safe());
        resumed(next, 2, id, 2, 1);
        resumed(next, 1, id, 2, 1);
        cluster.settle();
        assertEquals(1, cluster.node(0).tables.rows(OFFLINE, "").size());

        cluster.timers.advance(Duration.ofSeconds(2));
        cluster.settle();
        assertEquals(0, cluster.node(0).tables.rows(OFFLINE, "").size());
    }

    private void sendDirectly(Peer from, String body) {
        chat(from, bob.jid.toString(), "<body>" + body + "</body><no-permanent-store xmlns='urn:xmpp:hints'/>");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStanzaThatFollowsItsRecipientThroughTwoMovesIsNotOvertaken(boolean failsOver) throws Exception {
        String id = enabled(bob);
        cluster.settle();
        TestCluster.Node sender = cluster.node(0);
        CompletableFuture<ByteBuf> delayed = new CompletableFuture<>();
        sender.dropsFrames = frame -> FrameCodec.isStanza(frame) && delayed.complete(Unpooled.copiedBuffer(frame));
        sendDirectly(alice, "first");
        await(delayed);
        CompletableFuture<Void> forwarded = new CompletableFuture<>();
        sender.secondAcks = forwarded;
        resumed(bob, 2, id, 0, 0);
        cluster.settle();
        sender.secondAcks = CompletableFuture.completedFuture(null);
        if (failsOver) {
            loseNode(2);
        }
        Peer moved = resumed(bob, 0, id, 0, 0);

        sendDirectly(alice, "second");
        cluster.settle();
        cluster.node(1).receiveDelayed(sender.id, await(delayed));

        moved.expectMessage("first");
        forwarded.complete(null);
        moved.expectMessage("second");
    }

    @Test
    void aSenderCatchesUpWithTheLogBeforeItFollowsAMove() throws Exception {
        String id = enabled(bob);
        cluster.settle();
        TestCluster.Node sender = cluster.node(0);
        sender.secondAcks = new CompletableFuture<>();
        Peer moved = resumed(bob, 2, id, 0, 0);
        cluster.settle();
        sendDirectly(alice, "held");
        cluster.log().lag(sender.id, true);
        await(cluster.node(1)
                .tables
                .commit(Change.of().put("settings", "later", new byte[1]).build()));

        sender.secondAcks.complete(null);
        cluster.settle();
        assertNull(moved.next());

        cluster.log().lag(sender.id, false);
        moved.expectMessage("held");
    }

    @Test
    void aTransferWaitsForTheSessionsDirectStanzas() throws Exception {
        String id = enabled(bob);
        cluster.settle();
        cluster.node(0).jammed(true);
        chat(bob, alice.jid.toString(), "<body>first</body><no-permanent-store xmlns='urn:xmpp:hints'/>");
        cluster.settle();

        CompletableFuture<ResumeResult> attempt = bob.resuming(cluster.node(2), newConnection(), id, 0);
        cluster.timers.advance(Duration.ofSeconds(2));
        assertFalse(attempt.isDone());

        cluster.node(0).jammed(false);
        assertEquals(1, ((ResumeResult.Resumed) await(attempt)).handled());
        alice.expectMessage("first");
        alice.expectNothing();
    }

    private void beginMoveWithoutState(TestCluster.Node next, String id) throws Exception {
        Function<byte[], CompletionStage<byte[]>> transfer =
                cluster.node(1).answers.get("session-copy");
        CompletableFuture<byte[]> asked = new CompletableFuture<>();
        cluster.node(1)
                .answers
                .put(
                        "session-copy",
                        request -> asked.complete(request) ? new CompletableFuture<>() : transfer.apply(request));
        bob.resuming(next, newConnection(), id, 0);
        await(asked);
    }

    @Test
    void directedPresenceDuringAnInterruptedMoveEndsWithItsSender() throws Exception {
        String id = enabled(bob);
        Peer carol = cluster.node(2).client("carol", "c");
        cluster.settle();
        beginMoveWithoutState(cluster.node(2), id);
        carol.send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
        cluster.settle();
        loseNode(2);

        Peer moved = resumed(bob, 1, id, 0, 0);
        moved.expectPresence(Presence.Type.AVAILABLE, carol.jid);
        moved.expectPresence(Presence.Type.UNAVAILABLE, carol.jid);
    }

    @Test
    void aStandbyThatIsChosenDuringAMoveGetsTheStanzasSinceThatMove() throws Exception {
        String id = enabled(bob);
        TestCluster.Node next = cluster.node(2);
        cluster.settle();
        beginMoveWithoutState(next, id);
        sendDirectly(alice, "before");
        cluster.settle();

        await(cluster.node(0).standbys.setAcceptsReplicas(false));
        TestCluster.awaitCondition(
                "the next standby is on record", () -> cluster.node(1).id.equals(next.standbys.standbyOf(next.id)));
        sendDirectly(alice, "after");
        cluster.settle();
        loseNode(2);

        Peer moved = resumed(bob, 1, id, 0, 0);
        moved.expectMessage("before");
        moved.expectMessage("after");
    }

    @Test
    void aSessionSurvivesANodeThatFailsWhileItChangesToAStandbyInAnotherSite() throws Exception {
        String id = enabled(bob);
        cluster.settle();
        cluster.node(0).jammed(true); // The next standby gets no replica.
        Change.Builder sites = Change.of();
        for (int node = 0; node < 3; node++) {
            Sites.record(sites, cluster.node(node).id, new Placement(node == 0 ? "west" : "east", false));
        }
        await(cluster.node(2).tables.commit(sites.build()));
        cluster.settle();
        sendDirectly(cluster.node(2).client("carol", "c"), "during the change");
        cluster.settle();

        loseNode(1);
        cluster.node(0).jammed(false);

        resumed(bob, 2, id, 0, 0).expectMessage("during the change");
    }

    @Test
    void aMoveThatIsAppliedJustAfterItsTimeoutKeepsTheSession() throws Exception {
        String id = enabled(bob);
        TestCluster.Node next = cluster.node(2);
        cluster.log().stall(next.id);
        EventLoop loop = cluster.loop();
        CompletableFuture<ResumeResult> attempt = bob.resuming(next, new Peer(loop, (BareJid) bob.jid.bare()), id, 0);
        awaitSubmitted(next);

        // The attempt's event loop learns of the timeout only after the move has been applied.
        loop.submit(() -> {
                    cluster.log().timeOut(next.id);
                    cluster.log().release(next.id);
                })
                .sync();

        assertEquals(new ResumeResult.NotNow(), await(attempt));
        awaitBobRestored(next);
        alice.chat(bob.jid, "1");
        resumed(bob, 1, id, 0, 0).expectMessage("1");
    }
}
