package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.server.TestCluster.await;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.server.TestEventLoops;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Tests the order and the uniqueness of unarchived messages while their sender moves or their recipient logs in. */
@Tag("slow")
@Tag("selection")
final class DirectDeliveryRaceTest extends ArchiveFixture {
    private static final String RESOURCE = BOB + "/b";

    private static void send(Peer from, String to, String body) {
        chat(from, to, "<body>" + body + "</body><no-permanent-store xmlns='urn:xmpp:hints'/>");
    }

    /** Replaces Bob's session with one that has not sent its initial presence. */
    private Peer bobLogsInAgain() throws Exception {
        bobLeaves();
        Peer next = cluster.node(1).client("bob", "b");
        cluster.settle();
        return next;
    }

    /** Stores a message offline on a node that fails before it can acknowledge it, and returns Alice's next connection. */
    private Peer aliceMovesAfterStoring(String body) throws Exception {
        String id = enabledAsConnector(alice);
        cluster.timers.advance(Duration.ofSeconds(1)); // This confirms Alice's presence, for which the log would wait.
        cluster.settle();
        cluster.node(0).barriersBlocked = true;
        send(alice, RESOURCE, body);
        cluster.settle();
        assertEquals(1, cluster.node(1).tables.rows(OFFLINE).size());
        loseNode(0);
        return resumed(alice, 2, id, 0, 0);
    }

    @Test
    void aStanzaThatArrivesOnItsRecipientsLoopStaysBehindAQueuedOneOfItsSender() throws Exception {
        Peer carol = cluster.node(1).client("carol", "c");
        Endpoint sender = carol.endpoint();
        assertNotSame(bob.loop, carol.loop);
        Element body = Element.of("body", "jabber:client").text("2").build();
        bob.loop
                .submit(() -> {
                    carol.message(Message.Type.HEADLINE, RESOURCE, "1");
                    carol.message(Message.Type.HEADLINE, alice.jid.toString(), "advances the sequence number");
                    carol.loop.submit(() -> {}).get();
                    sender.context()
                            .router()
                            .route(Message.of(Message.Type.HEADLINE, carol.jid, bob.jid, body), sender);
                    return null;
                })
                .sync();
        bob.expectMessage("1");
        bob.expectMessage("2");
    }

