package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Resumable sessions survive the drain and the shutdown of their node. */
@Tag("slow")
@Tag("selection")
final class SessionTransferTest extends SessionTransferFixture {

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void messagesAreNotBouncedWhileTheNewNodeHasNotAppliedTheMoveYet(int senderNode) throws Exception {
        String id = enabled(alice);
        alice.breakConnection();
        Peer carol = cluster.node(senderNode).client("carol", "c");
        TestCluster.Node destination = cluster.node(1);
        cluster.log().stall(destination.id);
        Peer resumed = new Peer(cluster.loop(), BareJid.of("alice@" + TestCluster.DOMAIN));
        CompletableFuture<ResumeResult> resumption = alice.resuming(destination, resumed, id, 0);
        until(() -> cluster.log().held(destination.id) == 1);
        Runnable applyAtDestination = cluster.log().commitBeforeSubmitterApplies(destination.id);
        cluster.settle();

        carol.chat(alice.jid, "first");
        carol.chat(alice.jid, "second");
        carol.chat(alice.jid, "third");
        cluster.settle();
        applyAtDestination.run();
        until(resumption::isDone);

        carol.expectNothing();
        resumed.expectMessage("first");
        resumed.expectMessage("second");
        resumed.expectMessage("third");
    }

    @Test
    void aMessageToTheAccountStaysBehindThoseThatABusyLoopHasBuffered() throws Exception {
        alice.available(0);
        String id = enabled(alice);
        alice.breakConnection();
        Peer carol = cluster.node(2).client("carol", "c");
        TestCluster.Node destination = cluster.node(1);
        cluster.log().stall(destination.id);
        Peer resumed = new Peer(cluster.loop(), BareJid.of("alice@" + TestCluster.DOMAIN));
        CompletableFuture<ResumeResult> resumption = alice.resuming(destination, resumed, id, 0);
        until(() -> cluster.log().held(destination.id) == 1);
        Runnable applyAtDestination = cluster.log().commitBeforeSubmitterApplies(destination.id);
        cluster.settle();
        carol.chat(alice.jid, "first");
        cluster.settle();

        CompletableFuture<Void> busy = new CompletableFuture<>();
        destination.lanes.forEach(lane -> TestEventLoops.block(lane, busy));
        try {
            long frames = cluster.frames();
            carol.chat(alice.jid.bare(), "second");
            TestCluster.awaitCondition("the second message is sent", () -> cluster.frames() > frames);
            applyAtDestination.run();
            cluster.settle();
        } finally {
            busy.complete(null);
        }

        TestCluster.await(resumption);
        resumed.expectMessage("first");
        resumed.expectMessage("second");
    }

    @Test
    void aSessionSurvivesTheDrainOfEveryNodeWhileItsClientIsAway() throws Exception {
        String id = enabled(alice);
        bob.closeStream();
        for (int node = 0; node < 3; node++) {
            Peer sender = cluster.node((node + 1) % 3).client("carol", "c");
            sender.chat(alice.jid, "round " + node);
            cluster.settle();
            sender.closeStream();
            drain(node);
            assertNotEquals(cluster.node(node).id, ofAlice().node());
            evacuation(node).drainNode(null);
        }
        Peer resumed = resumed(alice, 2, id, 0, 0);
        for (int node = 0; node < 3; node++) {
            resumed.expectMessage("round " + node);
        }
        resumed.expectNothing();
    }

    @Test
    void aDrainIsNotFinishedWhileAnotherNodeLacksANewStandby() throws Exception {
        bob.closeStream();
        enabled(alice);
        cluster.node(0).standbyAcksBlocked = true;
        evacuation(1).drainNode(StreamDrainerFixture.OTHERS);
        cluster.settle();
        assertEquals(new DrainProgress(0, 0, null, true), cluster.node(1).core.remaining());
    }

    @Test
    void aNodeWhoseStandbyWasDrainedMayThenCrash() throws Exception {
        bob.closeStream();
        String id = enabled(alice);
        drain(1);
        cluster.kill(cluster.node(1));
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        cluster.declareLost(cluster.node(1));
        resumed(alice, 2, id, 0, 0).expectNothing();
    }

    @Test
    void aStandbyThatStopsPassesOnTheSessionsOfALostNode() throws Exception {
        String id = enabled(alice);
        bob.chat(alice.jid, "unacknowledged");
        loseNode(0);
        assertTrue(ofAlice().waiting());
        shutDown(1);
        loseNode(1);
        resumed(alice, 2, id, 0, 0).expectMessage("unacknowledged");
    }

    @Test
    void aNodeThatStopsReleasesTheStanzasThatItBuffersForAFailover() throws Exception {
        String id = enabled(bob);
        loseNode(1);
        alice.chat(bob.jid, "buffered");
        cluster.settle();

        shutDown(0);
        loseNode(0);
        resumed(bob, 2, id, 0, 0).expectMessage("buffered");
    }

    @Test
    void aShutdownMovesAttachedSessions() throws Exception {
        String id = enabled(alice);
        shutDown(0);
        assertNull(alice.ended());
        assertNotEquals(cluster.node(0).id, ofAlice().node());
        resumed(alice, 2, id, 0, 0).expectNothing();
    }

    @Test
    void stoppingTheWholeClusterDoesNotWaitForTheTimeout() throws Exception {
        enabled(alice);
        long start = cluster.timers.nanos();
        evacuation(1).transferForShutdown();
        evacuation(2).transferForShutdown();
        shutDown(0);
        assertTrue(cluster.timers.nanos() - start < Duration.ofSeconds(2).toNanos());
    }

