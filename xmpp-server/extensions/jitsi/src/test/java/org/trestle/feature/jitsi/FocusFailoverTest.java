package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.trestle.feature.jitsi.Conference.MUC;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.sendToService;
import static org.trestle.feature.jitsi.Conference.until;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.handover.Handover;
import org.trestle.xmpp.stream.c2s.BindResult;

/**
 * A meeting outlives its focus. The focus is on the first node, its standby on the second, and the participants on the third.
 * Alice is the moderator.
 */
@Tag("slow")
@Tag("selection")
final class FocusFailoverTest {
    private static final JitsiInstallation JITSI = JitsiInstallation.of(Conference.DOMAIN, false);
    private static final BareJid ROOM = Conference.room("standup");
    private static final Jid FOCUS = ROOM.withResource("focus");

    private enum Ending {
        /** Smack broadcasts unavailable presence before it closes its stream. */
        SHUTDOWN,
        CRASH,
        LOSS_OF_ITS_NODE
    }

    /** The instances that have become active, whose heartbeats continue while time passes. */
    private final List<Peer> successors = new ArrayList<>();

    private Conference meet;
    private Peer alice;
    private Peer bob;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(new TestCluster(3).withReplication(), new FakeConnector("first", "first"));
        alice = meet.participant(2, "standup");
        bob = meet.participant(2, "standup");
        meet.meet("standup", alice, bob);
        meet.makeModerator(alice, ROOM);
        until(bob, ROOM + "/" + nick(alice));
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    @ParameterizedTest
    @EnumSource
    void theStandbyTakesOverWithoutADeparture(Ending ending) throws Exception {
        addStandby();
        switch (ending) {
            case SHUTDOWN -> {
                meet.focus.send(Presence.of(Presence.Type.UNAVAILABLE, null, null));
                meet.focus.expectPresence(Presence.Type.UNAVAILABLE, meet.focus.jid);
                meet.focus.closeStream();
            }
            case CRASH -> meet.focus.breakConnection();
            case LOSS_OF_ITS_NODE -> {
                meet.cluster.kill(meet.cluster.node(0));
                meet.cluster.declareLost(meet.cluster.node(0));
            }
        }
        pass(1);
        alice.message(Message.Type.GROUPCHAT, ROOM.toString(), "still there?");
        bob.expectMessage("still there?");

        Peer next = activateStandby();
        assertEquals(List.of(ROOM), requestedRooms(next));
        enter(next, ROOM, "focus");
        assertEquals("owner", Conference.item(Conference.present(next, ROOM + "/" + nick(alice)), "affiliation"));
        bob.expectPresence(Presence.Type.AVAILABLE, FOCUS);

        pass(Handover.TIMEOUT.toSeconds() + 3);
        assertEquals(List.of(), received(bob));
        assertEquals(List.of(), requestedRooms(next));
    }

    @Test
    void aFocusWithoutAConnectorTakesOverFromAnUnresponsiveOne() throws Exception {
        meet.close();
        meet = new Conference(new TestCluster(3).withReplication());
        bob = meet.participant(2, "standup");
        meet.meet("standup", bob);
        pass(2); // The server notices input up to a second late, and would take it for an answer.
        Peer next = new Peer(meet.cluster.loop(), JITSI.focus());
        CompletableFuture<BindResult> login = next.login(meet.cluster.node(1), "focus");
        while (!(meet.focus.expect() instanceof Iq)) {
            // The server probes the first focus, which does not answer.
        }
        pass(4);
        joinBrewery(next.adopt(assertInstanceOf(BindResult.Bound.class, TestCluster.await(login))));
        pass(1);
        assertEquals(List.of(ROOM), requestedRooms(next));
        assertEquals(List.of(), received(bob));
    }

    @Test
    void withoutAStandbyTheFocusLeavesAtOnce() throws Exception {
        meet.focus.closeStream();
        pass(1);
        bob.expectPresence(Presence.Type.UNAVAILABLE, FOCUS);
    }

    @Test
    void theFocusCanLeaveAMeetingWhileAStandbyWaits() throws Exception {
        addStandby();
        meet.focus.send(Presence.of(Presence.Type.UNAVAILABLE, null, FOCUS));
        bob.expectPresence(Presence.Type.UNAVAILABLE, FOCUS);
    }

    @Test
    void requestsAreRetriedUntilTheDepartureIsAnnounced() throws Exception {
        Peer next = failOver();
        pass(Handover.TIMEOUT.toSeconds() - 8);
        assertEquals(Collections.nCopies(5, ROOM), requestedRooms(next));
        assertEquals(List.of(), received(bob));
        pass(10);
        bob.expectPresence(Presence.Type.UNAVAILABLE, FOCUS);
    }

