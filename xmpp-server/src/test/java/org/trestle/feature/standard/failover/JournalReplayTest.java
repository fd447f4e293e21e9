package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.StateFullException;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.ServerInternals;
import org.trestle.server.StoredAdministrators;
import org.trestle.server.StreamDrainerFixture;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.FrameCodec;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** The server finishes the stanzas that it has accepted, and a resumption counts exactly those. */
@Tag("slow")
@Tag("selection")
final class JournalReplayTest extends ArchiveFixture {
    private static final Jid BRIDGE = Jid.of("cb1." + TestCluster.DOMAIN);

    @Test
    void aNewStanzaThatEqualsAnUnacknowledgedOneIsDelivered() throws Exception {
        String id = resumable();
        home().barriersBlocked = true;
        direct(alice, bob.jid, "yes");
        bob.expectMessage("yes");
        loseNode(0);

        direct(resumed(alice, 2, id, 0, 1), bob.jid, "yes");

        bob.expectMessage("yes");
        bob.expectNothing();
    }

    @Test
    void aStanzaThatTheStandbyLacksHasNoEffectAndIsNotCounted() throws Exception {
        String id = resumable();
        cutOffFromStandby();
        direct(alice, bob.jid, "unaccepted");
        loseNode(0);

        resumed(alice, 2, id, 0, 0);

        bob.expectNothing();
    }

    @Test
    void theLogAcceptsOneMessageBeforeTheStandby() throws Exception {
        String id = resumable();
        cutOffFromStandby();
        alice.chat(bob.jid, "1").chat(bob.jid, "unaccepted");
        bob.expectMessage("1");
        loseNode(0);

        resumed(alice, 2, id, 0, 1).chat(bob.jid, "2");

        bob.expectMessage("2");
        assertEquals("12.", found(bob, ""));
    }

    @Test
    void aSessionEndsIfItsNodeHadCommittedMoreWithoutTheStandby() throws Exception {
        String id = resumable();
        cutOffFromStandby();
        cluster.node(1).silence = Duration.ofSeconds(1);
        alice.chat(bob.jid, "1").chat(bob.jid, "2");
        pass(1_000);
        bob.expectMessage("1");
        bob.expectMessage("2");
        loseNode(0);

        assertInstanceOf(ResumeResult.Failed.class, alice.resume(cluster.node(2), newStream(), id, 0));
    }

    @Test
    void aPauseDuringTheMoveDoesNotOutlastItsRequest() throws Exception {
        String id = resumable();
        Peer fresh = newStream();
        cluster.log().lag(home().id, true);
        CompletableFuture<ResumeResult> resumption = alice.resuming(cluster.node(2), fresh, id, 0);
        cluster.settle();
        controlFlowOfAlice(false);
        assertFalse(fresh.isReading());

        cluster.log().lag(home().id, false);
        pass(200);
        assertInstanceOf(ResumeResult.Resumed.class, await(resumption));
        controlFlowOfAlice(true);

        assertTrue(fresh.isReading());
    }

    @Test
    void aSessionDoesNotMoveAgainBeforeItsStandbyHasIt() throws Exception {
        String id = resumable();
        cluster.node(1).standbyAcksBlocked = true;
        cluster.node(1).dropsFrames = FrameType::isReplication;
        resumed(alice, 1, id, 0, 0);
        CompletableFuture<ResumeResult> resumption = alice.resuming(home(), newStream(), id, 0);
        cluster.settle();
        assertFalse(resumption.isDone());

        loseNode(1);
        pass(2_000);

        assertInstanceOf(ResumeResult.Resumed.class, await(resumption));
    }

    private void controlFlowOfAlice(boolean mayRead) throws Exception {
        Frame.FlowControl flow = new Frame.FlowControl(mayRead, alice.jid, "bob");
        cluster.node(2).receiveDelayed(cluster.node(1).id, FrameCodec.encode(ByteBufAllocator.DEFAULT, flow));
        cluster.settle();
    }

    @Test
    void theCommitOfAFormerOwnerIsRejected() throws Exception {
        String id = resumable();
        submitTwoMessages();
        cluster.log().stall(cluster.node(2).id);
        CompletableFuture<ResumeResult> resumption = alice.resuming(cluster.node(2), newStream(), id, 0);
        cluster.settle();
        cluster.log().releaseFirst(cluster.node(2).id);
        cluster.settle();

        cluster.log().release(home().id);
        bob.expectNothing();

        cluster.log().release(cluster.node(2).id);
        assertEquals(2, ((ResumeResult.Resumed) await(resumption)).handled());
        bob.expectMessage("1");
        bob.expectMessage("2");
        bob.expectNothing();
    }

