package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.jitsi.Conference.DOMAIN;
import static org.trestle.feature.jitsi.Conference.JITMEET;
import static org.trestle.feature.jitsi.Conference.MUC;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.item;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.present;
import static org.trestle.feature.muc.RoomFixture.admin;
import static org.trestle.feature.muc.RoomFixture.ask;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.assertLacks;
import static org.trestle.feature.muc.RoomFixture.assertRefused;
import static org.trestle.feature.muc.RoomFixture.last;
import static org.trestle.feature.muc.RoomFixture.reads;
import static org.trestle.feature.muc.RoomFixture.sends;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jose4j.jwt.JwtClaims;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.Change;
import org.trestle.feature.jitsi.token.Tokens;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.stream.ConferenceUrlParameters;

/** Verifies that a meeting grants and reveals no more than Jitsi's modules for Prosody. Alice is a moderator; bob is not. */
@Tag("slow")
@Tag("selection")
final class JitsiDefaultModulesTest {
    private static final BareJid ROOM = Conference.room("standup");
    private static final BareJid LOBBY = BareJid.of("standup@lobby." + DOMAIN);
    private static final String FOCUS = ROOM + "/focus";
    private static final String RECORD =
            "<jibri xmlns='http://jitsi.org/protocol/jibri' action='start' recording_mode='file'/>";
    private static final String OWNERS = admin("<item affiliation='owner'/>");

    private Conference meet;
    private Peer alice;
    private Peer bob;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(2);
        alice = meet.participant(0, "standup");
        bob = meet.participant(1, "standup");
        meet.meet("standup", alice, bob);
        meet.makeModerator(alice, ROOM);
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    /** Logs in a moderator whose token has only this feature. */
    private Peer withToken(String feature) throws Exception {
        JwtClaims claims = Tokens.claims("standup", 300);
        claims.setClaim(
                "context",
                Map.of(
                        "user",
                        Map.of("id", "u\r\n1", "moderator", true),
                        "group",
                        "sales",
                        "features",
                        Map.of(feature, true)));
        return Peer.bind(
                meet.cluster.node(1),
                meet.cluster.loop(),
                BareJid.of(UUID.randomUUID() + "@" + DOMAIN),
                null,
                new ConferenceUrlParameters("standup", "", Tokens.of(claims, "s"), ""));
    }

    private Stanza join(Peer who, BareJid room) throws Exception {
        return join(who, room, nick(who));
    }

    private Stanza join(Peer who, BareJid room, String nick) throws Exception {
        meet.cluster.settle();
        who.drained();
        return present(
                enter(
                        who,
                        room,
                        nick,
                        Element.of("nick", JitsiProtocolConstants.NICK)
                                .text("N")
                                .build()),
                room + "/" + nick);
    }

    private static void leave(Peer who, BareJid room, String nick) throws Exception {
        present(who.send(Presence.of(Presence.Type.UNAVAILABLE, null, room.withResource(nick))), room + "/" + nick);
    }

    private static Stanza set(Peer who, Object to, String xml) throws Exception {
        return last(ask(who, Iq.Type.SET, to.toString(), xml));
    }

    private static String form(Element field) {
        return "<query xmlns='" + MUC + "#owner'><x xmlns='jabber:x:data' type='submit'>" + field + "</x></query>";
    }

    private void configure(String name, String value) throws Exception {
        assertDone(set(alice, ROOM, form(RoomClients.field(name, value))));
    }

    private void kick(Peer who) throws Exception {
        assertDone(set(meet.focus, ROOM, admin("<item role='none' nick='" + nick(who) + "'/>")));
    }

    private BareJid breakoutRoom() throws Exception {
        sends(alice, Message.Type.NORMAL, "breakout." + DOMAIN, "<breakout_rooms type='features/breakout-rooms/add'/>");
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        BareJid room = ((Map<?, ?>) Conference.json(alice, "breakout").get("rooms"))
                .keySet().stream()
                        .filter(id -> !id.equals("standup"))
                        .map(id -> BareJid.of(id + "@breakout." + DOMAIN))
                        .findFirst()
                        .orElseThrow();
        join(meet.focus, room, "focus");
        return room;
    }

