package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.feature.support.IqRequester;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.stream.StreamError;

/** Tests stanzas that arrive late or twice, because their sender resends them or their recipient logs in again. */
@Tag("slow")
@Tag("selection")
final class ResentStanzaTest extends ArchiveFixture {
    private static final String RESOURCE = BOB + "/b";
    private static final String ROOM = "room@conference.trestle.test";

    private final FakeConnector link = new FakeConnector("host", "link");

    private static void send(Peer from, String to, String body) {
        chat(from, to, "<body>" + body + "</body><no-permanent-store xmlns='urn:xmpp:hints'/>");
    }

    private static Iq iq(Iq.Type type, String id) {
        return Iq.of(
                type,
                null,
                Jid.of(RESOURCE),
                id,
                Element.of("act", "urn:example").build());
    }

    /** Makes a bridge number its next stanza as if it had sent this many. */
    private static Peer continueAfter(Peer bridge, int count) {
        Element sequence = Element.of("sequence", "urn:trestle:sequence:0")
                .attribute("name", "s")
                .attribute("count", Integer.toString(count))
                .build();
        return bridge.send(Iq.of(Iq.Type.SET, null, null, "sequence", sequence));
    }

    private List<Stanza> errorsOf(Peer peer) throws Exception {
        cluster.settle();
        return peer.inbox.stream().filter(Stanza::isError).toList();
    }

    private void expectUnknownOutcome(Peer sender) throws Exception {
        List<Stanza> errors = errorsOf(sender);
        assertEquals(1, errors.size(), errors::toString);
        assertTrue(errors.get(0).content().xml().contains("may or may not have been delivered"));
    }

    @Test
    void aBusyBridgesMessageArrivesAlthoughALaterOneHasOvertakenIt() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        cluster.node(1).jammed(true);
        send(continueAfter(bridge, 0), RESOURCE, "first");
        cluster.settle();
        Peer next = cluster.node(2).client("bob", "b");
        send(continueAfter(bridge, 5_000_000), RESOURCE, "second");
        next.expectMessage("second");

