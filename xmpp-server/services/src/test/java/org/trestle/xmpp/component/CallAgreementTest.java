package org.trestle.xmpp.component;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.StreamDrainerFixture;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.handover.CallParticipants;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** The user, the cluster and the bridge agree on whether the user is in a call. */
@Tag("slow")
@Tag("selection")
final class CallAgreementTest extends StreamDrainerFixture {
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final Jid CALL = Jid.of("call@cb1.trestle.test");
    private static final Jid ALICE = Jid.of(CALL + "/alice");
    private static final Jid BOB = Jid.of(CALL + "/bob");
    private static final Duration SECOND = Duration.ofSeconds(1);

    private Peer alice;
    private Peer bridge;

    private void beginCall(Peer connection) throws Exception {
        bridge = connection;
        pass(SECOND);
        alice = cluster.node(2).client("alice", "a");
        join(alice, ALICE, ALICE);
        bridge.send(Presence.of(Presence.Type.AVAILABLE, BOB, alice.jid, status()));
        alice.expectPresence(Presence.Type.AVAILABLE, BOB);
        assertEquals(1, counted());
    }

    private void join(Peer user, Jid requested, Jid assigned) throws Exception {
        user.send(Presence.of(
                Presence.Type.AVAILABLE, null, requested, Element.of("x", MUC).build()));
        bridge.expectPresence(Presence.Type.AVAILABLE, user.jid);
        bridge.send(Presence.of(Presence.Type.AVAILABLE, assigned, user.jid, status("110")));
        user.expectPresence(Presence.Type.AVAILABLE, assigned);
    }

    private static Element status(String... codes) {
        Element.Builder user = Element.of("x", MUC + "#user");
        for (String code : codes) {
            user.child(
                    Element.of("status", MUC + "#user").attribute("code", code).build());
        }
        return user.build();
    }

    private int counted() throws Exception {
        cluster.settle();
        return CallParticipants.of(cluster.node(1), CALL.domain()).count(CALL);
    }

    /** Connects a second time while the first connection is open, as a rolling deployment does. */
    private Iq connectAgain() throws Exception {
        bridge = cluster.node(1).component("cb1");
        pass(SECOND);
        return expectPing(ALICE);
    }

    private Iq expectPing(Jid occupant) throws Exception {
        Iq ping = assertInstanceOf(Iq.class, bridge.expect());
        assertEquals(occupant, ping.to());
        assertNotNull(ping.child("ping", "urn:xmpp:ping"));
        return ping;
    }

    private void refuse(Stanza stanza, Condition condition) throws Exception {
        bridge.send(StanzaError.of(condition).error(stanza));
        cluster.settle();
    }

    private static void assertRemoved(Peer user, Jid occupant, String reason) {
        List<Stanza> received = new ArrayList<>();
        user.inbox.drainTo(received);
        List<String> own = received.stream()
                .filter(each -> occupant.equals(each.from()) && "unavailable".equals(each.typeText()))
                .map(each -> each.content().xml())
                .toList();
        assertEquals(1, own.size(), received::toString);
        assertTrue(own.getFirst().matches("(?s).*" + reason + ".*'110'.*'333'.*<withdrawn .*"), own::toString);
        received.stream()
                .filter(each -> each instanceof Presence && !occupant.equals(each.from()))
                .forEach(other ->
                        assertTrue(other.content().xml().matches(".*role='none'.*<withdrawn .*"), other::toString));
    }