    private void restrict(String restriction) throws Exception {
        sends(
                alice,
                Message.Type.NORMAL,
                "metadata." + DOMAIN,
                "<room_metadata>{\"key\":\"permissions\",\"data\":{\"" + restriction + "\":true}}</room_metadata>");
        reads(bob, restriction);
        meet.cluster.settle();
    }

    private static String json(String object) {
        return "<json-message xmlns='" + JITMEET + "'>" + object + "</json-message>";
    }

    @Test
    void onlyParticipantsEnterABreakoutRoom() throws Exception {
        BareJid room = breakoutRoom();
        configure("roomsecret", "tea");
        assertRefused(Condition.NOT_ALLOWED, join(meet.participant(1, "standup"), room));

        leave(alice, ROOM, nick(alice));
        assertEquals("moderator", item(join(alice, room), "role"));

        kick(bob);
        assertRefused(Condition.NOT_ALLOWED, join(bob, room));
    }

    @Test
    void aParticipantKeepsItsNicknameBetweenRoomsUntilItsSessionEnds() throws Exception {
        breakoutRoom();
        Peer carol = meet.participant(0, "standup");
        Peer other = meet.participant(1, "standup");
        join(carol, ROOM, "carol");
        leave(carol, ROOM, "carol");

        assertRefused(Condition.CONFLICT, join(other, ROOM, "carol"));
        assertRefused(Condition.NOT_ALLOWED, join(other, ROOM, "_carol"));
        carol.closeStream();
        assertEquals("participant", item(join(other, ROOM, "carol"), "role"));
    }

    /** Jigasi can derive a caller's nickname from the user part of its SIP address. */
    @Test
    void aNicknameMayBeATelephoneNumberButNoMarkup() throws Exception {
        for (String nick : List.of("-4930123", "+4930123", "030-123", "ann.lee")) {
            assertEquals("participant", item(join(meet.participant(0, "standup"), ROOM, nick), "role"), nick);
        }
        for (String nick : List.of("a<b", "a b", "a'b", "a/b")) {
            assertRefused(Condition.NOT_ALLOWED, join(meet.participant(1, "standup"), ROOM, nick));
        }
    }

    @Test
    void aKickedModeratorHasNoRightsInTheOtherRooms() throws Exception {
        BareJid room = breakoutRoom();
        join(alice, room);
        configure("membersonly", "1");
        join(alice, LOBBY);

        kick(alice);

        for (BareJid each : List.of(room, LOBBY)) {
            assertRefused(Condition.FORBIDDEN, set(alice, each, "<query xmlns='" + MUC + "#owner'><destroy/></query>"));
        }
        alice.drained();
        sends(alice, Message.Type.NORMAL, "breakout." + DOMAIN, "<breakout_rooms type='features/breakout-rooms/add'/>");
        assertRefused(Condition.FORBIDDEN, reads(alice, "<error"));
        sends(
                alice,
                Message.Type.GROUPCHAT,
                room.toString(),
                "<apply-to xmlns='urn:xmpp:fasten:0' id='1'><moderated xmlns='urn:xmpp:message-moderate:1'/></apply-to>");
        assertHas("only moderators may remove", reads(alice, "<error"));
        assertRefused(
                Condition.FORBIDDEN,
                set(
                        alice,
                        room + "/focus",
                        "<jibri xmlns='http://jitsi.org/protocol/jibri' action='start' recording_mode='file'/>"));
    }

    @Test
    void aMeetingIsNotEndedFromABreakoutRoom() throws Exception {
        BareJid room = breakoutRoom();
        leave(alice, ROOM, nick(alice));
        join(alice, room);

        sends(alice, Message.Type.NORMAL, "endconference." + DOMAIN, "<end_conference/>");

        assertRefused(Condition.NOT_ALLOWED, reads(alice, "<error"));
    }

    @Test
    void aModeratorsTokenPassesNeitherThePasswordNorTheLobby() throws Exception {
        Peer carol = withToken("recording");
        configure("roomsecret", "secret tea");
        assertRefused(Condition.NOT_AUTHORIZED, join(carol, ROOM));
        configure("membersonly", "1");
        assertRefused(Condition.REGISTRATION_REQUIRED, join(carol, ROOM));
        join(carol, LOBBY);
        meet.cluster.settle();

        sends(
                alice,
                Message.Type.NORMAL,
                ROOM.toString(),
                "<x xmlns='" + MUC + "#user'><invite to='" + carol.jid + "'/></x>");

        assertLacks("secret tea", reads(carol, "<invite"));
        assertEquals("moderator", item(join(carol, ROOM), "role"));
    }

