package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.jitsi.Conference.MUC;
import static org.trestle.feature.jitsi.Conference.codes;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.item;
import static org.trestle.feature.jitsi.Conference.json;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.present;
import static org.trestle.feature.jitsi.Conference.until;
import static org.trestle.feature.jitsi.Conference.user;

import io.micrometer.core.instrument.Gauge;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;

/** Tests the lobby. Alice is the moderator; bob and carol arrive later. Each uses a different node. */
final class JitsiLobbyTest {
    private static final BareJid ROOM = Conference.room("standup");
    private static final BareJid LOBBY = BareJid.of("standup@lobby." + Conference.DOMAIN);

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
        meet.meet("standup", alice);
        meet.makeModerator(alice, ROOM);
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private static Element named(String name) {
        return Element.of("nick", "http://jabber.org/protocol/nick").text(name).build();
    }

    private static Element field(String name, String value) {
        return Element.of("field", "jabber:x:data")
                .attribute("var", "muc#roomconfig_" + name)
                .child("value", value)
                .build();
    }

    /** Submits a configuration form as clients do, and returns the XML that alice receives up to the reply. */
    private String sets(Element... fields) throws Exception {
        Element.Builder form = Element.of("x", "jabber:x:data").attribute("type", "submit");
        List.of(fields).forEach(form::child);
        Element query = Element.of("query", MUC + "#owner").child(form.build()).build();
        return asks(Iq.Type.SET, ROOM, query);
    }

    private String asks(Iq.Type type, Jid to, Element query) throws Exception {
        alice.send(Iq.of(type, null, to, "asked", query));
        StringBuilder all = new StringBuilder();
        for (Stanza next = alice.expect(); ; next = alice.expect()) {
            all.append(next.content().xml());
            if (next instanceof Iq answer) {
                assertEquals(Iq.Type.RESULT, answer.type(), answer::toString);
                return all.toString();
            }
        }
    }

    private Element refused(Peer who, Element... more) throws Exception {
        enter(who, ROOM, nick(who), more);
        Element error = who.expect().child("error", Namespaces.CLIENT);
        assertNotNull(error);
        return error;
    }

    /** Puts alice and the waiting users into the lobby. */
    private void wait(Peer... people) throws Exception {
        enter(alice, LOBBY, nick(alice));
        until(alice, LOBBY + "/" + nick(alice));
        for (Peer each : people) {
            enter(each, LOBBY, nick(each), named("N " + nick(each)));
            List<Stanza> before = until(each, LOBBY + "/" + nick(each));
            assertTrue(before.isEmpty(), before::toString);

            present(alice, LOBBY + "/" + nick(each));
        }
        meet.cluster.settle();
        for (Peer each : people) {
            each.drained();
        }
    }

    private void invites(Peer... people) {
        Element.Builder x = Element.of("x", MUC + "#user");
        for (Peer each : people) {
            x.child(Element.of("invite", MUC + "#user")
                    .attribute("to", each.jid.toString())
                    .build());
        }
        alice.send(Message.of(Message.Type.NORMAL, null, ROOM, x.build()));
    }

    /** Adds a breakout room and lets the focus create it. */
    private BareJid breakoutRoom() throws Exception {
        Conference.sendToService(
                alice,
                "breakout",
                Element.of("breakout_rooms", Namespaces.CLIENT)
                        .attribute("type", "features/breakout-rooms/add")
                        .attribute("subject", "Two")
                        .build());
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        BareJid room = ((Map<?, ?>) json(alice, "breakout").get("rooms"))
                .values().stream()
                        .map(each -> BareJid.of(String.valueOf(((Map<?, ?>) each).get("jid"))))
                        .filter(each -> !each.equals(ROOM))
                        .findFirst()
                        .orElseThrow();
        enter(meet.focus, room, "focus");
        until(meet.focus, room + "/focus");
        return room;
    }

    /** Returns the next notification that the meeting receives from alice. */
    private Map<String, Object> notice(Peer who) throws Exception {
        for (Stanza next = who.expect(); ; next = who.expect()) {
            if (next.from() != null
                    && next instanceof Message
                    && next.from().equals(Jid.of(ROOM + "/" + nick(alice)))) {
                return json(next);
            }
        }
    }