        cluster.node(1).jammed(false);
        assertNotNull(next.expectMessage("first").child("delay", "urn:xmpp:delay"));
    }

    @Test
    void aStanzaThatIsTooOldForTheFilterIsReturned() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        for (int i = 0; i < 40; i++) {
            send(continueAfter(bridge, i * 1_000_000), RESOURCE, "new");
            bob.expectMessage("new");
        }
        send(continueAfter(bridge, 0), RESOURCE, "old");
        expectUnknownOutcome(bridge);
        bob.expectNothing();
    }

    @Test
    void aStanzaThatDoesNotFitIntoTheFailoverBufferIsReturned() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        enabled(bob);
        loseNode(1);
        for (int i = 0; i < 45; i++) {
            send(bridge, RESOURCE, "x".repeat(200_000));
        }
        bridge.expectError(StanzaError.Condition.RESOURCE_CONSTRAINT, RESOURCE);
    }

    @Test
    void aNewSessionGetsOneOfAReroutedAndAResentCopy() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        enabled(bob);
        send(continueAfter(bridge, 0), RESOURCE, "once");
        bob.expectMessage("once");
        Peer next = cluster.node(2).client("bob", "b");
        next.expectMessage("once");

        send(continueAfter(bridge, 0), RESOURCE, "once");
        send(bridge, RESOURCE, "next");
        next.expectMessage("next");
    }

    @Test
    void aNewSessionGetsNoOvertakenRequestOrPresenceEvenAfterAMove() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        Peer next = cluster.node(1).client("bob", "b");
        String id = enabled(next);
        send(continueAfter(bridge, 2), RESOURCE, "third");
        next.expectMessage("third");
        loseNode(1);

        sendOvertakenStanzas(bridge);
        send(bridge, RESOURCE, "third");
        send(bridge, RESOURCE, "fourth");
        cluster.settle();
        resumed(next, 2, id, 1, 0).expectMessage("fourth");
        expectUnknownOutcome(bridge);
    }

    @Test
    void aNewSessionGetsTheResultThatItsPredecessorHasMissed() throws Exception {
        enabled(bob);
        bob.breakConnection();
        alice.send(iq(Iq.Type.RESULT, "answer"));
        cluster.settle();
        cluster.node(2).client("bob", "b").expectIq(Iq.Type.RESULT, "answer");
    }

    @Test
    void stanzasWaitOnANodeThatHasNotAppliedItsOwnLogin() throws Exception {
        enabled(bob);
        alice.send(iq(Iq.Type.RESULT, "unacknowledged"));
        bob.expectIq(Iq.Type.RESULT, "unacknowledged");
        cluster.log().stall(cluster.node(2).id);
        FutureTask<Peer> login = new FutureTask<>(() -> cluster.node(2).client("bob", "b"));
        new Thread(login).start();
        TestCluster.awaitCondition("the login is submitted", () -> cluster.log().held(cluster.node(2).id) == 1);
        Runnable applyLogin = cluster.log().commitBeforeSubmitterApplies(cluster.node(2).id);
        bob.ended();
        cluster.settle();
        alice.send(iq(Iq.Type.RESULT, "direct"));
        send(alice, RESOURCE, "message");
        cluster.settle();

        applyLogin.run();

        Peer next = login.get();
        List<Stanza> received = List.of(next.expect(), next.expect(), next.expect());
        assertEquals(
                List.of("direct", "unacknowledged"),
                received.stream()
                        .filter(Iq.class::isInstance)
                        .map(Stanza::id)
                        .sorted()
                        .toList());
        assertEquals(List.of(), errorsOf(alice));
    }

    @Test
    void theUnacknowledgedBacklogOfAReplacedSessionDoesNotFollowItsSuccessorsStanzas() throws Exception {
        enabled(alice);
        cluster.settle();
        cluster.log().stall(cluster.node(0).id);
        chat(alice, RESOURCE, "<body>archived</body>");
        send(alice, RESOURCE, "waiting");
        cluster.settle();
        assertEquals(0, alice.handled());
        Peer next = cluster.node(2).client("alice", "a");
        alice.ended();
        send(next, RESOURCE, "new");
        bob.expectMessage("new");

        cluster.log().release(cluster.node(0).id);
        bob.expectMessage("archived"); // A command that has been submitted cannot be withdrawn.
        cluster.settle();
        assertNull(bob.next());
    }

    private Peer connector(int node) throws Exception {
        return link.connection(cluster.loop(), Jid.of("cb1.trestle.test")).attach(cluster.node(node), "secret-of-cb1");
    }

    @Test
    void aConnectorsCommitIsAcknowledgedOnlyWhenItsNextNodeHasAppliedIt() throws Exception {
        Peer first = connectorWithStalledMessage();
        cluster.log().lag(cluster.node(2).id, true);
        cluster.log().release(cluster.node(0).id);
        awaitEcho(first, "stalled");
        continueAfter(first, 3);
        cluster.settle();
        cluster.settle();
        assertNull(first.next());

        cluster.log().lag(cluster.node(2).id, false);
        first.expectIq(Iq.Type.RESULT, "sequence");
    }

    @Test
    void aStanzaInFlightOnADrainedConnectionDoesNotOvertakeOneThatTheConnectorResends() throws Exception {
        awaitEcho(join(bob, "bob"), "unlock");
        Peer drained = connectorWithStalledMessage();
        drained.hasStanzasInFlight = true;
        send(drained, RESOURCE, "waiting");
        drained.on(() -> {
            drained.endpoint().closeGracefully(StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, "drain"));
            return null;
        });
        cluster.log().release(cluster.node(0).id);
        awaitEcho(bob, "stalled");
        cluster.settle();
        cluster.settle();
        send(drained, RESOURCE, "in flight");
        cluster.settle();

        Peer next = continueAfter(connector(2), 3);
        send(next, RESOURCE, "waiting");
        send(next, RESOURCE, "in flight");

        bob.expectMessage("waiting");
        bob.expectMessage("in flight");
    }

    /** Returns a connection on the first node, whose room message with the number 3 is waiting for the log. */
    private Peer connectorWithStalledMessage() throws Exception {
        Peer first = join(continueAfter(connector(0), 0), "bridge");
        awaitEcho(first, "unlock");
        cluster.settle();
        cluster.log().stall(cluster.node(0).id);
        first.message(Message.Type.GROUPCHAT, ROOM, "stalled");
        TestCluster.awaitCondition(
                "the message is submitted", () -> cluster.log().held(cluster.node(0).id) > 0);
        return first;
    }

    /** Enters the room, and sends the message that unlocks it. */
    private static Peer join(Peer peer, String nickname) {
        peer.send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(ROOM + "/" + nickname),
                Element.of("x", "http://jabber.org/protocol/muc").build()));
        return peer.message(Message.Type.GROUPCHAT, ROOM, "unlock");
    }

    private static void awaitEcho(Peer occupant, String body) throws Exception {
        Stanza next;
        do {
            next = occupant.expect();
            assertFalse(next.isError(), next.content()::xml);
        } while (!next.content().xml().contains(body));
    }

    @Test
    void aFailedCommitCausesNoErrorIfTheConnectorsOtherConnectionHasSucceeded() throws Exception {
        Peer first = connectorWithStalledMessage();
        Peer second = continueAfter(connector(2), 2).message(Message.Type.GROUPCHAT, ROOM, "stalled");
        awaitEcho(second, "stalled");
        cluster.log().failHeld(cluster.node(0).id);
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(100));
        assertEquals(List.of(), errorsOf(first));
        assertEquals(List.of(), errorsOf(second));
    }

    @Test
    void aConnectorsFailedCommitIsRetried() throws Exception {
        Peer first = connectorWithStalledMessage();
        cluster.log().failHeld(cluster.node(0).id);
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(100));
        awaitEcho(first, "stalled");
        assertEquals(List.of(), errorsOf(first));
    }

    @Test
    void aConnectorsMessageIsReturnedIfALaterOneIsCommittedFirst() throws Exception {
        Peer first = connectorWithStalledMessage();
        cluster.log().failHeld(cluster.node(0).id);
        awaitEcho(first.message(Message.Type.GROUPCHAT, ROOM, "later"), "later");
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(100));
        assertEquals(1, errorsOf(first).size());
    }

    @Test
    void aFencedNodeDoesNotPassABufferedRequestToTheRecipientsNextSession() throws Exception {
        enabled(alice);
        enabled(bob);
        loseNode(1);
        alice.send(iq(Iq.Type.SET, "buffered"));
        cluster.settle();
        ((ClientSession) alice.endpoint()).lifecycle().suspend();

        Peer next = cluster.node(2).client("bob", "b");
        cluster.settle();
        next.expectNothing();
    }

    @Test
    void aBridgeThatReconnectsToARecoveredNodeIsNotTakenForALostConnection() throws Exception {
        TestCluster.Node node = cluster.node(2);
        Peer lost = node.component("cb1");
        node.jammed(true); // The node handles its own loss only when its input has drained.
        cluster.declareLost(node);
        lost.ended();
        node.startNewEpoch();
        Peer carol = node.client("carol", "c");
        cluster.log().stall(node.id);
        FutureTask<Peer> connecting = new FutureTask<>(() -> node.component("cb1"));
        new Thread(connecting).start();
        TestCluster.awaitCondition(
                "the bridge is registered", () -> node.internals().components().size() == 1);
        send(carol, "cb1.trestle.test", "early");
        cluster.settle();
        cluster.log().release(node.id);
        Peer bridge = connecting.get();
        bridge.expectMessage("early");

        node.jammed(false);
        cluster.settle();
        send(carol, "cb1.trestle.test", "later");
        bridge.expectMessage("later");
    }

    private void sendOvertakenStanzas(Peer bridge) {
        continueAfter(bridge, 0)
                .send(iq(Iq.Type.SET, "first"))
                .send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
    }

    @Test
    void aSessionGetsNoRequestOrPresenceThatWasOvertakenTwoLoginsAgo() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        send(continueAfter(bridge, 2), RESOURCE, "third");
        bob.expectMessage("third");
        enabled(cluster.node(1).client("bob", "b"));
        cluster.settle();
        loseNode(1);
        Peer last = cluster.node(0).client("bob", "b");
        cluster.settle();

        sendOvertakenStanzas(bridge);
        send(continueAfter(bridge, 3), RESOURCE, "fourth");

        last.expectMessage("fourth");
        expectUnknownOutcome(bridge);
    }

    private void sendLargeResults(Peer from, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            from.send(Iq.of(
                    Iq.Type.RESULT,
                    null,
                    bob.jid,
                    "large",
                    Element.of("act", "urn:example").text("x".repeat(200_000)).build()));
        }
        cluster.settle();
    }

    @Test
    void aSessionEndsIfItWouldMissAResultBeyondTheReserveOfTheFailoverBuffer() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        enabled(bob);
        loseNode(1);

        sendLargeResults(bridge, 45);
        assertEquals(1, cluster.node(0).directory.bindings(BOB).size());

        sendLargeResults(bridge, 5);
        TestCluster.awaitCondition(
                "the session has ended",
                () -> cluster.node(0).directory.bindings(BOB).isEmpty());
    }

    @Test
    void theSenderLearnsOfAnArchivedMessageThatNoNodeHadRoomToKeep() throws Exception {
        cluster.settle();
        cluster.log().lag(cluster.node(1).id, true);
        cluster.kill(cluster.node(1));
        for (int i = 0; i < 80; i++) {
            chat(alice, RESOURCE, "<body>" + "x".repeat(200_000) + "</body>");
        }
        new IqRequester(alice).result(Iq.Type.GET, TestCluster.DOMAIN, "<ping xmlns='urn:xmpp:ping'/>");

        cluster.declareLost(cluster.node(1));

        TestCluster.awaitCondition(
                "the sender has the error",
                () -> errorsOf(alice).stream()
                        .anyMatch(error -> error.content().xml().contains("too many were in flight")));
    }

    @Test
    void aLostRequestDoesNotKeepADeliveredMessageUnconfirmed() throws Exception {
        var confirm = cluster.node(1).answers.get("applied-range");
        CompletableFuture<Void> lost = new CompletableFuture<>();
        CompletableFuture<Void> answered = new CompletableFuture<>();
        cluster.node(1)
                .answers
                .put(
                        "applied-range",
                        request -> lost.complete(null)
                                ? new CompletableFuture<>()
                                : confirm.apply(request).whenComplete((range, failure) -> answered.complete(null)));
        alice.chat(bob.jid, "archived");
        bob.expectMessage("archived");
        cluster.settle();

        cluster.timers.advance(Duration.ofMillis(600));
        TestCluster.await(answered);
        cluster.settle();
        loseNode(1);
        cluster.settle();

        assertEquals(List.of(), cluster.node(0).tables.rows(OFFLINE, ""));
    }

    @Test
    void aRequestOrPresenceFromBeforeALoginIsNotResentBehindALaterStanza() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        send(continueAfter(bridge, 2), RESOURCE, "third");
        bob.expectMessage("third");

        sendOvertakenStanzas(bridge);
        send(continueAfter(bridge, 3), RESOURCE, "fourth");

        bob.expectMessage("fourth");
        expectUnknownOutcome(bridge);
    }

    @Test
    void aFencedNodeDoesNotResendAConnectorsStanzaAheadOfOneThatItDroppedAsADuplicate() throws Exception {
        String id = enabled(bob);
        TestCluster.Node fenced = cluster.node(1);
        Peer remote = connector(0);
        Peer local = connector(1);
        cluster.settle();
        fenced.dropsFrames = FrameType::isReplication;
        send(continueAfter(remote, 0), RESOURCE, "first");
        cluster.settle();
        send(continueAfter(local, 0), RESOURCE, "first");
        send(local, RESOURCE, "second");
        cluster.settle();
        cluster.declareLost(fenced);
        Peer moved = resumed(bob, 2, id, 0, 0);

        fenced.lanes.get(0).execute(() -> fenced.onReturned(fenced.id));
        cluster.settle();
        send(continueAfter(remote, 0), RESOURCE, "first");
        send(remote, RESOURCE, "second");

        assertNull(moved.expectMessage("first").child("delay", "urn:xmpp:delay"));
        moved.expectMessage("second");
    }

    @Test
    void aSessionThatHasMovedGetsAnOvertakenRequest() throws Exception {
        Peer moved = resumed(bob, 2, enabled(bob), 0, 0);
        Peer bridge = cluster.node(0).component("cb1");
        send(continueAfter(bridge, 2), RESOURCE, "third");
        moved.expectMessage("third");

        sendOvertakenStanzas(bridge);

        moved.expectIq(Iq.Type.SET, "first");
    }

    @Test
    void aConnectorsStanzasKeepTheirOrderHoweverLateItResendsThemAfterAnInterruptedMove() throws Exception {
        String id = enabled(bob);
        TestCluster.Node previous = cluster.node(1);
        Peer remote = connector(2);
        Peer local = connector(1);
        cluster.settle();
        previous.dropsFrames = FrameType::isReplication;
        CompletableFuture<Void> asked = new CompletableFuture<>();
        previous.answers.put("session-copy", request -> {
            asked.complete(null);
            return new CompletableFuture<>();
        });
        send(continueAfter(local, 0), RESOURCE, "first");
        cluster.settle();
        Peer moved = new Peer(cluster.loop(), bob.jid.bare());
        CompletableFuture<?> resumption = bob.resuming(cluster.node(0), moved, id, 0);
        TestCluster.await(asked);
        cluster.settle();
        send(local, RESOURCE, "second");
        loseNode(1);
        cluster.settle();
        TestCluster.awaitCondition("the session is restored", () -> {
            cluster.timers.advance(Duration.ofMillis(50));
            cluster.settle();
            return resumption.isDone();
        });

        send(continueAfter(remote, 0), RESOURCE, "first");
        send(remote, RESOURCE, "second");

        moved.expectMessage("first");
        moved.expectMessage("second");
    }

    @Test
    void anUnavailableBroadcastIsNotAcknowledgedWhileItsCopyForADirectedRecipientIsBuffered() throws Exception {
        enabled(alice);
        String id = enabled(bob);
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, bob.jid));
        bob.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        loseNode(1);
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, null))
                .expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        CompletableFuture<Integer> acknowledged = alice.safe();
        cluster.settle();
        assertFalse(acknowledged.isDone());

        resumed(bob, 2, id, 1, 0).expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        assertEquals(2, TestCluster.await(acknowledged));
    }
}
