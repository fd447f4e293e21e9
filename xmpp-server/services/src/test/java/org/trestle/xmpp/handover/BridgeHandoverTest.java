package org.trestle.xmpp.handover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** The calls of a bridge outlive its active instance. That instance is on the first node, and Alice and Bob are on the others. */
final class BridgeHandoverTest extends BridgeHandoverFixture {
    private static final Element REQUEST =
            Element.parse("<join xmlns='urn:trestle:calls:0' call='call' passcode='2468'/>");

    private Peer alice;
    private Peer bob;
    private String alicesStream;

    BridgeHandoverTest() throws Exception {}

    @BeforeEach
    void start() throws Exception {
        setHandover(true);
        bridge = instance("first").attach(cluster.node(0), SECRET);
        alice = cluster.node(1).client("alice", "desk");
        alicesStream = alice.enable(true, 300);
        bob = cluster.node(2).client("bob", "desk");
        for (Peer each : List.of(alice, bob)) {
            each.send(presence(each, Element.parse("<x xmlns='" + MUC + "'><password>open</password></x>")));
            cluster.settle();
        }
        assertEquals(2, atBridge().size());
        announce(alice, bob);
    }

    @Override
    void keepAlive() {
        List.of(bridge, alice).forEach(Peer::space);
    }

    @Test
    void eachSuccessorGetsTheCurrentPresenceAsAJoin() throws Exception {
        alice.send(presence(alice, status("muted")));
        for (String name : List.of("second", "third")) {
            takeOver(name);
            List<Stanza> joins = atBridge();
            assertEquals(List.of("alice available", "bob available"), sorted(joins));
            Stanza join = joins.stream()
                    .filter(each -> alice.jid.equals(each.from()))
                    .findFirst()
                    .orElseThrow();
            assertEquals(seat(alice), join.to());
            assertEquals("muted", join.child("status", Namespaces.CLIENT).text());
            assertEquals("open", join.child("x", MUC).child("password", MUC).text());
            announce(alice, bob);
        }
        pass(TIMEOUT_SECONDS);
        assertEquals(List.of(), received(alice));
        assertEquals(List.of(), atBridge());
        bob.closeStream();
        pass(1);
        assertEquals(List.of("bob unavailable"), sorted(atBridge()));
    }