    @Test
    void meetingAdvertisesItsLobbyAndRedirectsUsers() throws Exception {
        String received = sets(field("membersonly", "true"));
        assertTrue(received.contains("<status code='104'/>"), received);
        assertTrue(received.contains("\"event\":\"LOBBY-ENABLED\",\"value\":true"), received);
        assertTrue(received.contains("\"lobbyEnabled\":true"), received);
        Map<?, ?> metadata = (Map<?, ?>) json(meet.focus, "metadata").get("metadata");
        assertEquals(Map.of("lobbyEnabled", true), metadata);
        String info = asks(
                Iq.Type.GET,
                ROOM,
                Element.of("query", "http://jabber.org/protocol/disco#info").build());
        assertTrue(info.contains("<field var='muc#roominfo_lobbyroom'><value>" + LOBBY + "</value>"), info);

        Element nameless = refused(bob);
        assertNotNull(nameless.child("displayname-required", JitsiProtocolConstants.NAMESPACE), nameless::toString);
        Element error = refused(bob, named("Bob"));
        assertNotNull(error.child(Condition.REGISTRATION_REQUIRED.elementName(), Namespaces.STANZA_ERRORS));
        Element lobby = error.child("lobbyroom", JitsiProtocolConstants.NAMESPACE);
        assertNotNull(lobby, error::toString);
        assertEquals(LOBBY.toString(), lobby.text());
    }

    @Test
    void admissionWorksAcrossNodes() throws Exception {
        sets(field("membersonly", "true"));
        wait(bob, carol);
        bob.send(Message.of(
                Message.Type.GROUPCHAT,
                null,
                LOBBY,
                Element.of("body", Namespaces.CLIENT).text("let me in").build()));
        alice.expectMessage("let me in");
        bob.expectMessage("let me in");
        carol.expectNothing(); // Waiting users do not see each other.
        invites(bob, carol);
        assertEquals("LOBBY-ENABLED", notice(meet.focus).get("event"));
        assertEquals("LOBBY-ACCESS-GRANTED", notice(meet.focus).get("event"));
        Map<String, Object> second = notice(meet.focus);
        assertEquals("N " + nick(carol), second.get("name"));
        assertEquals(LOBBY + "/" + nick(carol), second.get("value"));
        for (Peer each : List.of(bob, carol)) {
            Stanza invitation = each.expect();
            assertEquals(ROOM, invitation.from());
            assertNotNull(user(invitation).child("invite", MUC + "#user"));
            enter(each, ROOM, nick(each), named("N"));
            until(each, ROOM + "/" + nick(each));
        }
    }