    @Test
    void aNodeWithoutAStandbyDoesNotAcknowledgeABufferedStanza() throws Exception {
        enabled(alice);
        String id = enabled(bob);
        loseNode(1);
        await(cluster.node(2).standbys.setAcceptsReplicas(false));
        cluster.settle();
        assertFalse(alice.endpoint().context().replication().hasStandby());

        send(alice, RESOURCE, "buffered");
        CompletableFuture<Integer> acknowledged = alice.safe();
        cluster.settle();
        assertFalse(acknowledged.isDone());

        resumed(bob, 2, id, 0, 0).expectMessage("buffered");
        assertEquals(1, await(acknowledged));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailoverWaitsForWhatTheSendersPreviousNodeHasKept(boolean startsAfterTheMove) throws Exception {
        String sender = enabled(alice);
        String recipient = enabled(bob);
        cluster.settle();
        TestCluster.Node previous = cluster.node(0);
        cluster.node(1).dropsFrames = FrameType::isReplication;
        previous.keepsDeliveredFrames = true;
        send(alice, RESOURCE, "1");
        assertEquals(1, await(alice.safe()));
        previous.keepsDeliveredFrames = false;
        Peer moved = resumed(alice, 2, sender, 0, 1);
        loseNode(1);
        send(moved, RESOURCE, "2");
        cluster.settle();

        TestCluster.Node current = startsAfterTheMove ? cluster.addNode() : cluster.node(2);

        // The previous node applies Bob's move only after his replica has been fetched. His event loop is busy
        // meanwhile, so that the test does not depend on its own speed.
        EventLoop loop = cluster.loop();
        Peer fresh = new Peer(loop, (BareJid) bob.jid.bare());
        cluster.log().lag(previous.id, true);
        cluster.log().stall(current.id);
        CompletableFuture<ResumeResult> result = bob.resuming(current, fresh, recipient, 0);
        TestCluster.awaitCondition("the move is submitted", () -> cluster.log().held(current.id) == 1);
        CompletableFuture<Void> busy = new CompletableFuture<>();
        TestEventLoops.block(loop, busy);
        try {
            cluster.log().release(current.id);
            cluster.settle();
            cluster.log().lag(previous.id, false);
            cluster.settle();
        } finally {
            busy.complete(null);
        }

        assertInstanceOf(ResumeResult.Resumed.class, await(result));
        fresh.expectMessage("1");
        fresh.expectMessage("2");
        previous.releaseUnacknowledged();
    }

    @Test
    void aMovedSessionGetsNoNewStanzaUntilItsPreviousNodeHasForwardedTheEarlierOnes() throws Exception {
        String id = enabled(bob);
        cluster.settle();
        cluster.node(0).secondAcks = new CompletableFuture<>();
        Peer moved = resumed(bob, 2, id, 0, 0);
        send(alice, RESOURCE, "new");
        cluster.settle();
        assertNull(moved.next());
        cluster.node(0).secondAcks.complete(null);
        moved.expectMessage("new");
    }

    @Test
    void anArchivedMessageWaitsForAnIqThatIsHeldForAMove() throws Exception {
        String id = enabled(bob);
        cluster.settle();
        cluster.node(0).secondAcks = new CompletableFuture<>();
        Peer moved = resumed(bob, 2, id, 0, 0);
        alice.send(Iq.of(Iq.Type.RESULT, null, bob.jid, "held")).chat(bob.jid, "archived");
        cluster.settle();
        cluster.node(0).secondAcks.complete(null);
        moved.expectIq(Iq.Type.RESULT, "held");
        moved.expectMessage("archived");
    }

    @Test
    void aStanzaThatPrecedesItsRecipientsMoveDoesNotWaitForTheNewNodesOwnFrames() throws Exception {
        String id = enabled(bob);
        TestCluster.Node target = cluster.node(2);
        // A real node reads the bus on its clients' event loops.
        for (EventLoop lane : target.lanes) {
            Peer.bind(target, lane, BareJid.of("carol@trestle.test"), null);
        }
        cluster.settle();
        target.secondAcks = new CompletableFuture<>();
        cluster.log().stall(target.id);
        Peer moved = new Peer(cluster.loop(), (BareJid) bob.jid.bare());
        CompletableFuture<ResumeResult> result = bob.resuming(target, moved, id, 0);
        TestCluster.awaitCondition("the move is submitted", () -> cluster.log().held(target.id) == 1);
        Runnable apply = cluster.log().commitBeforeSubmitterApplies(target.id);
        send(alice, RESOURCE, "1");
        cluster.settle();
        apply.run();
        assertInstanceOf(ResumeResult.Resumed.class, await(result));
        send(alice, RESOURCE, "2");
        moved.expectMessage("1");
        moved.expectMessage("2");
    }

    @Test
    void aDirectMessageWaitsForAnOfflineMessageFromANodeThatIsBehindTheLog() throws Exception {
        Peer next = bobLogsInAgain();
        cluster.log().lag(cluster.node(0).id, true);
        next.available(0);
        cluster.log().stall(cluster.node(0).id);

        send(alice, BOB, "stored");
        send(alice, RESOURCE, "direct");
        cluster.settle();
        assertNull(next.next());

        cluster.log().release(cluster.node(0).id);
        cluster.log().lag(cluster.node(0).id, false);
        next.expectMessage("stored");
        next.expectMessage("direct");
    }

    @Test
    void anOfflineMessageWaitsForADirectMessageInFlight() throws Exception {
        Peer next = bobLogsInAgain();
        cluster.node(1).jammed(true);
        send(alice, RESOURCE, "direct");
        send(alice, BOB, "stored");
        cluster.settle();
        next.available(0);
        cluster.settle();

        cluster.node(1).jammed(false);
        next.expectMessage("direct");
        next.expectMessage("stored");
    }

    @Test
    void anOfflineMessageDoesNotOvertakeABatchOfArchivedMessages() throws Exception {
        bobLeaves();
        alice.chat(bob.jid, "first");
        cluster.settle();
        alice.on(
                () -> { // The event loop handles these messages before it submits the batch.
                    alice.chat(bob.jid, "archived").chat(bob.jid, "batched");
                    send(alice, BOB, "stored");
                    return true;
                });
        cluster.settle();

        Peer next = cluster.node(1).client("bob", "b").available(0);
        for (String body : List.of("first", "archived", "batched", "stored")) {
            next.expectMessage(body);
        }
    }

    @Test
    void aMessageForAReplacedSessionDoesNotWaitForItsEventLoop() throws Exception {
        TestCluster.Node node = cluster.node(1);
        node.barriersBlocked = true; // The session stays registered until it has handled its second message.
        send(bob, ALICE, "direct");
        bob.chat(alice.jid, "archived");
        cluster.settle();
        node.jammed(true);
        send(alice, BOB, "1");
        send(alice, RESOURCE, "2");
        cluster.settle();
        Peer next = node.client("bob", "b");
        while (next.endpoint().loop().equals(bob.endpoint().loop())) {
            next = node.client("bob", "b");
        }
        next.available(0);
        cluster.settle();

        CompletableFuture<Void> busy = new CompletableFuture<>();
        TestEventLoops.block(bob.endpoint().loop(), busy);
        try {
            node.jammed(false);
            next.expectMessage("1");
            next.expectMessage("2");
        } finally {
            busy.complete(null);
        }
    }

    @Test
    void aResentMessageIsDroppedAfterItsOfflineCopy() throws Exception {
        bobLeaves();
        Peer moved = aliceMovesAfterStoring("once");
        Peer next = cluster.node(1).client("bob", "b").available(0);
        next.expectMessage("once");

        send(moved, RESOURCE, "once");
        send(moved, RESOURCE, "next");
        next.expectMessage("next");
    }

    @Test
    void aResentMessageIsDroppedAfterItsOfflineCopyAndAFailoverOfItsRecipient() throws Exception {
        bobLeaves();
        Peer moved = aliceMovesAfterStoring("once");
        Peer next = cluster.node(1).client("bob", "b");
        String id = enabled(next);
        next.available(0).expectMessage("once");
        await(next.safe());
        loseNode(1);
        Peer resumed = resumed(next, 2, id, 2, 1);

        send(moved, RESOURCE, "once");
        send(moved, RESOURCE, "next");
        resumed.expectMessage("next");
    }

    @Test
    void anOfflineCopyIsDroppedAfterTheResentMessage() throws Exception {
        bobLeaves();
        Peer moved = aliceMovesAfterStoring("once");
        Peer next = cluster.node(1).client("bob", "b");
        send(moved, RESOURCE, "once");
        next.expectMessage("once");

        next.available(0).expectNothing();
    }

    @Test
    void anOfflineMessageIsDeliveredAfterManyLaterMessagesOfItsSender() throws Exception {
        Peer next = bobLogsInAgain();
        send(alice, BOB, "stored");
        for (int i = 0; i < 2 * Long.SIZE; i++) {
            send(alice, RESOURCE, "direct");
            next.expectMessage("direct");
        }

        next.available(0).expectMessage("stored");
    }
}