    @ParameterizedTest
    @EnumSource(names = {"NOT_ACCEPTABLE", "ITEM_NOT_FOUND"})
    void aProgramThatHasForgottenTheCallEndsIt(Condition denial) throws Exception {
        beginCall(leaving.component("cb1"));

        refuse(connectAgain(), denial);

        assertEquals(2, alice.inbox.size(), alice.inbox::toString);
        assertRemoved(alice, ALICE, "restarted");
        assertEquals(0, counted());
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVICE_UNAVAILABLE", "FEATURE_NOT_IMPLEMENTED", "BAD_REQUEST", "INTERNAL_SERVER_ERROR"})
    void anUnsupportedRequestEndsNoCall(Condition other) throws Exception {
        beginCall(leaving.component("cb1"));

        refuse(connectAgain(), other);

        pass(SECOND);
        alice.expectNothing();
        bridge.expectNothing();
        assertEquals(1, counted());
    }

    @Test
    void silenceEndsNoCall() throws Exception {
        beginCall(leaving.component("cb1"));
        connectAgain();

        pass(Duration.ofSeconds(40));

        alice.expectNothing();
        bridge.expectNothing();
        assertEquals(1, counted());
    }

    @Test
    void theServerAnswersAPingThatTheRoomForwards() throws Exception {
        beginCall(leaving.component("cb1"));
        Iq ping = connectAgain();

        bridge.send(ping.withFrom(ALICE).withTo(alice.jid));
        Iq result = bridge.expectIq(Iq.Type.RESULT, ping.id());
        bridge.send(result.withFrom(ALICE).withTo(alice.jid));

        alice.expectNothing();
    }

    @Test
    void anotherOccupantCannotAnswerForTheRoom() throws Exception {
        beginCall(leaving.component("cb1"));

        refuse(connectAgain().withTo(BOB), Condition.NOT_ACCEPTABLE);

        alice.expectNothing();
        assertEquals(1, counted());
    }

    @Test
    void aDenialDoesNotEndALaterJoin() throws Exception {
        beginCall(leaving.component("cb1"));
        Iq ping = connectAgain();
        alice.send(Presence.of(
                Presence.Type.AVAILABLE, null, ALICE, Element.of("x", MUC).build()));
        bridge.expectPresence(Presence.Type.AVAILABLE, alice.jid);

        refuse(ping, Condition.NOT_ACCEPTABLE);

        alice.expectNothing();
        assertEquals(1, counted());
    }

    /** Whack answers every ping itself. A refused message may also only break a rule of the call. */
    @ParameterizedTest
    @EnumSource(names = {"NOT_ACCEPTABLE", "FORBIDDEN"})
    void aRefusedMessageChecksTheListenersOnEveryNode(Condition answerToCheck) throws Exception {
        beginCall(leaving.component("cb1"));
        Peer listener = cluster.node(1).client("bob", "b");
        join(listener, BOB, BOB);
        bridge = cluster.node(1).component("cb1");
        pass(SECOND);
        for (int ping = 0; ping < 2; ping++) {
            bridge.send(assertInstanceOf(Iq.class, bridge.expect()).result());
        }

        alice.message(Message.Type.GROUPCHAT, CALL.toString(), "hello");
        refuse(bridge.expectMessage("hello"), Condition.NOT_ACCEPTABLE);
        alice.expectError(Condition.NOT_ACCEPTABLE, CALL.toString());
        pass(SECOND);
        for (Stanza check : List.of(bridge.expect(), bridge.expect())) {
            assertEquals(List.of(), assertInstanceOf(Message.class, check).children());
            refuse(check, answerToCheck);
        }

        if (answerToCheck == Condition.NOT_ACCEPTABLE) {
            assertRemoved(alice, ALICE, "restarted");
            assertRemoved(listener, BOB, "restarted");
        }
        alice.expectNothing();
        listener.expectNothing();
        assertEquals(answerToCheck == Condition.NOT_ACCEPTABLE ? 0 : 2, counted());
    }

    @Test
    void theNicknameThatTheBridgeHasChosenMovesWithTheSession() throws Exception {
        bridge = leaving.component("cb1");
        pass(SECOND);
        alice = cluster.node(2).client("alice", "a");
        String id = alice.enable(true, 0);
        join(alice, ALICE, BOB);
        cluster.kill(cluster.node(2));
        cluster.declareLost(cluster.node(2));
        Peer resumed = new Peer(cluster.loop(), alice.jid.bare());
        assertInstanceOf(ResumeResult.Resumed.class, alice.resume(cluster.node(1), resumed, id, 1));

        bridge = cluster.node(1).component("cb1");
        pass(SECOND);
        refuse(expectPing(BOB), Condition.NOT_ACCEPTABLE);

        assertRemoved(resumed, BOB, "restarted");
        assertEquals(0, counted());
    }

    @Test
    void aBridgeThatReturnsTooLateLearnsWhoHasBeenRemoved() throws Exception {
        beginCall(leaving.component("cb1"));
        TestCluster.await(leaving.callBridges.setGracePeriod("cb1", SECOND));
        leave();
        pass(Duration.ofSeconds(4));
        assertRemoved(alice, ALICE, "had gone");
        assertEquals(0, counted());
        pass(Duration.ofSeconds(15));

        bridge = cluster.node(1).component("cb1");
        pass(Duration.ofMillis(250));

        assertEquals(
                ALICE,
                bridge.expectPresence(Presence.Type.UNAVAILABLE, alice.jid).to());
    }

    @Test
    void aProgramBehindAConnectorLearnsItToo() throws Exception {
        beginCall(leaving.connector("cb1", "first", false));
        bridge.releaseLease();
        pass(SECOND);
        assertRemoved(alice, ALICE, "had gone");
        assertEquals(0, counted());

        bridge = cluster.node(1).connector("cb1", "second", false);
        pass(SECOND);

        bridge.expectPresence(Presence.Type.AVAILABLE, alice.jid); // The first instance has not acknowledged the join.
        assertEquals(
                ALICE,
                bridge.expectPresence(Presence.Type.UNAVAILABLE, alice.jid).to());
    }

    @Test
    void aConnectorThatChangesItsNodeIsNotAsked() throws Exception {
        beginCall(leaving.connector("cb1", "link", false));

        bridge = cluster.node(1).connector("cb1", "link", true);
        pass(Duration.ofSeconds(2));

        bridge.expectNothing();
    }

    @Test
    void aUserWhoJoinsAgainIsNotRemovedForTheEarlierJoin() throws Exception {
        beginCall(leaving.component("cb1"));
        bridge.closeStream();
        pass(SECOND);
        assertRemoved(alice, ALICE, "had gone");
        bridge = cluster.node(1).component("cb1");
        pass(Duration.ofMillis(250));
        bridge.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);

        join(alice, ALICE, ALICE);
        pass(Duration.ofSeconds(4));

        bridge.expectNothing();
        assertEquals(1, counted());
    }

