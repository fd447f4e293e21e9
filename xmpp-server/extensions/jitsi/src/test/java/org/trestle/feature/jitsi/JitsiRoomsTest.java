package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.jitsi.Conference.codes;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.item;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.present;
import static org.trestle.feature.jitsi.Conference.room;
import static org.trestle.feature.jitsi.Conference.until;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.feature.muc.Rooms;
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

/** Tests how the rooms of Jitsi Meet differ from ordinary rooms. */
final class JitsiRoomsTest {
    private static final Jid ROOM = room("standup");
    private static final String INFO = "http://jabber.org/protocol/disco#info";

    private Conference meet;
    private Peer alice;
    private Peer bob;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(2);
        alice = meet.participant(0, "standup");
        bob = meet.participant(1, "standup");
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private static Element query(String namespace, Element... children) {
        Element.Builder query = Element.of("query", namespace);
        List.of(children).forEach(query::child);
        return query.build();
    }

    private static Element field(String name, String value) {
        return Element.of("field", "jabber:x:data")
                .attribute("var", name)
                .child("value", value)
                .build();
    }

    private static Element submit(Element... fields) {
        Element.Builder form = Element.of("x", "jabber:x:data").attribute("type", "submit");
        List.of(fields).forEach(form::child);
        return query(Conference.MUC + "#owner", form.build());
    }

    /** Sends a request and returns the reply, skipping presence and messages. */
    private static Iq ask(Peer who, Iq.Type type, Jid to, Element request) throws Exception {
        who.send(Iq.of(type, null, to, "asked", request));
        for (Stanza next = who.expect(); ; next = who.expect()) {
            if (next instanceof Iq answer) {
                return answer;
            }
        }
    }

    private static String error(Stanza stanza) {
        Element error = stanza.child("error", Namespaces.CLIENT);
        assertNotNull(error, stanza::toString);
        return error.attribute("type") + " " + error.children().get(0).name();
    }

    @Test
    void onlyTheFocusCreatesRoomsAndTheyAreUnlocked() throws Exception {
        enter(alice, ROOM, nick(alice));
        Stanza refused = alice.expectError(Condition.NOT_ALLOWED, ROOM + "/" + nick(alice));
        assertTrue(refused.content().xml().contains(">Room creation is restricted<"), refused::toString);
        enter(meet.focus, ROOM, "focus");
        Presence own = present(meet.focus, ROOM + "/focus");
        assertTrue(
                codes(own).containsAll(List.of("201", "110")), () -> codes(own).toString());
        enter(bob, ROOM, nick(bob));
        Presence focus = bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/focus"));
        assertEquals(meet.focus.jid.toString(), item(focus, "jid"), "clients know the focus by its address");
        assertEquals("moderator", item(focus, "role"));
    }

    @Test
    void messageWithoutAnIdGetsOneSharedId() throws Exception {
        meet.meet("standup", alice, bob);
        Message yes = new Message(Message.Type.GROUPCHAT, ROOM, null, null, null, Peer.body("yes"));
        String id = alice.send(yes).expectMessage("yes").id();
        assertNotNull(id);
        assertEquals(id, bob.expectMessage("yes").id());
        assertNotEquals(id, alice.send(yes).expectMessage("yes").id());
    }