    /** Jicofo keeps its meetings for 15 s after a disconnection, and then leaves them. */
    @Test
    void aReturningFocusDoesNotEndTheMeetingsThatItRemembers() throws Exception {
        Peer next = failOver();
        requestedRooms(next);
        next.send(Presence.of(Presence.Type.AVAILABLE, null, FOCUS));
        next.send(Presence.of(Presence.Type.UNAVAILABLE, null, FOCUS));
        pass(5);
        assertEquals(List.of(), received(bob));
        assertEquals(List.of(ROOM), requestedRooms(next));
    }

    @Test
    void aRequestGetsAnErrorUntilTheSuccessorHasJoined() throws Exception {
        addStandby();
        meet.focus.closeStream();
        pass(1);
        bob.send(ping("vacant")).expectError(Condition.RECIPIENT_UNAVAILABLE, FOCUS.toString());
        Peer next = activateStandby();
        bob.send(ping("starting")).expectError(Condition.RECIPIENT_UNAVAILABLE, FOCUS.toString());
        join(next, ROOM, "focus");
        received(next);
        bob.send(ping("joined"));
        next.expectIq(Iq.Type.GET, "joined");
    }

    @Test
    void aRequestThatTheFormerFocusHasIgnoredGetsAnError() throws Exception {
        received(meet.focus);
        bob.send(ping("ignored"));
        meet.focus.expectIq(Iq.Type.GET, "ignored");
        join(failOver(), ROOM, "focus");
        pass(3);
        assertEquals(
                List.of(FOCUS + " ignored"),
                received(bob).stream()
                        .filter(Stanza::isError)
                        .map(each -> each.from() + " " + each.id())
                        .toList());
    }

    @Test
    void theSuccessorCanAnswerARequestThatWasInFlight() throws Exception {
        failOver()
                .send(ping("early")
                        .withFrom(ROOM.withResource(nick(bob)))
                        .result()
                        .withFrom(null));
        assertEquals(FOCUS, bob.expectIq(Iq.Type.RESULT, "early").from());
    }

    private static Iq ping(String id) {
        return Iq.of(
                Iq.Type.GET,
                null,
                FOCUS,
                id,
                Element.of("ping", "urn:xmpp:ping").build());
    }

    @Test
    void aSecondSuccessorContinuesOnAnotherNode() throws Exception {
        failOver().closeStream();
        Peer third = bindInstance(2, "third");
        joinBrewery(third);
        assertEquals(List.of(ROOM), requestedRooms(third));
        assertEquals(List.of(), received(bob));
    }

    /** Jicofo would tell all participants that no bridge is available. */
    @Test
    void noRequestReachesTheSuccessorBeforeItKnowsTheBridges() throws Exception {
        addStandby();
        meet.focus.closeStream();
        Peer next = bindInstance(1, "second");
        pass(3);
        Element conference = Element.of("conference", JitsiProtocolConstants.FOCUS)
                .attribute("room", ROOM.toString())
                .build();
        Iq request = Iq.of(Iq.Type.SET, null, Jid.of(JITSI.alias()), "join", conference);
        assertEquals(
                "false",
                bob.send(request)
                        .expectIq(Iq.Type.RESULT, "join")
                        .children()
                        .get(0)
                        .attribute("ready"));
        assertEquals(List.of(), requestedRooms(next));

        joinBrewery(next);
        assertEquals(List.of(ROOM), requestedRooms(next));
        bob.send(request);
        assertEquals(Jid.of(JITSI.alias() + "/" + bob.jid), next.expect().from());
    }

    @Test
    void manyMeetingsAreRequestedInTurn() throws Exception {
        for (int i = 0; i < FocusFailover.MAX_REQUESTS_IN_FLIGHT; i++) {
            join(meet.focus, Conference.room("other" + i), "focus");
        }
        Peer next = failOver();
        List<BareJid> first = requestedRooms(next);
        assertEquals(FocusFailover.MAX_REQUESTS_IN_FLIGHT, first.size());
        join(next, first.get(0), "focus");
        pass(1);
        List<BareJid> rest = requestedRooms(next);
        assertEquals(1, rest.size());
        assertFalse(first.contains(rest.get(0)));
    }

    @Test
    void theOldMediaSessionEndsJustBeforeTheNewOffer() throws Exception {
        assertEquals(List.of("session-initiate a"), offer(meet.focus, bob, "a"));
        assertEquals(List.of("session-initiate b"), offer(meet.focus, bob, "b"));
        assertEquals(List.of("session-initiate direct"), offer(alice, bob, "direct"));
        Peer next = failOver();
        join(next, ROOM, "focus");
        assertEquals(List.of("session-terminate b", "session-initiate c"), offer(next, bob, "c"));
        assertEquals(List.of("session-initiate d"), offer(next, bob, "d"));
    }

