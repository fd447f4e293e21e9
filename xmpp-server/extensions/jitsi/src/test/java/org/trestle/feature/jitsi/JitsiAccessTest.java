package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.trestle.feature.jitsi.Conference.DOMAIN;
import static org.trestle.feature.jitsi.Conference.MUC;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.item;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.present;
import static org.trestle.feature.jitsi.Conference.room;
import static org.trestle.feature.muc.RoomFixture.ask;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.assertLacks;
import static org.trestle.feature.muc.RoomFixture.assertRefused;
import static org.trestle.feature.muc.RoomFixture.last;
import static org.trestle.feature.muc.RoomFixture.reads;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.Change;
import org.trestle.feature.jitsi.token.TokenSettings;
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
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** A token is valid only for its own installation and meeting, even if the session moves to another node. */
final class JitsiAccessTest {
    /** Its meetings have the address of a tenant of the first installation. */
    private static final String OTHER = "other." + DOMAIN;

    private static final BareJid LOBBY = BareJid.of("board@lobby." + DOMAIN);
    private static final String PING = "<ping xmlns='urn:xmpp:ping'/>";

    private TestCluster cluster;
    private Conference meet;

    @BeforeEach
    void start() throws Exception {
        // By default, routing refuses the visitors of another installation before their tokens are looked at.
        cluster = new TestCluster(3).withReplication().openToTemporaryUsers(DOMAIN, OTHER);
        meet = new Conference(cluster);
        commit(JitsiInstallations.put(
                Change.of().put(LocalDomains.TABLE, OTHER, new byte[1]), JitsiInstallation.of(OTHER, false)));
        meet.meet("board");
        meet.meet("standup");
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private void commit(Change.Builder change) throws Exception {
        cluster.node(0).tables.commit(change.build()).toCompletableFuture().get(60, TimeUnit.SECONDS);
        cluster.settle();
    }

    private void requireTokens(boolean guests) throws Exception {
        commit(TokenSettings.put(
                Change.of(), DOMAIN, new TokenSettings("desk", TokenSettings.KeyType.SECRET, "s", guests, false)));
    }

    private Peer moderator(String domain, String room) throws Exception {
        ConferenceUrlParameters query =
                new ConferenceUrlParameters(room, "", Tokens.of(Tokens.claims(room, 300), "s"), "");
        return Peer.bind(cluster.node(1), cluster.loop(), BareJid.of(UUID.randomUUID() + "@" + domain), null, query);
    }

    private static Stanza join(Peer who, BareJid room) throws Exception {
        String nick = who.jid.toString().startsWith("bob") ? "bob" : nick(who);
        return present(enter(who, room, nick), room + "/" + nick);
    }

    private void openLobby() throws Exception {
        String form = "<x xmlns='jabber:x:data' type='submit'>" + RoomClients.field("membersonly", "1") + "</x>";
        assertDone(last(ask(
                meet.focus,
                Iq.Type.SET,
                room("board").toString(),
                "<query xmlns='" + MUC + "#owner'>" + form + "</query>")));
    }

    @Test
    void outsidersReachNoAddressOfAProtectedInstallation() throws Exception {
        requireTokens(false);
        openLobby();
        for (Peer outsider :
                List.of(moderator(OTHER, "*"), cluster.node(1).client("bob", "desk"), meet.participant(1, "board"))) {
            for (BareJid room : List.of(
                    room("standup"),
                    LOBBY,
                    BareJid.of("a@conference.tenant." + DOMAIN),
                    BareJid.of("a@breakout." + DOMAIN))) {
                assertHas("require a token", join(outsider, room));
            }
            for (String to : List.of(
                    "focus." + DOMAIN,
                    meet.focus.jid.toString(),
                    "polls." + DOMAIN,
                    room("board").toString(),
                    "jvbbrewery@internal.auth." + DOMAIN)) {
                assertHas("require a token", last(ask(outsider, Iq.Type.GET, to, PING)));
            }
            assertDone(last(ask(outsider, Iq.Type.GET, "conference." + OTHER, PING)));
        }
        assertEquals("owner", item(join(moderator(DOMAIN, "standup"), room("standup")), "affiliation"));
    }

    @Test
    void aTokenOfAnotherInstallationGrantsNothingInAnOpenOne() throws Exception {
        Stanza own = join(moderator(OTHER, "*"), room("board"));
        assertEquals("none", item(own, "affiliation"));
        assertLacks("identity", own);
    }

    @Test
    void aTokenOpensOnlyTheLobbyOfItsMeeting() throws Exception {
        requireTokens(false);
        openLobby();
        assertHas("another meeting", join(moderator(DOMAIN, "standup"), LOBBY));
        assertHas("identity", join(moderator(DOMAIN, "board"), LOBBY));
    }

    @Test
    void aServiceIgnoresTheMeetingsOfAnotherInstallation() throws Exception {
        Peer ann = moderator(DOMAIN, "board");
        join(ann, room("board"));
        String end = "<end_conference room='" + room("board") + "'/>";
        RoomFixture.sends(ann, Message.Type.NORMAL, "endconference." + OTHER, end);
        assertRefused(
                Condition.NOT_ACCEPTABLE,
                last(RoomFixture.upTo(ann, each -> each.isError() || each instanceof Presence)));
    }

    @Test
    void aCallContinuesWhenTokensAreEnabled() throws Exception {
        Peer early = meet.participant(1, "board");
        join(early, room("board"));
        requireTokens(false);
        early.send(Iq.of(Iq.Type.GET, null, Jid.of(room("board") + "/focus"), "q", Element.parse(PING)));
        assertInstanceOf(Iq.class, reads(meet.focus, "urn:xmpp:ping"));
        assertHas("require a token", join(early, room("standup")));
    }

    /** Guests are allowed, so a session that lost its claims could enter any meeting. The new stream has no token. */
    @ParameterizedTest
    @ValueSource(strings = {"live node", "lost node", "standby first"})
    void claimsMoveWithTheSession(String from) throws Exception {
        requireTokens(true);
        Peer ann = moderator(DOMAIN, "board");
        String id = Objects.requireNonNull(ann.enable(true, 0));
        cluster.settle();
        if (!from.equals("live node")) {
            cluster.kill(cluster.node(1));
            cluster.declareLost(cluster.node(1));
            cluster.settle();
        }
        if (from.equals("standby first")) {
            cluster.timers.advance(Duration.ofSeconds(15));
            cluster.settle();
        }
        Peer back = new Peer(cluster.loop(), ann.jid.bare());
        assertInstanceOf(ResumeResult.Resumed.class, ann.resume(cluster.node(2), back, id, 0));

        assertHas("another meeting", join(back, room("standup")));
        assertHas("identity", join(back, room("board")));
    }

    @Test
    void onlyTheFocusJoinsTheRoomOfItsHealthCheck() throws Exception {
        String name = "__jicofo-health-check-1";
        meet.meet(name);
        assertRefused(Condition.SERVICE_UNAVAILABLE, join(meet.participant(1, name), room(name)));
    }

    @Test
    void anAnonymousUserIsDiscoveredAsAnonymous() throws Exception {
        Peer guest = meet.participant(1, "board");
        assertHas(
                "type='anonymous'",
                last(ask(guest, Iq.Type.GET, guest.jid.bare().toString(), RoomFixture.INFO)));
    }
}