    /** The moderator's client discovers the lobby from the breakout room, and invites users to the main room. */
    @Test
    void aModeratorAdmitsUsersFromABreakoutRoom() throws Exception {
        sets(field("membersonly", "true"));
        BareJid room = breakoutRoom();
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(ROOM + "/" + nick(alice))));
        until(alice, ROOM + "/" + nick(alice));
        enter(alice, room, nick(alice));
        until(alice, room + "/" + nick(alice));
        String info = asks(
                Iq.Type.GET,
                room,
                Element.of("query", "http://jabber.org/protocol/disco#info").build());
        assertTrue(info.contains("<feature var='muc_membersonly'/>"), info);
        assertTrue(info.contains("<field var='muc#roominfo_lobbyroom'><value>" + LOBBY + "</value>"), info);
        wait(bob);
        invites(bob);
        assertNotNull(user(bob.expect()).child("invite", MUC + "#user"));
        enter(bob, ROOM, nick(bob), named("Bob"));
        until(bob, ROOM + "/" + nick(bob));
    }

    /** A moderator's client shows every occupant of the lobby as knocking, unless it knows it from its own room. */
    @Test
    void moderatorsGetOnlyThePresenceOfWaitingUsers() throws Exception {
        until(enter(bob, ROOM, nick(bob)), ROOM + "/" + nick(bob));
        meet.makeModerator(bob, ROOM);
        sets(field("membersonly", "true"));
        wait(carol);
        bob.drained();

        List<Stanza> before = until(enter(bob, LOBBY, nick(bob)), LOBBY + "/" + nick(bob));
        enter(bob, LOBBY, nick(bob), named("Bob"));
        until(bob, LOBBY + "/" + nick(bob));

        assertEquals(
                List.of(Jid.of(LOBBY + "/" + nick(carol))),
                before.stream().map(Stanza::from).toList());
        alice.expectNothing();
        carol.expectNothing();
        bob.message(Message.Type.GROUPCHAT, LOBBY.toString(), "I will answer");
        alice.expectMessage("I will answer");
    }

    @Test
    void aWaitingUserWhoBecomesAModeratorStopsKnockingWhenItLeavesTheLobby() throws Exception {
        sets(field("membersonly", "true"));
        wait(bob);
        Element owner = Element.of("item", MUC + "#admin")
                .attribute("jid", bob.jid.bare().toString())
                .attribute("affiliation", "owner")
                .build();
        asks(Iq.Type.SET, ROOM, Element.of("query", MUC + "#admin").child(owner).build());

        bob.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(LOBBY + "/" + nick(bob))));

        assertEquals(
                Presence.Type.UNAVAILABLE,
                present(alice, LOBBY + "/" + nick(bob)).type());
    }

    @Test
    void rejectionIsSentToTheUserAndTheMeeting() throws Exception {
        sets(field("membersonly", "true"));
        wait(bob);
        Element kick = Element.of("item", MUC + "#admin")
                .attribute("nick", nick(bob))
                .attribute("role", "none")
                .build();
        asks(Iq.Type.SET, LOBBY, Element.of("query", MUC + "#admin").child(kick).build());
        Presence gone = present(bob, LOBBY + "/" + nick(bob));
        assertEquals(Presence.Type.UNAVAILABLE, gone.type());
        assertTrue(codes(gone).contains("307"), gone::toString);
        assertEquals("LOBBY-ENABLED", notice(meet.focus).get("event"));
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        assertEquals("LOBBY-ACCESS-DENIED", notice(meet.focus).get("event"));
        refused(bob, named("Bob"));
    }

    /**
     * A node fails while two users wait. The user on the other node keeps waiting, and joins when the lobby is
     * disabled.
     */
    @Test
    void disablingTheLobbyAdmitsWaitingUsersAfterANodeFailure() throws Exception {
        sets(field("membersonly", "true"));
        wait(bob, carol);
        meet.cluster.kill(meet.cluster.node(2));
        meet.cluster.declareLost(meet.cluster.node(2));
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(2));
        assertEquals(
                Presence.Type.UNAVAILABLE,
                present(alice, LOBBY + "/" + nick(carol)).type());
        String received = sets(field("membersonly", "false"));
        assertTrue(received.contains("\"lobbyEnabled\":false"), received);
        Presence closed = present(bob, LOBBY + "/" + nick(bob));
        Element destroy = user(closed).child("destroy", MUC + "#user");
        assertNotNull(destroy, closed::toString);
        assertEquals(ROOM.toString(), destroy.attribute("jid"));
        enter(bob, ROOM, nick(bob));
        until(bob, ROOM + "/" + nick(bob));
        enter(bob, LOBBY, nick(bob));
        assertEquals(
                Condition.NOT_ALLOWED.elementName(),
                error(bob).children().get(0).name());
    }

    private static Element error(Peer who) throws Exception {
        for (Stanza next = who.expect(); ; next = who.expect()) {
            Element error = next.child("error", Namespaces.CLIENT);
            if (error != null) {
                return error;
            }
        }
    }

    /** A user with the password skips the lobby, and an admitted user needs no password. */
    @Test
    void passwordBypassesTheLobby() throws Exception {
        sets(field("membersonly", "true"), field("roomsecret", "tea"));
        Element x = Element.of("x", MUC).child("password", "tea").build();
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(ROOM + "/" + nick(bob)), x));
        until(bob, ROOM + "/" + nick(bob));
        Element error = refused(carol, named("Carol"));
        assertNotNull(error.child("lobbyroom", JitsiProtocolConstants.NAMESPACE), error::toString);
        wait(carol);
        invites(carol);
        assertFalse(carol.expect().isError());
        enter(carol, ROOM, nick(carol), named("Carol"));
        until(carol, ROOM + "/" + nick(carol));
    }

    @Test
    void theLobbyEndsWithTheMeeting() throws Exception {
        sets(field("membersonly", "true"));
        wait(bob);
        Element end = Element.of("destroy", MUC + "#owner").build();
        asks(Iq.Type.SET, ROOM, Element.of("query", MUC + "#owner").child(end).build());
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        Element destroy = user(present(bob, LOBBY + "/" + nick(bob))).child("destroy", MUC + "#user");
        assertNotNull(destroy);
        assertEquals(null, destroy.attribute("jid"));
    }

    @Test
    void aFailedDestructionOfTheLobbyRaisesAnAlarmAndIsRetried() throws Exception {
        sets(field("membersonly", "true"));
        wait(bob);
        Element end = Element.of("destroy", MUC + "#owner").build();
        asks(Iq.Type.SET, ROOM, Element.of("query", MUC + "#owner").child(end).build());
        meet.cluster.settle();
        Gauge failing = meet.cluster
                .node(0)
                .registry
                .get(BackgroundTaskHealth.FAILING_METER)
                .tag(BackgroundTaskHealth.TAG, "room-destruction")
                .gauge();

        meet.cluster.nodes.forEach(node -> meet.cluster.log().cut(node.id, true));
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        meet.cluster.settle();
        assertEquals(1, failing.value());

        meet.cluster.nodes.forEach(node -> meet.cluster.log().cut(node.id, false));
        meet.cluster.timers.advance(Duration.ofSeconds(3));
        meet.cluster.settle();
        assertNotNull(user(present(bob, LOBBY + "/" + nick(bob))).child("destroy", MUC + "#user"));
        assertEquals(0, failing.value());
    }

    /** Meetings with the same name in different tenants have separate lobbies. */
    @ParameterizedTest
    @ValueSource(strings = {"acme", "b%c3%bcro"})
    void aTenantsMeetingHasALobbyOfItsOwn(String tenant) throws Exception {
        BareJid theirs = BareJid.of("standup@conference." + tenant + "." + Conference.DOMAIN);
        BareJid lobby = BareJid.of("[" + tenant + "]standup@lobby." + Conference.DOMAIN);
        enter(meet.focus, theirs, "focus");
        until(meet.focus, theirs + "/focus");
        Element form = Element.of("x", "jabber:x:data")
                .attribute("type", "submit")
                .child(field("membersonly", "1"))
                .build();
        meet.focus.send(Iq.of(
                Iq.Type.SET,
                null,
                theirs,
                "form",
                Element.of("query", MUC + "#owner").child(form).build()));
        meet.cluster.settle();
        enter(bob, theirs, nick(bob), named("Bob"));
        Element received = error(bob).child("lobbyroom", JitsiProtocolConstants.NAMESPACE);
        assertNotNull(received);
        assertEquals(lobby.toString(), received.text());
        enter(bob, lobby, nick(bob), named("Bob"));
        assertEquals(
                "participant",
                item(present(bob, lobby + "/" + nick(bob)), "role"),
                "bob is not a moderator of the lobby");
        enter(carol, LOBBY, nick(carol), named("Carol"));
        assertEquals(
                Condition.NOT_ALLOWED.elementName(),
                error(carol).children().get(0).name(),
                "the other meeting has none");
    }

    @Test
    void lobbyHistoryHidesOtherWaitingUsers() throws Exception {
        sets(field("membersonly", "true"));
        wait(bob);
        RoomFixture.reads(bob.message(Message.Type.GROUPCHAT, LOBBY.toString(), "it is me"), "it is me");
        RoomFixture.reads(alice.message(Message.Type.GROUPCHAT, LOBBY.toString(), "one moment"), "one moment");
        enter(carol, LOBBY, nick(carol));
        assertEquals(
                List.of("one moment"),
                RoomFixture.bodies(
                        RoomFixture.upTo(carol, each -> each.content().xml().contains("<subject"))));
        assertEquals(List.of("one moment"), RoomFixture.bodies(RoomFixture.archive(carol, LOBBY.toString(), "")));
        assertEquals(
                List.of("it is me", "one moment"),
                RoomFixture.bodies(RoomFixture.archive(alice, LOBBY.toString(), "")));
    }

    @Test
    void outsidersCannotReadOrDetectAMeeting() throws Exception {
        for (BareJid each : List.of(ROOM, Conference.room("none"))) {
            RoomFixture.assertRefused(
                    Condition.FORBIDDEN,
                    RoomFixture.archive(bob, each.toString(), "").get(0));
        }
    }

    /** Clients choose a random nickname for the lobby, which looks like the nickname of another anonymous user. */
    @Test
    void lobbyAllowsDifferentNicknames() throws Exception {
        sets(field("membersonly", "true"));
        enter(alice, LOBBY, "0000000a");
        until(alice, LOBBY + "/0000000a");
        enter(bob, LOBBY, "0000000b", named("Bob"));
        until(alice, LOBBY + "/0000000b");
        invites(bob);
        assertEquals(LOBBY + "/0000000b", notice(alice).get("value"));
    }

    @Test
    void aParticipantCannotInviteAnybodyPastTheLobby() throws Exception {
        sets(field("membersonly", "true"), field("allowinvites", "true"));
        until(enter(bob, LOBBY, nick(bob), named("N")), LOBBY + "/" + nick(bob));
        invites(bob);
        RoomFixture.reads(bob, "<invite");
        enter(bob, ROOM, nick(bob), named("N"));
        until(bob, ROOM + "/" + nick(bob));
        String invitation = "<x xmlns='" + MUC + "#user'><invite to='" + carol.jid + "'/></x>";
        RoomFixture.sends(bob, Message.Type.NORMAL, ROOM.toString(), invitation);
        RoomFixture.assertRefused(Condition.FORBIDDEN, RoomFixture.reads(bob, "<error"));
    }

    @Test
    void aBreakoutRoomDoesNotBypassTheLobby() throws Exception {
        sets(field("membersonly", "true"));
        BareJid room = breakoutRoom();
        enter(bob, room, nick(bob)).expectError(Condition.NOT_ALLOWED, room + "/" + nick(bob));
        until(enter(bob, LOBBY, nick(bob), named("N")), LOBBY + "/" + nick(bob));
        invites(bob);
        RoomFixture.reads(bob, "<invite");
        until(enter(bob, ROOM, nick(bob)), ROOM + "/" + nick(bob));
        enter(bob, room, nick(bob));
        until(bob, room + "/" + nick(bob));
    }
}