    @Test
    void aKickedUserDoesNotCountUntilTheBridgeReadmitsIt() throws Exception {
        beginCall(leaving.component("cb1"));

        bridge.send(Presence.of(Presence.Type.UNAVAILABLE, ALICE, alice.jid, status("110", "307")));
        assertEquals(0, counted());
        bridge.send(Presence.of(Presence.Type.AVAILABLE, ALICE, alice.jid, status("110")));
        assertEquals(1, counted());

        alice.closeStream();
        bridge.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
    }

    @Test
    void theConfirmationOfADepartureDoesNotEndTheNextJoin() throws Exception {
        beginCall(leaving.component("cb1"));
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, ALICE));
        alice.send(Presence.of(
                Presence.Type.AVAILABLE, null, ALICE, Element.of("x", MUC).build()));
        cluster.settle();

        bridge.send(Presence.of(Presence.Type.UNAVAILABLE, ALICE, alice.jid, status("110")));

        assertEquals(1, counted());
    }

    @Test
    void aJoinForAnAbsentBridgeIsRefusedAndDoesNotCount() throws Exception {
        leaving.component("cb1");
        leave();
        alice = cluster.node(2).client("alice", "a");
        alice.send(Presence.of(
                Presence.Type.AVAILABLE, null, ALICE, Element.of("x", MUC).build()));
        pass(Duration.ofSeconds(9));
        assertTrue(alice.inbox.isEmpty());

        pass(Duration.ofSeconds(3));

        assertFalse(alice.inbox.isEmpty());
        alice.expectError(Condition.RECIPIENT_UNAVAILABLE, ALICE.toString());
        assertEquals(0, counted());
    }
}
