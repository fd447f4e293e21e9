package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.item;
import static org.trestle.feature.jitsi.Conference.json;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.present;
import static org.trestle.feature.jitsi.Conference.sendToService;
import static org.trestle.feature.jitsi.Conference.until;
import static org.trestle.feature.jitsi.Conference.user;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;

/** Tests breakout rooms. Alice is a moderator; bob and carol are not. Each uses a different node. */
final class JitsiBreakoutTest {
    private static final BareJid ROOM = Conference.room("standup");
    private static final String SERVICE = "breakout";
    private static final String ADDRESS = SERVICE + "." + Conference.DOMAIN;

    private Conference meet;
    private Peer alice;
    private Peer bob;
    private Peer carol;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(3);
        alice = meet.participant(0, "standup");
        bob = meet.participant(1, "standup");
        carol = meet.participant(2, "standup");
        meet.meet("standup", alice, bob, carol);
        meet.makeModerator(alice, ROOM);
        bob.drained();
        carol.drained();
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private static Element action(String type, String... attributes) {
        Element.Builder action =
                Element.of("breakout_rooms", Namespaces.CLIENT).attribute("type", "features/breakout-rooms/" + type);
        for (int i = 0; i < attributes.length; i += 2) {
            action.attribute(attributes[i], attributes[i + 1]);
        }
        return action.build();
    }

    /** Returns the rooms in the next update that the peer receives. */
    private Map<?, ?> rooms(Peer who) throws Exception {
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        Map<String, Object> update = json(who, SERVICE);
        assertEquals("features/breakout-rooms/update", update.get("event"));
        return (Map<?, ?>) update.get("rooms");
    }

    private static Map<?, ?> other(Map<?, ?> rooms) {
        return rooms.values().stream()
                .map(each -> (Map<?, ?>) each)
                .filter(each -> each.get("isMainRoom") == null)
                .findFirst()
                .orElseThrow();
    }

    /** Adds a breakout room and lets the focus create it. */
    private BareJid opened(String name) throws Exception {
        sendToService(alice, SERVICE, action("add", "subject", name));
        Map<?, ?> room = other(rooms(alice));
        assertEquals(name, room.get("name"));
        BareJid jid = BareJid.of(String.valueOf(room.get("jid")));
        assertEquals(jid.local(), room.get("id"));
        enter(meet.focus, jid, "focus");
        until(meet.focus, jid + "/focus");
        meet.cluster.settle();
        for (Peer each : List.of(meet.focus, alice, bob, carol)) {
            each.drained();
        }
        return jid;
    }