    @Test
    void nicknamesAreRestricted() throws Exception {
        meet.meet("standup", alice);
        enter(bob, ROOM, "focus").expectError(Condition.CONFLICT, ROOM + "/focus");
        enter(bob, ROOM, "a:b").expectError(Condition.NOT_ALLOWED, ROOM + "/a:b");
        String carols = nick(meet.participant(1, "standup")); // She may be moving between two rooms.
        enter(bob, ROOM, carols).expectError(Condition.CONFLICT, ROOM + "/" + carols);
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(ROOM + "/other")));
        alice.expectError(Condition.NOT_ALLOWED, ROOM + "/other");
    }

    @Test
    void onlyOccupantsDiscoverARoomAndItsIdIsNotReused() throws Exception {
        meet.meet("standup", alice);
        assertEquals("auth forbidden", error(ask(bob, Iq.Type.GET, ROOM, query(INFO))));
        Iq items = ask(bob, Iq.Type.GET, Jid.of(ROOM.domain()), query("http://jabber.org/protocol/disco#items"));
        assertFalse(items.content().xml().contains("standup"), items::toString);
        assertEquals(
                Iq.Type.RESULT,
                ask(bob, Iq.Type.GET, Jid.of(ROOM.domain()), query(INFO)).type());
        String first = value(ask(alice, Iq.Type.GET, ROOM, query(INFO)), "muc#roominfo_meetingId");
        assertNotNull(value(ask(alice, Iq.Type.GET, ROOM, query(INFO)), "muc#roominfo_created_timestamp"));
        Iq form = ask(meet.focus, Iq.Type.GET, ROOM, query(Conference.MUC + "#owner"));
        assertEquals(first, value(form, "muc#roominfo_meetingId"), "the focus reads it in the form");
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(ROOM + "/" + nick(alice))));
        until(meet.focus, ROOM + "/" + nick(alice));
        meet.focus.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(ROOM + "/focus")));
        until(meet.focus, ROOM + "/focus");
        meet.meet("standup", bob);
        assertNotEquals(first, value(ask(bob, Iq.Type.GET, ROOM, query(INFO)), "muc#roominfo_meetingId"));
    }

    private static String value(Stanza answer, String name) {
        Element form = answer.content().elements().get(0).child("x", "jabber:x:data");
        assertNotNull(form, answer::toString);
        return form.children().stream()
                .filter(each -> name.equals(each.attribute("var")))
                .map(each -> each.children().get(0).text())
                .findFirst()
                .orElseThrow(() -> new AssertionError(name + " is not in " + form));
    }

    /** Clients send only the fields that they know, and expect the others to keep their values. */
    @Test
    void aPasswordIsSetWithOneFieldAndKeepsOthersOut() throws Exception {
        meet.meet("standup", alice);
        Element owner = Element.of("item", Conference.MUC + "#admin")
                .attribute("affiliation", "owner")
                .attribute("jid", String.valueOf(alice.jid.bare()))
                .build();
        assertEquals(
                Iq.Type.RESULT,
                ask(meet.focus, Iq.Type.SET, ROOM, query(Conference.MUC + "#admin", owner))
                        .type());
        assertEquals("moderator", item(alice.expect(), "role"));
        Element form = submit(
                field("muc#roomconfig_roomsecret", "tea"),
                field("muc#roomconfig_persistentroom", "1"),
                field("muc#roomconfig_moderatedroom", "1"));
        alice.send(Iq.of(Iq.Type.SET, null, ROOM, "lock", form));
        Message received = assertInstanceOf(Message.class, alice.expect());
        assertEquals(ROOM, received.from());
        assertEquals(List.of("104"), codes(received));
        alice.expectIq(Iq.Type.RESULT, "lock");
        String info = ask(alice, Iq.Type.GET, ROOM, query(INFO)).content().xml();
        assertTrue(info.contains("muc_passwordprotected") && info.contains("muc_temporary"), info);
        assertTrue(info.contains("muc_unmoderated"), info);
        enter(bob, ROOM, nick(bob)).expectError(Condition.NOT_AUTHORIZED, ROOM + "/" + nick(bob));
        Element x = Element.of("x", Conference.MUC).child("password", "tea").build();
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(ROOM + "/" + nick(bob)), x));
        until(bob, ROOM + "/" + nick(bob));
    }

    private static Element power(String name, String value, String power, String to) {
        return query(
                Conference.MUC + "#admin",
                Element.of("item", Conference.MUC + "#admin")
                        .attribute(name, value)
                        .attribute(power, to)
                        .child("reason", "enough")
                        .build());
    }

    @Test
    void moderatorKicksParticipantsButNotTheFocus() throws Exception {
        meet.meet("standup", alice, bob);
        for (Peer each : List.of(alice, bob)) {
            Element owner = power("jid", String.valueOf(each.jid.bare()), "affiliation", "owner");
            assertEquals(
                    Iq.Type.RESULT, ask(meet.focus, Iq.Type.SET, ROOM, owner).type());
        }
        String focus = String.valueOf(meet.focus.jid.bare());
        assertEquals(
                "cancel not-allowed", error(ask(alice, Iq.Type.SET, ROOM, power("nick", "focus", "role", "none"))));
        assertEquals(
                "cancel not-allowed",
                error(ask(alice, Iq.Type.SET, ROOM, power("jid", focus, "affiliation", "outcast"))));
        ask(alice, Iq.Type.SET, ROOM, submit(field("muc#roomconfig_roomowners", String.valueOf(alice.jid.bare()))));
        Element owners = query(
                Conference.MUC + "#admin",
                Element.of("item", Conference.MUC + "#admin")
                        .attribute("affiliation", "owner")
                        .build());
        String left = ask(alice, Iq.Type.GET, ROOM, owners).content().xml();
        assertTrue(left.contains(focus) && !left.contains(String.valueOf(bob.jid.bare())), left);
        meet.cluster.settle();
        bob.drained();
        assertEquals(
                Iq.Type.RESULT,
                ask(alice, Iq.Type.SET, ROOM, power("nick", nick(bob), "role", "none"))
                        .type());
        Presence gone = bob.expectPresence(Presence.Type.UNAVAILABLE, Jid.of(ROOM + "/" + nick(bob)));
        assertTrue(codes(gone).contains("307"), gone::toString);
        assertTrue(gone.content().xml().contains("<actor nick='" + nick(alice) + "'/>"), gone.content()::xml);
        enter(bob, ROOM, nick(bob));
        until(bob, ROOM + "/" + nick(alice));
        Presence back = present(bob, ROOM + "/" + nick(bob));
        assertEquals("participant", item(back, "role"), "bob has lost his ownership");
    }

    /** The focus does not appoint another moderator until then. */
    @Test
    void disconnectedParticipantIsRemovedAfterAMinute() throws Exception {
        meet.meet("standup", alice, bob);
        alice.enable(true, 0);
        alice.breakConnection();
        meet.cluster.timers.advance(Duration.ofSeconds(59));
        meet.cluster.settle();
        assertEquals(
                3, Rooms.occupants(meet.cluster.node(0).tables, room("standup")).size());
        meet.cluster.timers.advance(Duration.ofSeconds(2));
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        assertEquals(
                Presence.Type.UNAVAILABLE,
                present(bob, ROOM + "/" + nick(alice)).type());
    }

    /** The focus does not count towards the limit, and can join a full meeting. */
    @Test
    void onlyParticipantsCountTowardsTheLimit() throws Exception {
        meet.meet("standup", alice);
        ask(meet.focus, Iq.Type.SET, ROOM, submit(field("muc#roomconfig_maxusers", "2")));
        enter(bob, ROOM, nick(bob));
        until(bob, ROOM + "/" + nick(bob));
        Peer carol = meet.participant(0, "standup");
        enter(carol, ROOM, nick(carol)).expectError(Condition.SERVICE_UNAVAILABLE, ROOM + "/" + nick(carol));
        Peer recorder = meet.serviceAccount(1, "jibri");
        enter(recorder, ROOM, "recorder");
        until(recorder, ROOM + "/recorder");
    }

    /** Anonymous users never return with the same JID, so a long meeting would accumulate thousands of affiliations. */
    @Test
    void affiliationsOfAnonymousUsersEndWithTheirSession() throws Exception {
        meet.meet("standup", alice, bob);
        Element members = query(Conference.MUC + "#admin", member(alice), member(bob));
        assertEquals(Iq.Type.RESULT, ask(meet.focus, Iq.Type.SET, ROOM, members).type());
        alice.closeStream();
        meet.cluster.timers.advance(Duration.ofSeconds(2));
        until(meet.focus, ROOM + "/" + nick(alice));
        meet.cluster.timers.advance(Duration.ofSeconds(31));
        meet.cluster.settle();
        Element list = query(
                Conference.MUC + "#admin",
                Element.of("item", Conference.MUC + "#admin")
                        .attribute("affiliation", "member")
                        .build());
        String left = ask(meet.focus, Iq.Type.GET, ROOM, list).content().xml();
        assertFalse(left.contains(String.valueOf(alice.jid.bare())), left);
        assertTrue(left.contains(String.valueOf(bob.jid.bare())), left);
    }

    private static Element member(Peer who) {
        return Element.of("item", Conference.MUC + "#admin")
                .attribute("affiliation", "member")
                .attribute("jid", String.valueOf(who.jid.bare()))
                .build();
    }

    /** The bridge uses a new resource on each start, while its previous session still awaits resumption. */
    @Test
    void restartedBridgeTakesOverItsNickname() throws Exception {
        String brewery = "jvbbrewery@internal.auth." + Conference.DOMAIN;
        until(enter(meet.focus, Jid.of(brewery), "focus"), brewery + "/focus");
        Peer before = meet.serviceAccount(0, "jvb");
        before.enable(true, 0);
        until(enter(before, Jid.of(brewery), "one"), brewery + "/one");
        before.breakConnection();
        Peer now = Peer.bind(
                meet.cluster.node(1), meet.cluster.loop(), BareJid.of("jvb@auth." + Conference.DOMAIN), "other");
        until(enter(now, Jid.of(brewery), "one"), brewery + "/one");
        meet.cluster.settle();
        now.drained();
        meet.focus.send(Iq.of(Iq.Type.GET, null, Jid.of(brewery + "/one"), "well", query(INFO)));
        assertEquals("well", now.expect().id());
    }

    /** Two bridges have the same account, and an operator may have given both the same nickname. */
    @Test
    void liveBridgeStaysInTheBreweryWhenAnotherTakesItsNickname() throws Exception {
        Jid brewery = Jid.of("jvbbrewery@internal.auth." + Conference.DOMAIN);
        until(enter(meet.focus, brewery, "focus"), brewery + "/focus");
        Peer first = meet.serviceAccount(0, "jvb");
        until(enter(first, brewery, "one"), brewery + "/one");
        Peer second = Peer.bind(meet.cluster.node(1), meet.cluster.loop(), (BareJid) first.jid.bare(), "other");
        until(enter(second, brewery, "one"), brewery + "/one");

        assertEquals(
                Iq.Type.RESULT,
                ask(
                                first,
                                Iq.Type.GET,
                                Jid.of(brewery + "/one"),
                                Element.of("ping", "urn:xmpp:ping").build())
                        .type());
        second.closeStream();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        meet.cluster.settle();
        first.drained();
        meet.focus.send(Iq.of(Iq.Type.GET, null, Jid.of(brewery + "/one"), "well", query(INFO)));
        first.expectIq(Iq.Type.GET, "well");
    }

    @Test
    void serviceAccountDoesNotReplaceAnotherAccount() throws Exception {
        meet.meet("standup", alice);
        enter(meet.serviceAccount(1, "jibri"), ROOM, nick(alice))
                .expectError(Condition.CONFLICT, ROOM + "/" + nick(alice));
        String brewery = "jvbbrewery@internal.auth." + Conference.DOMAIN;
        until(enter(meet.serviceAccount(0, "jvb"), Jid.of(brewery), "one"), brewery + "/one");
        enter(meet.serviceAccount(0, "jigasi"), Jid.of(brewery), "one")
                .expectError(Condition.CONFLICT, brewery + "/one");
    }

    /** Each tenant has its own meeting domain, which needs no configuration. */
    @Test
    void tenantsHaveMeetingsOfTheirOwn() throws Exception {
        Jid theirs = Jid.of("standup@conference.acme." + Conference.DOMAIN);
        enter(alice, theirs, nick(alice)).expectError(Condition.NOT_ALLOWED, theirs + "/" + nick(alice));
        enter(meet.focus, theirs, "focus");
        until(meet.focus, theirs + "/focus");
        enter(alice, theirs, nick(alice));
        until(alice, theirs + "/" + nick(alice));
        Jid none = Jid.of("standup@conference.a.b." + Conference.DOMAIN);
        enter(bob, none, nick(bob)).expectError(Condition.NOT_ALLOWED, none + "/" + nick(bob));
        Peer eve = meet.cluster.node(0).client("eve", "desk");
        enter(eve, none, "eve").expectError(Condition.REMOTE_SERVER_NOT_FOUND, none + "/eve");
    }

    /** The focus sees all bridges. The bridges do not see each other, and no other user may join. */
    @Test
    void bridgesReportToTheFocusOnly() throws Exception {
        Jid brewery = Jid.of("jvbbrewery@internal.auth." + Conference.DOMAIN);
        Peer one = meet.serviceAccount(0, "jvb");
        Peer other = Peer.bind(meet.cluster.node(1), meet.cluster.loop(), (BareJid) one.jid.bare(), "two");
        enter(one, brewery, "jvb-1.example");
        until(one, brewery + "/jvb-1.example");
        enter(meet.focus, brewery, "focus");
        assertEquals(1, until(meet.focus, brewery + "/focus").size(), "the bridge that joined earlier");
        enter(other, brewery, "jvb-2.example");
        assertEquals(1, until(other, brewery + "/jvb-2.example").size(), "the focus, and no other bridge");
        until(meet.focus, brewery + "/jvb-2.example");
        enter(alice, brewery, "spy").expectError(Condition.NOT_ALLOWED, brewery + "/spy");
        enter(meet.cluster.node(0).client("eve", "desk"), brewery, "spy")
                .expectError(Condition.FORBIDDEN, brewery + "/spy");
    }

    @Test
    void historyKeepsDisplayNamesOfDepartedSenders() throws Exception {
        String namespace = "http://jitsi.org/protocol/display-name";
        meet.meet("standup");
        enter(
                alice,
                ROOM,
                nick(alice),
                Element.of("nick", JitsiProtocolConstants.NICK).text("Alice").build());
        until(alice, ROOM + "/" + nick(alice));
        Element body = Element.of("body", Namespaces.CLIENT).text("bye").build();
        Element claimed = Element.of("display-name", namespace).text("Carol").build();
        alice.send(Message.of(Message.Type.GROUPCHAT, null, ROOM, body, claimed));
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(ROOM + "/" + nick(alice))));
        until(alice, ROOM + "/" + nick(alice));
        enter(bob, ROOM, nick(bob));
        until(bob, ROOM + "/" + nick(bob));
        Element name = bob.expect().child("display-name", namespace);
        assertNotNull(name);
        assertEquals("Alice", name.text());
    }
}