    @Test
    void theServerConfirmsTheEndOfAMediaSessionWhoseFocusHasEnded() throws Exception {
        offer(meet.focus, bob, "a");
        received(meet.focus);
        bob.send(terminate("a"));
        meet.focus.send(meet.focus.expectIq(Iq.Type.SET, "a").result());
        bob.expectIq(Iq.Type.RESULT, "a");

        Peer next = failOver();
        bob.send(terminate("a")).expectIq(Iq.Type.RESULT, "a");
        bob.send(terminate("unknown")).expectError(Condition.RECIPIENT_UNAVAILABLE, FOCUS.toString());
        join(next, ROOM, "focus");
        received(bob);
        bob.send(terminate("a")).expectIq(Iq.Type.RESULT, "a");

        offer(next, bob, "b");
        received(next);
        bob.send(terminate("b"));
        next.expectIq(Iq.Type.SET, "b");
    }

    private static Iq terminate(String sid) {
        return Iq.of(
                Iq.Type.SET,
                null,
                FOCUS,
                sid,
                Element.of("jingle", JitsiProtocolConstants.JINGLE)
                        .attribute("action", "session-terminate")
                        .attribute("sid", sid)
                        .build());
    }

    @Test
    void theMediaSessionsOfFormerParticipantsAreDeleted() throws Exception {
        offer(meet.focus, bob, "a");
        bob.send(Presence.of(Presence.Type.UNAVAILABLE, null, ROOM.withResource(nick(bob))));
        until(meet.focus, ROOM + "/" + nick(bob));
        offer(meet.focus, alice, "b");
        assertEquals(
                List.of(ROOM + "/" + nick(alice)),
                meet.cluster.node(0).tables.rows("of-room.jingle").stream()
                        .map(Row::key)
                        .toList());
    }

    @Test
    void onlyAnApprovedSpeakerIsUnmutedInTheNewSession() throws Exception {
        Peer carol = meet.participant(2, "standup");
        join(carol, ROOM, nick(carol));
        Jid speaker = ROOM.withResource(nick(bob));
        moderate("enable", "true");
        moderate("jidToWhitelist", speaker.toString());
        Peer next = failOver();
        join(next, ROOM, "focus");
        assertEquals(true, Conference.json(next, "avmoderation").get("enabled"));
        received(next);

        offer(next, carol, "a");
        offer(next, bob, "b");
        Stanza unmute = next.expect();
        assertEquals(speaker, unmute.from());
        assertEquals(
                "false", unmute.child("mute", Conference.JITMEET + "/audio").text());
        assertEquals(List.of(), received(next));
    }

    @Test
    void theLobbyStaysClosedAndItsModeratorAdmits() throws Exception {
        Element membersOnly = Element.parse("<query xmlns='" + MUC + "#owner'><x xmlns='jabber:x:data' type='submit'>"
                + "<field var='muc#roomconfig_membersonly'><value>1</value></field></x></query>");
        alice.send(Iq.of(Iq.Type.SET, null, ROOM, "lobby", membersOnly));
        Conference.json(alice, "metadata");
        Peer carol = meet.participant(2, "standup");
        join(carol, JITSI.companionRoom(ROOM, "lobby"), nick(carol));
        received(carol);

        Peer next = failOver();
        assertEquals(List.of(ROOM), requestedRooms(next));
        join(next, ROOM, "focus");
        enter(
                        carol,
                        ROOM,
                        nick(carol),
                        Element.of("nick", JitsiProtocolConstants.NICK)
                                .text("Carol")
                                .build())
                .expectError(Condition.REGISTRATION_REQUIRED, ROOM + "/" + nick(carol));
        Element invitation = Element.parse("<x xmlns='" + MUC + "#user'><invite to='" + carol.jid + "'/></x>");
        alice.send(Message.of(Message.Type.NORMAL, null, ROOM, invitation));
        assertEquals(ROOM, carol.expect().from());
        join(carol, ROOM, nick(carol));
    }