    @Test
    void afterACancelledDrainTheClientResumesAtTheSameNode() throws Exception {
        String id = enabled(alice);
        evacuation(0).drainNode(StreamDrainerFixture.OTHERS);
        assertFalse(evacuation(0).acceptsClients() || evacuation(0).acceptsComponents());
        assertNull(alice.ended());
        evacuation(0).drainNode(null);
        assertTrue(evacuation(0).acceptsClients() && evacuation(0).acceptsComponents());

        Peer resumed = resumed(alice, 0, id, 0, 0);
        cluster.timers.advance(Duration.ofSeconds(10));
        bob.chat(alice.jid, "still here");
        resumed.expectMessage("still here");
        assertEquals(cluster.node(0).id, ofAlice().node());
    }

    @Test
    void drainingClientsToAHostRedirectsOnlyThoseThatCannotResume() throws Exception {
        String id = enabled(alice);
        Peer plain = cluster.node(0).client("carol", "c");
        evacuation(0).drainClients("other.example.com");
        assertNull(alice.ended());
        StreamError error = plain.ended();
        assertNotNull(error);
        assertEquals("other.example.com", error.host());
        assertFalse(evacuation(0).acceptsClients());
        assertTrue(evacuation(0).acceptsComponents());
        resumed(alice, 1, id, 0, 0).expectNothing();
    }

    @Test
    void theLastNodeKeepsItsSessionsUnlessAHostIsNamed() throws Exception {
        enabled(alice);
        loseNode(1);
        loseNode(2);
        evacuation(0).drainNode(StreamDrainerFixture.OTHERS);
        cluster.timers.advance(Duration.ofSeconds(10));
        cluster.settle();
        assertFalse(alice.isEnded());
        assertEquals(1, cluster.node(0).core.remaining().sessions());

        evacuation(0).drainNode(null);
        evacuation(0).drainClients("other.example.com");
        assertTrue(evacuation(0).acceptsClients(), "new clients are redirected, because there is no other node to try");
        StreamError error = alice.ended();
        assertNotNull(error);
        assertEquals("other.example.com", error.host());
    }

    @Test
    void aFencedNodeWithoutAStandbySendsNoStreamError() throws Exception {
        enabled(alice);
        loseNode(1);
        loseNode(2);
        cluster.node(0).serve(false);
        assertNull(alice.ended());
    }

    @Test
    void aNodeThatLearnsItWasDeclaredLostSendsNoStreamError() throws Exception {
        enabled(alice);
        cluster.settle();
        cluster.node(0).cutOff = true;
        cluster.declareLost(cluster.node(0));
        assertNull(alice.ended());
    }

    @Test
    void aShutdownWaitsForASessionThatIsMovingToTheNode() throws Exception {
        String id = enabled(alice);
        alice.breakConnection();
        bob.chat(alice.jid, "queued");
        TestCluster.Node stopping = cluster.node(2);
        cluster.log().stall(stopping.id);
        alice.resuming(stopping, new Peer(cluster.loop(), BareJid.of("alice@" + TestCluster.DOMAIN)), id, 0);
        until(() -> cluster.log().held(stopping.id) == 1);

        CompletableFuture<Void> done = evacuation(2).transferForShutdown().toCompletableFuture();
        assertFalse(done.isDone());
        cluster.log().release(stopping.id);
        until(done::isDone);
        assertNotEquals(stopping.id, ofAlice().node());
        loseNode(2);

        resumed(alice, 1, id, 0, 0).expectMessage("queued");
    }

    @Test
    void aShutdownWithoutAStandbyStillWaitsForASessionThatIsMovingToTheNode() throws Exception {
        String id = enabled(alice);
        TestCluster.Node stopping = cluster.node(2);
        cluster.log().stall(stopping.id);
        alice.resuming(stopping, new Peer(cluster.loop(), BareJid.of("alice@" + TestCluster.DOMAIN)), id, 0);
        until(() -> cluster.log().held(stopping.id) == 1);
        evacuation(0).drainNode(StreamDrainerFixture.OTHERS);
        evacuation(1).drainNode(StreamDrainerFixture.OTHERS);
        cluster.settle();

        CompletableFuture<Void> done = evacuation(2).transferForShutdown().toCompletableFuture();
        assertFalse(done.isDone());
        cluster.log().release(stopping.id);
        until(done::isDone);
    }

    @Test
    void aStoppingNodeDoesNotTakeItsSessionsBackAfterFencing() throws Exception {
        assertTrue(cluster.node(0).keepsSessions);
        shutDown(0);
        assertFalse(cluster.node(0).keepsSessions);
    }

    @Test
    void aFailedMoveReleasesTheStanzasThatWereBufferedForIt() throws Exception {
        String id = enabled(alice);
        TestCluster.Node sender = cluster.node(1);
        TestCluster.Node destination = cluster.node(2);
        cluster.log().stall(destination.id);
        alice.resuming(destination, new Peer(cluster.loop(), (BareJid) alice.jid.bare()), id, 0);
        until(() -> cluster.log().held(destination.id) == 1);

        // The message takes a detour, as it does from a node with an outdated directory.
        CompletableFuture<ByteBuf> message = new CompletableFuture<>();
        sender.dropsFrames = frame -> frame.toString(StandardCharsets.UTF_8).contains("detour")
                && message.complete(Unpooled.copiedBuffer(frame));
        bob.chat(alice.jid, "detour");
        destination.receiveDelayed(sender.id, TestCluster.await(message));
        cluster.settle();
        alice.expectNothing();

        cluster.log().failHeld(destination.id);
        alice.expectMessage("detour");
    }
}