    @Test
    void aFailedCommitIsRepeatedAheadOfItsSuccessor() throws Exception {
        resumable();
        submitTwoMessages();
        assertEquals(2, cluster.log().held(home().id));

        cluster.log().failFirst(home().id, new ClusterUnavailableException("no quorum"));
        cluster.log().release(home().id);
        pass(200);

        assertEquals("12", bob.expectBody() + bob.expectBody());
        alice.expectNothing();
    }

    @Test
    void theSuccessorOfARefusedMessageWaitsUntilTheStandbyHasTheError() throws Exception {
        String id = resumable();
        submitTwoMessages();
        home().barriersBlocked = true;
        cluster.node(1).jammed(true);

        cluster.log().failFirst(home().id, new StateFullException("full"));
        cluster.log().release(home().id);
        cluster.settle();
        assertNull(bob.next());

        cluster.node(1).jammed(false);
        bob.expectMessage("2");
        alice.expectError(Condition.RESOURCE_CONSTRAINT, bob.jid.toString());
        loseNode(0);
        resumed(alice, 2, id, 1, 2).expectNothing();
        bob.expectNothing();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aResumptionDoesNotWaitForAnAbsentBridge(int node) throws Exception {
        String id = writeToAbsentBridge();

        Peer moved = resumed(alice, node, id, 0, 1);

        assertEquals(1, await(moved.safe()));
        Peer bridge = cluster.node(1).component("cb1");
        bridge.expectMessage("owed");
        pass(1_000);
        assertNull(bridge.next());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCountedStanzaOutlivesItsSessionAndItsNode(boolean endsFirst) throws Exception {
        Peer moved = resumed(alice, 0, writeToAbsentBridge(), 0, 1);

        if (endsFirst) {
            moved.closeStream();
        }
        loseNode(0);
        cluster.node(2).client("alice", "a");

        cluster.node(1).component("cb1").expectMessage("owed");
    }

    /** The client resends nothing, so the copies that its previous node has queued must not arrive behind its later stanzas. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLaterStanzasOfAMovedSenderDoNotOvertakeThoseThatItsPreviousNodeHasQueued(boolean isForBridge)
            throws Exception {
        String id = resumable();
        String bobs = enabled(bob);
        if (isForBridge) {
            cluster.node(1).component("cb1").breakConnection();
        } else {
            home().secondAcks =
                    new CompletableFuture<>(); // The first node queues stanzas for Bob until his move has settled.
            bob = resumed(bob, 2, bobs, 0, 0);
        }
        Jid to = isForBridge ? BRIDGE : bob.jid;
        direct(alice, to, "1");
        direct(alice, to, "2");
        cluster.settle();
        assertNull(bob.next());

        direct(resumed(alice, 2, id, 0, 2), to, "3");
        cluster.settle();
        home().secondAcks.complete(null);
        Peer recipient = isForBridge ? cluster.node(1).connector("cb1", "link", false) : bob;
        pass(1_000);

        assertEquals("123", recipient.expectBody() + recipient.expectBody() + recipient.expectBody());
        assertNull(recipient.next());
    }

    @Test
    void aCopyForAMovingDeviceIsNotOvertakenAfterItsSenderHasMoved() throws Exception {
        String id = resumable();
        Peer tablet = device(bob, 1, "tablet", 0, true);
        String tablets = enabled(tablet);
        // The first node cannot settle the tablet's move while one of its commits is pending.
        home().secondAcks = new CompletableFuture<>();
        tablet = resumed(tablet, 2, tablets, 0, 0);
        tablet.drained();
        cluster.log().stall(home().id);
        StoredAdministrators.grantRole(home().tables, BOB);
        home().secondAcks.complete(null);
        String hint = "<no-permanent-store xmlns='urn:xmpp:hints'/>";
        chat(alice, bob.jid.toString(), "<body>first</body>" + hint);
        bob.expectMessage("first");

        chat(resumed(alice, 1, id, 0, 1), bob.jid.toString(), "<body>second</body>" + hint);
        cluster.settle();
        cluster.log().release(home().id);

        assertTrue(tablet.expect().content().xml().contains("first"));
        assertTrue(tablet.expect().content().xml().contains("second"));
        tablet.expectNothing();
    }

    @Test
    void aReplayWaitsUntilTheNewStandbyHasTheSession() throws Exception {
        String id = resumable();
        cutOffFromStandby();
        direct(alice, bob.jid, "handed over");
        cluster.settle();
        cluster.node(1).standbyAcksBlocked = true;

        CompletableFuture<ResumeResult> resumption = alice.resuming(cluster.node(1), newStream(), id, 0);
        cluster.settle();
        assertNull(bob.next());
        assertFalse(resumption.isDone());

        loseNode(2);
        bob.expectMessage("handed over");
    }

    @Test
    void aStanzaThatWasNotCountedEndsWithItsSession() throws Exception {
        writeToAbsentBridge();
        loseNode(0);
        cluster.node(2).client("alice", "a");

        assertNull(cluster.node(1).component("cb1").next());
    }

    @Test
    void aResumptionAdoptsARecipientInsteadOfWaitingForIt() throws Exception {
        String id = resumable();
        String bobs = enabled(bob);
        loseNode(1);
        direct(alice, bob.jid, "waiting");
        cluster.settle();

        CompletableFuture<ResumeResult> resumption = alice.resuming(home(), new Peer(alice.loop, alice.jid), id, 0);
        pass(400);

        assertTrue(resumption.isDone());
        assertEquals(1, ((ResumeResult.Resumed) await(resumption)).handled());
        resumed(bob, 2, bobs, 0, 0).expectMessage("waiting");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecipientWithoutAReplicaIsNotAdoptedAndGetsItsMessageAtItsNextLogin(boolean isDrained) throws Exception {
        String id = resumable();
        pass(11_000); // Bob's standby no longer expects a snapshot.
        cluster.kill(cluster.node(1));
        alice.chat(bob.jid, "archived");
        cluster.settle();
        CompletableFuture<Void> lastFrames = new CompletableFuture<>();
        cluster.node(2).lastFrames = lastFrames;
        cluster.declareLost(cluster.node(1));
        direct(alice, bob.jid, "waiting");
        cluster.settle();

        if (isDrained) {
            cluster.node(2).drain(StreamDrainerFixture.OTHERS);
        } else {
            alice.resuming(home(), new Peer(alice.loop, alice.jid), id, 0);
        }
        pass(1_200);
        lastFrames.complete(null);
        pass(1_200);

        Peer next = home().client("bob", "next");
        next.send(Presence.of(Presence.Type.AVAILABLE, null, null));
        cluster.settle();
        assertEquals(
                1,
                next.inbox.stream()
                        .filter(each -> each.content().xml().contains(">archived<"))
                        .count());
    }

    @Test
    void aReplayedArchiveQueryIsAnsweredWithoutItsClient() throws Exception {
        for (int i = 0; i < 40; i++) {
            bob.chat(alice.jid, "x".repeat(5_000));
            alice.expect();
        }
        String id = resumable();
        cutOffFromStandby();
        alice.send(
                Iq.of(Iq.Type.SET, null, null, "query", Element.of("query", MAM).build()));
        cluster.settle();

        assertTrue(resumed(alice, 2, id, 0, 1).drained() > 0);
    }

    @Test
    void aFullJournalStopsReadingUntilItsStanzasAreSettled() throws Exception {
        resumable();
        cluster.node(1).component("cb1").breakConnection();
        for (int i = 0; i < 11; i++) {
            direct(alice, BRIDGE, "x".repeat(100_000));
            cluster.settle();
        }
        assertFalse(alice.isReading());

        cluster.node(1).component("cb1");
        pass(400);
        assertTrue(alice.isReading());
    }

    private TestCluster.Node home() {
        return cluster.node(0);
    }

    private Peer newStream() {
        return new Peer(cluster.loop(), alice.jid.bare());
    }

    private String resumable() throws Exception {
        String id = enabled(alice);
        cluster.timers.advance(ServerInternals.TICK); // Confirms the delivery of the initial presence.
        return id;
    }

    private void pass(int millis) {
        for (int passed = 0; passed < millis; passed += 100) {
            cluster.timers.advance(Duration.ofMillis(100));
        }
    }

    private static void direct(Peer sender, Jid to, String body) {
        sender.message(Message.Type.HEADLINE, to.toString(), body);
    }

    private void cutOffFromStandby() {
        home().barriersBlocked = true;
        home().standbyAcksBlocked = true;
        home().dropsFrames = FrameType::isReplication;
    }

    private void submitTwoMessages() throws Exception {
        cluster.log().stall(home().id);
        alice.chat(bob.jid, "1").chat(bob.jid, "2");
        cluster.settle();
    }

    private String writeToAbsentBridge() throws Exception {
        String id = resumable();
        cluster.node(1).component("cb1").breakConnection();
        direct(alice, BRIDGE, "owed");
        cluster.settle();
        return id;
    }
}