    @Test
    void aWaitingUserLearnsNothingAboutTheModerators() throws Exception {
        assertRefused(Condition.FORBIDDEN, last(ask(bob, Iq.Type.GET, ROOM.toString(), OWNERS)));
        configure("membersonly", "1");
        join(bob, LOBBY);
        join(alice, LOBBY, "moderator");
        alice.message(Message.Type.GROUPCHAT, LOBBY.toString(), "one moment");

        String realJid = alice.jid.bare().toString();
        RoomFixture.upTo(bob, each -> each.content().xml().contains("one moment"))
                .forEach(each -> assertLacks(realJid, each));
        List<Stanza> history = RoomFixture.archive(bob, LOBBY.toString(), "");
        assertEquals(List.of("one moment"), RoomFixture.bodies(history));
        history.forEach(each -> assertLacks(realJid, each));
        assertLacks(
                "moderator",
                last(ask(
                        bob,
                        Iq.Type.GET,
                        LOBBY.toString(),
                        "<query xmlns='http://jabber.org/protocol/disco#items'/>")));
        assertRefused(Condition.FORBIDDEN, last(ask(bob, Iq.Type.GET, LOBBY.toString(), OWNERS)));
        assertRefused(
                Condition.FORBIDDEN, last(ask(bob, Iq.Type.GET, LOBBY + "/moderator", "<vCard xmlns='vcard-temp'/>")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"affiliation", "role", "form"})
    void nobodyGrantsAPermissionThatTheyLack(String way) throws Exception {
        Peer carol = withToken("outbound-call");
        join(carol, ROOM);

        assertDone(set(
                carol,
                ROOM,
                switch (way) {
                    case "affiliation" -> admin("<item affiliation='owner' jid='" + bob.jid.bare() + "'/>");
                    case "role" -> admin("<item role='moderator' nick='" + nick(bob) + "'/>");
                    default ->
                        form(RoomClients.field("roomadmins", bob.jid.bare().toString()));
                }));

        Stanza own = present(bob, ROOM + "/" + nick(bob));
        assertHas("outbound-call", own);
        assertLacks("recording", own);
        assertHas("promoted you", set(bob, FOCUS, RECORD));
    }

    @Test
    void inheritedPermissionsArePassedOnAndApplyInBreakoutRooms() throws Exception {
        BareJid room = breakoutRoom();
        Peer carol = withToken("nothing");
        Peer dave = meet.participant(0, "standup");
        join(carol, ROOM);
        join(dave, ROOM);
        assertDone(set(carol, ROOM, admin("<item affiliation='owner' nick='" + nick(bob) + "'/>")));
        assertDone(set(bob, ROOM, admin("<item affiliation='owner' nick='" + nick(dave) + "'/>")));
        join(dave, room);
        assertHas("promoted you", set(dave, room + "/focus", RECORD));

        for (String affiliation : List.of("none", "owner")) {
            assertDone(set(alice, ROOM, admin("<item affiliation='" + affiliation + "' nick='" + nick(dave) + "'/>")));
        }
        assertHas("recording", join(dave, ROOM));
    }

    @Test
    void othersDoNotSeeTheFeaturesOfAToken() throws Exception {
        Peer carol = withToken("recording");
        Peer late = meet.participant(0, "standup");

        assertHas("recording", join(carol, ROOM));

        assertLacks("recording", present(bob, ROOM + "/" + nick(carol)));
        assertLacks("recording", present(enter(late, ROOM, nick(late)), ROOM + "/" + nick(carol)));
    }

    @Test
    void restrictedPollsNeedThePermissionButVotesDoNot() throws Exception {
        String poll = json(
                "{\"command\":\"new-poll\",\"pollId\":\"p\",\"question\":\"Tea?\",\"answers\":[{\"name\":\"Yes\"}]}");
        Peer carol = withToken("recording");
        join(carol, ROOM);
        restrict("pollCreationRestricted");

        for (Peer each : List.of(bob, carol)) {
            assertRefused(
                    Condition.NOT_ALLOWED, reads(sends(each, Message.Type.CHAT, "polls." + DOMAIN, poll), "<error"));
        }
        sends(alice, Message.Type.CHAT, "polls." + DOMAIN, poll);
        reads(bob, "Tea?");
        sends(
                bob,
                Message.Type.CHAT,
                "polls." + DOMAIN,
                json("{\"command\":\"answer-poll\",\"pollId\":\"p\",\"answers\":[true]}"));
        assertHas(nick(bob), reads(alice, "answer-poll"));
    }

    @Test
    void aRestrictedChatNeedsThePermissionButReactionsDoNot() throws Exception {
        restrict("groupChatRestricted");

        assertRefused(
                Condition.NOT_ALLOWED, reads(bob.message(Message.Type.GROUPCHAT, ROOM.toString(), "hello"), "<error"));
        alice.message(Message.Type.GROUPCHAT, ROOM.toString(), "welcome");
        reads(bob, "welcome");
        sends(bob, Message.Type.GROUPCHAT, ROOM.toString(), json("{\"name\":\"applause\"}"));
        reads(alice, "applause");
    }

    private static String dial(String number, String headers) {
        return "<dial xmlns='urn:xmpp:rayo:1' to='" + number + "'>" + headers + "</dial>";
    }

    private static String header(String name, Object value) {
        return "<header name='" + name + "' value='" + value + "'/>";
    }

    @Test
    void theServerWritesTheHeadersOfADialOut() throws Exception {
        Peer carol = withToken("outbound-call");
        join(carol, ROOM);
        String room = header("JvbRoomName", ROOM);
        assertRefused(Condition.FORBIDDEN, set(carol, FOCUS, dial("1", "")));
        assertRefused(Condition.FORBIDDEN, set(carol, FOCUS, dial("Jitsi_Meet_Transcribe", room)));
        carol.send(
                Iq.of(Iq.Type.SET, null, Jid.of(FOCUS), "two", Element.parse(dial("1", room)), Element.parse(RECORD)));
        assertRefused(Condition.BAD_REQUEST, reads(carol, "<error"));

        String forged = header("X-outbound-call-initiator-user", "boss") + "<a>" + header("X-Account", 7) + "</a>";
        carol.send(Iq.of(
                Iq.Type.SET,
                null,
                Jid.of(FOCUS),
                "d",
                Element.parse(dial("1", forged + room + header("JvbRoomPassword", "a&#10;b")))));

        assertEquals(
                dial(
                        "1",
                        header("X-outbound-call-initiator-user", "u  1")
                                + header("X-outbound-call-initiator-group", "sales")
                                + room
                                + header("JvbRoomPassword", "a b")),
                reads(meet.focus, "<dial").content().xml());
    }

    @Test
    void onlyATranscriberSendsSubtitlesAndItIsNoModerator() throws Exception {
        String hidden = "recorder." + DOMAIN;
        TestCluster.await(meet.cluster
                .node(0)
                .tables
                .commit(Change.of().put(LocalDomains.TABLE, hidden, new byte[1]).build()));
        configure("roomsecret", "tea");
        Peer transcriber =
                Peer.bind(meet.cluster.node(1), meet.cluster.loop(), BareJid.of("transcriber@" + hidden), "t");
        assertEquals("participant", item(join(transcriber, ROOM), "role"));
        assertRefused(Condition.FORBIDDEN, set(transcriber, FOCUS, RECORD));
        assertRefused(
                Condition.FORBIDDEN,
                join(transcriber, JitsiInstallation.of(DOMAIN, false).brewery()));

        for (String type : List.of("transcription-result", "translation-result")) {
            String content = json("{\"type\":\"" + type + "\"}") + "<nick xmlns='" + JitsiProtocolConstants.NICK
                    + "'>Boss</nick><marker/>";
            sends(bob, Message.Type.GROUPCHAT, ROOM.toString(), content);
            Stanza forged = reads(alice, "<marker");
            assertLacks(type, forged);
            assertLacks("Boss", forged);
            sends(transcriber, Message.Type.GROUPCHAT, ROOM.toString(), content);
            assertHas(type, reads(alice, "<marker"));
        }
    }
}