    private static void leaves(Peer who, BareJid room) throws Exception {
        who.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(room + "/" + nick(who))));
        until(who, room + "/" + nick(who));
    }

    @Test
    void participantListsFollowMovesAndANodeFailure() throws Exception {
        BareJid room = opened("Group 1");
        sendToService(
                alice,
                SERVICE,
                action("move-to-room", "participantJid", bob.jid.toString(), "roomJid", room.toString()));
        Map<String, Object> asked = json(bob, SERVICE);
        assertEquals("features/breakout-rooms/move-to-room", asked.get("event"));
        assertEquals(room.toString(), asked.get("roomJid"));
        leaves(bob, ROOM);
        enter(bob, room, nick(bob));
        assertEquals("participant", item(present(bob, room + "/" + nick(bob)), "role"));
        Map<?, ?> participants = (Map<?, ?>) other(rooms(carol)).get("participants");
        assertEquals(bob.jid.toString(), ((Map<?, ?>) participants.get(room + "/" + nick(bob))).get("jid"));

        meet.cluster.kill(meet.cluster.node(2));
        meet.cluster.declareLost(meet.cluster.node(2));
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(2));
        leaves(alice, ROOM);
        enter(alice, room, nick(alice));
        assertEquals("moderator", item(present(alice, room + "/" + nick(alice)), "role"), "as in the meeting");
        meet.cluster.settle(); // The update about the lost participant may still be on its way.
        bob.drained();
        Map<?, ?> now = rooms(bob);
        assertEquals(Map.of(), ((Map<?, ?>) now.get("standup")).get("participants"));
        assertEquals(2, ((Map<?, ?>) other(now).get("participants")).size());

        sendToService(alice, SERVICE, action("remove", "breakoutRoomJid", room.toString()));
        for (Peer each : List.of(alice, bob)) {
            Element destroy = user(present(each, room + "/" + nick(each))).child("destroy", Conference.MUC + "#user");
            assertNotNull(destroy);
            assertEquals(ROOM.toString(), destroy.attribute("jid"), "participants return to the main room");
            enter(each, ROOM, nick(each));
            until(each, ROOM + "/" + nick(each));
        }
    }

    @Test
    void breakoutRoomNamesItsMainRoomAndCanBeRenamed() throws Exception {
        BareJid room = opened("Group 1");
        meet.focus.send(Iq.of(
                Iq.Type.GET,
                null,
                room,
                "form",
                Element.of("query", Conference.MUC + "#owner").build()));
        String form = meet.focus.expectIq(Iq.Type.RESULT, "form").content().xml();
        assertTrue(form.matches("(?s).*var='muc#roominfo_isbreakout'[^/]*<value>true</value>.*"), form);
        assertTrue(form.contains("<value>" + ROOM + "</value>"), form);
        sendToService(alice, SERVICE, action("rename", "breakoutRoomJid", room.toString(), "subject", "Tea"));
        assertEquals("Tea", other(rooms(alice)).get("name"));
    }

    @Test
    void breakoutRoomNameIsItsSubject() throws Exception {
        BareJid room = opened("Group 1");
        leaves(bob, ROOM);
        enter(bob, room, nick(bob));
        assertEquals("Group 1", subject(bob));
        sendToService(alice, SERVICE, action("rename", "breakoutRoomJid", room.toString(), "subject", "Tea"));
        assertEquals("Tea", subject(bob));
    }

    private static String subject(Peer who) throws Exception {
        while (true) {
            Element subject = who.expect().child("subject", Namespaces.CLIENT);
            if (subject != null) {
                return subject.text();
            }
        }
    }

    /** All participants are in a breakout room when the focus restarts. */
    @Test
    void theMeetingPersistsWhileItsBreakoutRoomsAreOccupied() throws Exception {
        BareJid room = opened("Group 1");
        for (Peer each : List.of(alice, bob, carol)) {
            leaves(each, ROOM);
            enter(each, room, nick(each));
            until(each, room + "/" + nick(each));
        }
        meet.focus.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(ROOM + "/focus")));
        until(meet.focus, ROOM + "/focus");
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(35));
        meet.cluster.settle();
        bob.drained();
        bob.message(org.trestle.protocol.stanza.Message.Type.GROUPCHAT, room.toString(), "still here");
        bob.expectMessage("still here");
        for (Peer each : List.of(alice, bob, carol)) {
            leaves(each, room);
        }
        focusLeaves(room);
        meet.cluster.timers.advance(Duration.ofSeconds(35));
        meet.cluster.settle();
        assertTrue(
                meet.cluster.node(0).tables.rows("rooms", ROOM.toString()).isEmpty(),
                "the meeting ends with its breakout rooms");
    }

    @Test
    void breakoutRoomsEndWithTheMeeting() throws Exception {
        BareJid room = opened("Group 1");
        leaves(bob, ROOM);
        enter(bob, room, nick(bob));
        until(bob, room + "/" + nick(bob));
        sendToService(
                alice,
                "endconference",
                Element.of("end_conference", Namespaces.CLIENT).build());
        present(alice, ROOM + "/" + nick(alice));
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        assertEquals(
                Presence.Type.UNAVAILABLE, present(bob, room + "/" + nick(bob)).type());
    }

    @Test
    void refusesInvalidAndForbiddenRequests() throws Exception {
        BareJid room = opened("Group 1");
        sendToService(bob, SERVICE, action("add")).expectError(Condition.FORBIDDEN, ADDRESS);
        sendToService(alice, SERVICE, action("burn")).expectError(Condition.BAD_REQUEST, ADDRESS);
        sendToService(alice, SERVICE, action("remove", "breakoutRoomJid", ROOM.toString()))
                .expectError(Condition.ITEM_NOT_FOUND, ADDRESS);
        sendToService(alice, SERVICE, action("move-to-room", "participantJid", "x@y/z", "roomJid", room.toString()))
                .expectError(Condition.ITEM_NOT_FOUND, ADDRESS);
        sendToService(alice, SERVICE, action("add", "subject", "x".repeat(300)))
                .expectError(Condition.NOT_ACCEPTABLE, ADDRESS);
        leaves(carol, ROOM);
        enter(carol, room, nick(alice)).expectError(Condition.CONFLICT, room + "/" + nick(alice));
        BareJid none = BareJid.of(room.toString().replaceFirst("^........", "00000000"));
        meet.cluster.settle();
        meet.focus.drained();
        enter(meet.focus, none, "focus").expectError(Condition.NOT_ALLOWED, none + "/focus");
    }

    @Test
    void theListHasTheSubjectOfTheMeeting() throws Exception {
        opened("Group 1");
        alice.send(Message.of(
                Message.Type.GROUPCHAT,
                null,
                ROOM,
                Element.of("subject", Namespaces.CLIENT).text("Plans").build()));
        carol.expect();
        assertEquals("Plans", ((Map<?, ?>) rooms(carol).get("standup")).get("name"));
    }

    @Test
    void listIsResentOnlyForRelevantPresenceChanges() throws Exception {
        opened("Group 1");
        String bobJid = ROOM + "/" + nick(bob);
        Presence named = Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(bobJid),
                Element.of("nick", JitsiProtocolConstants.NICK).text("Robert").build());
        bob.send(named);
        until(carol, bobJid);
        Map<?, ?> participants = (Map<?, ?>) ((Map<?, ?>) rooms(carol).get("standup")).get("participants");
        assertEquals("Robert", ((Map<?, ?>) participants.get(bobJid)).get("displayName"));
        bob.send(named);
        until(carol, bobJid);
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        carol.expectNothing();
    }

    private void focusLeaves(BareJid room) throws Exception {
        meet.focus.send(
                new Presence(Presence.Type.UNAVAILABLE, room.withResource("focus"), null, "bye", null, Payload.EMPTY));
        assertEquals("bye", present(meet.focus, room + "/focus").id());
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        meet.cluster.settle();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theFocusLeavesItsRoomsInAnyOrder(boolean mainRoomFirst) throws Exception {
        BareJid room = opened("Group 1");
        for (Peer each : List.of(alice, bob, carol)) {
            leaves(each, ROOM);
        }

        focusLeaves(mainRoomFirst ? ROOM : room);
        focusLeaves(mainRoomFirst ? room : ROOM);

        assertEquals(List.of(), meet.cluster.node(0).tables.rows("rooms"));
    }

    /** A moderator can destroy a room at any time, so Smack must accept that as the answer to its departure. */
    @Test
    void theServicesDoNotPromiseToAnswerADepartureWithItsId() throws Exception {
        for (String service : List.of(ADDRESS, ROOM.domain())) {
            Stanza info = RoomFixture.last(RoomFixture.ask(meet.focus, Iq.Type.GET, service, RoomFixture.INFO));
            RoomFixture.assertHas(Conference.MUC, info);
            RoomFixture.assertLacks("stable_id", info);
        }
    }
}