    @Test
    void breakoutRoomsAndTheirEmptyMainRoomAreTakenOver() throws Exception {
        sendToService(
                alice,
                "breakout",
                Element.of("breakout_rooms", Namespaces.CLIENT)
                        .attribute("type", "features/breakout-rooms/add")
                        .build());
        pass(1);
        BareJid side = ((Map<?, ?>) Conference.json(alice, "breakout").get("rooms"))
                .values().stream()
                        .map(each -> BareJid.of((String) ((Map<?, ?>) each).get("jid")))
                        .filter(each -> !each.equals(ROOM))
                        .findFirst()
                        .orElseThrow();
        join(meet.focus, side, "focus");
        for (Peer each : List.of(alice, bob)) {
            each.send(Presence.of(Presence.Type.UNAVAILABLE, null, ROOM.withResource(nick(each))));
            join(each, side, nick(each));
        }

        Peer next = failOver();
        assertEquals(Set.of(ROOM, side), Set.copyOf(requestedRooms(next)));
        join(next, side, "focus");
        assertEquals(
                Presence.Type.AVAILABLE,
                Conference.present(bob, side + "/focus").type());
        enter(alice, ROOM, nick(alice));
        assertEquals("moderator", Conference.item(Conference.present(alice, ROOM + "/" + nick(alice)), "role"));
    }

    private Peer instance(String name) {
        return new FakeConnector(name, name).connection(meet.cluster.loop(), JITSI.focus());
    }

    private void addStandby() throws Exception {
        assertInstanceOf(BindResult.Standby.class, instance("second").bind(meet.cluster.node(1), "focus"));
        meet.cluster.settle();
    }

    /** Asks for the lease every second, as a connector does. */
    private Peer bindInstance(int node, String name) throws Exception {
        for (int second = 0; second < 10; second++) {
            pass(1);
            Peer focus = instance(name);
            if (focus.bind(meet.cluster.node(node), "focus") instanceof BindResult.Bound bound) {
                successors.add(focus);
                return focus.adopt(bound);
            }
        }
        throw new AssertionError("the instance " + name + " did not become active");
    }

    private void joinBrewery(Peer focus) throws Exception {
        join(focus, JITSI.brewery(), "focus");
        pass(2);
    }

    private Peer activateStandby() throws Exception {
        Peer next = bindInstance(1, "second");
        joinBrewery(next);
        return next;
    }

    private Peer failOver() throws Exception {
        addStandby();
        meet.focus.closeStream();
        return activateStandby();
    }

    private void join(Peer peer, BareJid room, String nick) throws Exception {
        until(enter(peer, room, nick), room + "/" + nick);
        meet.cluster.settle();
    }

    private void moderate(String attribute, String value) throws Exception {
        sendToService(
                alice,
                "avmoderation",
                Element.of("av_moderation", Namespaces.CLIENT)
                        .attribute("mediaType", "audio")
                        .attribute(attribute, value)
                        .build());
        Conference.json(bob, "avmoderation");
    }

    /** Offers a media session, and returns the Jingle actions that the participant receives, each with its session ID. */
    private List<String> offer(Peer sender, Peer participant, String sid) throws Exception {
        Element offer = Element.of("jingle", JitsiProtocolConstants.JINGLE)
                .attribute("action", "session-initiate")
                .attribute("sid", sid)
                .build();
        sender.send(Iq.of(Iq.Type.SET, null, ROOM.withResource(nick(participant)), sid, offer));
        List<String> actions = new ArrayList<>();
        while (!actions.contains("session-initiate " + sid)) {
            if (participant.expect() instanceof Iq request) {
                assertEquals(JITSI.isFocus(sender.jid), FOCUS.equals(request.from()));
                Element jingle = request.children().get(0);
                actions.add(jingle.attribute("action") + " " + jingle.attribute("sid"));
            }
        }
        meet.cluster.settle();
        return actions;
    }

    /** Returns the rooms of the server's conference requests, which must pass Jicofo's authentication. */
    private List<BareJid> requestedRooms(Peer focus) throws Exception {
        List<BareJid> rooms = new ArrayList<>();
        for (Stanza each : received(focus)) {
            Element conference = each.child("conference", JitsiProtocolConstants.FOCUS);
            if (conference != null) {
                assertEquals(Jid.of("focus.meet.test/meet.test"), each.from());
                assertNotNull(conference.attribute("machine-uid"));
                rooms.add(BareJid.of(conference.attribute("room")));
            }
        }
        return rooms;
    }

    private List<Stanza> received(Peer peer) throws Exception {
        meet.cluster.settle();
        List<Stanza> all = new ArrayList<>();
        for (Stanza next = peer.next(); next != null; next = peer.next()) {
            all.add(next);
        }
        return all;
    }

    private void pass(long seconds) throws Exception {
        meet.cluster.settle();
        for (int step = 0; step < 2 * seconds; step++) {
            successors.forEach(Peer::space);
            meet.cluster.timers.advance(Duration.ofMillis(500));
            meet.cluster.settle();
        }
    }
}