    @Test
    void aParticipantThatIsNotTakenBackLeavesAtTheTimeout() throws Exception {
        takeOver("second");
        atBridge();
        announce(alice);
        pass(TIMEOUT_SECONDS - 5);
        assertEquals(List.of(), received(bob));
        assertEquals(List.of(), atBridge());
        pass(5);
        assertEquals(List.of("bob unavailable"), sorted(received(alice)));
        assertEquals(List.of("alice unavailable", "bob unavailable"), sorted(received(bob)));
        takeOver("third");
        assertEquals(List.of("alice available", "bob unavailable"), sorted(atBridge()));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aSuccessorThatFailsPassesTheCallsOn() throws Exception {
        takeOver("second");
        announce(alice);
        takeOver("third");
        assertEquals(List.of("alice available", "bob available"), sorted(atBridge()));
        announce(alice, bob);
        pass(TIMEOUT_SECONDS);
        assertEquals(List.of(), received(bob));
    }

    @Test
    void withoutTheSettingTheCallEndsAtOnce() throws Exception {
        setHandover(false);
        takeOver("second");
        assertEquals(List.of("alice unavailable", "bob unavailable"), sorted(received(bob)));
        // The next instance may be the same program, which would still have them.
        assertEquals(List.of("alice unavailable", "bob unavailable"), sorted(atBridge()));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void withoutAStandbyTheCallWaitsForTheNextInstance() throws Exception {
        release();
        pass(TIMEOUT_SECONDS - 10);
        activate("restarted");
        assertEquals(List.of("alice available", "bob available"), sorted(atBridge()));
        announce(alice, bob);
        pass(TIMEOUT_SECONDS);
        assertEquals(List.of(), received(bob));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void withoutASuccessorTheCallEndsAtTheTimeout() throws Exception {
        release();
        pass(TIMEOUT_SECONDS);
        assertEquals(List.of("alice unavailable", "bob unavailable"), sorted(received(bob)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"leaves", "goes offline", "is removed"})
    @Tag("slow")
    @Tag("selection")
    void aFormerParticipantDoesNotJoinAgain(String how) throws Exception {
        switch (how) {
            case "leaves" -> bob.send(Presence.of(Presence.Type.UNAVAILABLE, null, seat(bob)));
            case "goes offline" -> bob.send(Presence.of(Presence.Type.UNAVAILABLE, null, null));
            default -> bridge.send(Presence.of(Presence.Type.UNAVAILABLE, seat(bob), bob.jid));
        }
        pass(1);
        takeOver("second");
        assertEquals(List.of("alice available", "bob unavailable"), sorted(atBridge()));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aGuestsAdmissionAndJoinPrecedeWhatItHasSentMeanwhile() throws Exception {
        admit(bob);
        addStandby("second");
        release();
        bob.send(presence(bob, status("muted"))).message(Message.Type.GROUPCHAT, "call@" + BRIDGE, "hello");
        activate("second");
        List<Stanza> first = atBridge();
        assertEquals(List.of("alice available", "server set"), sorted(first));
        bridge.send(admissionIn(first).result());
        pass(1);
        assertEquals(
                List.of(true),
                atBridge().stream()
                        .map(each -> each.content().hasChild("x", MUC))
                        .toList());
        announce(alice, bob);
        pass(1);
        assertEquals(List.of("bob available", "bob groupchat"), sorted(atBridge()));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theStanzasAlsoWaitForAProgramThatStartsSlowly() throws Exception {
        admit(bob);
        takeOver("second");
        bridge.connector.report(cluster.node(0), Jid.of(BRIDGE), ProgramState.STARTING);
        bob.message(Message.Type.GROUPCHAT, "call@" + BRIDGE, "hello");
        pass(8);
        List<Stanza> first = atBridge();
        assertEquals(List.of("alice available", "server set", "server set", "server set"), sorted(first));
        bridge.send(admissionIn(first).result());
        bridge.connector.report(cluster.node(0), Jid.of(BRIDGE), ProgramState.WORKING);
        pass(1);
        assertEquals(List.of("bob available"), sorted(atBridge()));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aRefusedGuestIsNotJoinedAndDelaysTheOthersOnlyBriefly() throws Exception {
        admit(bob);
        takeOver("second");
        bridge.send(StanzaError.of(StanzaError.Condition.NOT_AUTHORIZED).error(admissionIn(atBridge())));
        announce(alice);
        alice.message(Message.Type.GROUPCHAT, "call@" + BRIDGE, "hello");
        pass(6);
        assertEquals(List.of("alice groupchat", "server set"), sorted(atBridge()));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aGuestThatArrivesAfterTheHandoverIsAdmittedFirst() throws Exception {
        Peer carol = cluster.node(1).client("carol", "desk");
        admit(carol);
        takeOver("second");
        announce(alice, bob);
        atBridge();
        pass(TIMEOUT_SECONDS);
        carol.send(presence(carol));
        pass(1);
        List<Stanza> first = atBridge();
        assertEquals(List.of("server set"), sorted(first));
        bridge.send(admissionIn(first).result());
        pass(1);
        assertEquals(List.of("carol available"), sorted(atBridge()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    @Tag("selection")
    void aParticipantsNodeCanFailAtTheSameTime(boolean isTakenBack) throws Exception {
        pass(1);
        cluster.kill(cluster.node(1));
        cluster.declareLost(cluster.node(1));
        takeOver("second");
        Peer resumed = new Peer(cluster.loop(), alice.jid);
        assertInstanceOf(ResumeResult.Resumed.class, alice.resume(cluster.node(2), resumed, alicesStream, 2));
        alice = resumed;
        pass(1);
        assertEquals(List.of("alice available", "bob available"), sorted(atBridge()));
        if (isTakenBack) {
            announce(alice, bob);
        }
        pass(TIMEOUT_SECONDS);
        assertEquals(
                isTakenBack ? List.of() : List.of("alice unavailable", "bob unavailable"), sorted(received(alice)));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void presenceThatCannotBeKeptIsRefused() throws Exception {
        bob.send(presence(bob, status("x".repeat(50_000))))
                .expectError(
                        StanzaError.Condition.RESOURCE_CONSTRAINT, seat(bob).toString());
        takeOver("second");
        assertEquals(List.of("alice available", "bob available"), sorted(atBridge()));
    }

    private void admit(Peer guest) throws Exception {
        TestCluster.await(cluster.node(0).accounts.add(guest.jid.bare().toString(), "password", false));
        TestCluster.await(new AdmissionRequestStore(cluster.node(0))
                .add(guest.jid.bare().toString(), Jid.of("call@" + BRIDGE), REQUEST, Long.MAX_VALUE));
    }

    private static Iq admissionIn(List<Stanza> stanzas) {
        Iq request =
                (Iq) stanzas.stream().filter(Iq.class::isInstance).findFirst().orElseThrow();
        assertEquals(List.of(REQUEST), request.children());
        assertEquals(Jid.of(TestCluster.DOMAIN), request.from());
        return request;
    }

    /** Sends these participants each other's presence, which must be all that they receive. */
    private void announce(Peer... participants) throws Exception {
        for (Peer recipient : participants) {
            for (Peer each : participants) {
                bridge.send(Presence.of(Presence.Type.AVAILABLE, seat(each), recipient.jid));
                recipient.expectPresence(Presence.Type.AVAILABLE, seat(each));
            }
        }
    }

    private static Jid seat(Peer participant) {
        return Jid.of("call@" + BRIDGE + "/" + participant.jid.local());
    }

    private static Presence presence(Peer participant, Element... content) {
        return Presence.of(Presence.Type.AVAILABLE, null, seat(participant), content);
    }

    private static Element status(String text) {
        return Element.of("status", Namespaces.CLIENT).text(text).build();
    }

    /** Describes each stanza by the participant that it is from, and its type. */
    private static List<String> sorted(List<Stanza> stanzas) {
        return stanzas.stream()
                .map(each -> (each.from().domain().equals(BRIDGE)
                                ? each.from().resource()
                                : Objects.toString(each.from().local(), "server"))
                        + " " + Objects.toString(each.typeText(), "available"))
                .sorted()
                .toList();
    }
}
