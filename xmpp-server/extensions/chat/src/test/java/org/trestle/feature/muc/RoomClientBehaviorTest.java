package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.codes;
import static org.trestle.server.RoomClients.configure;
import static org.trestle.server.RoomClients.enter;
import static org.trestle.server.RoomClients.field;
import static org.trestle.server.RoomClients.in;
import static org.trestle.server.RoomClients.item;
import static org.trestle.server.RoomClients.joinAll;
import static org.trestle.server.RoomClients.subject;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.feature.domains.MucServiceDomains;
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
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;

/** Tests client behavior in rooms that the examples of XEP-0045 do not cover. */
final class RoomClientBehaviorTest {
    private static final String HINTS = "urn:xmpp:hints";
    private static final String STATES = "http://jabber.org/protocol/chatstates";
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    private TestCluster cluster;
    private Peer alice;
    private Peer bob;
    private Peer carol;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3);
        alice = cluster.node(0).client("alice", "desk");
        bob = cluster.node(1).client("bob", "desk");
        carol = cluster.node(2).client("carol", "desk");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private static Peer sendGroupchat(Peer who, Payload what) {
        return who.send(new Message(Message.Type.GROUPCHAT, Jid.of(ROOM), null, null, null, what));
    }

    /** Sends a request and returns the reply, skipping earlier stanzas. */
    private static Iq ask(Peer who, Iq.Type type, String to, Element what) throws Exception {
        who.send(Iq.of(type, null, Jid.of(to), "q", what));
        while (true) {
            if (who.expect() instanceof Iq answer) {
                return answer;
            }
        }
    }

    private static Element admin(Element item) {
        return Element.of("query", MUC + "#admin").child(item).build();
    }

    private void createLockedRoom() throws Exception {
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        subject(alice);
    }

    @Test
    void theFirstMessageOfTheOwnerUnlocksARoomThatWasNeverConfigured() throws Exception {
        createLockedRoom();
        sendGroupchat(alice, Payload.of(Element.of("composing", STATES).build()))
                .expect();
        sendGroupchat(bob, Peer.body("from a stranger")).expect();
        enter(bob, "bob").expectPresence(Presence.Type.ERROR, in("bob"));

        sendGroupchat(alice, Peer.body("first"));
        sendGroupchat(alice, Peer.body("second"));
        alice.expectMessage("first");
        alice.expectMessage("second");
        enter(bob, "bob").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        bob.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        bob.expectMessage("first");
        bob.expectMessage("second");
    }

    @Test
    void anInvitationUnlocksARoomThatWasNeverConfigured() throws Exception {
        createLockedRoom();
        Element invite = Element.of("invite", MUC + "#user")
                .attribute("to", bob.jid.toString())
                .build();
        Element x = Element.of("x", MUC + "#user").child(invite).build();
        alice.send(new Message(Message.Type.NORMAL, Jid.of(ROOM), null, null, null, Payload.of(x)));
        assertEquals(Jid.of(ROOM), bob.expect().from());
        enter(bob, "bob").expectPresence(Presence.Type.AVAILABLE, in("alice"));
    }

    @Test
    void historyOmitsChatStates() throws Exception {
        joinAll(alice, bob, carol);
        sendGroupchat(bob, Peer.body("read this")).expectMessage("read this");
        for (int i = 0; i < 25; i++) {
            sendGroupchat(bob, Payload.of(Element.of("composing", STATES).build()))
                    .expect();
        }
        Element secret = Element.of("no-store", HINTS).build();
        sendGroupchat(
                        bob,
                        Payload.of(
                                Element.of("body", Namespaces.CLIENT)
                                        .text("forget this")
                                        .build(),
                                secret))
                .expectMessage("forget this");
        Peer dave = cluster.node(2).client("dave", "desk");
        enter(dave, "dave");
        for (int i = 0; i < 4; i++) {
            dave.expect();
        }
        dave.expectMessage("read this");
        subject(dave);
        dave.expectNothing();
    }

    @Test
    void forgedDelayStampIsRemoved() throws Exception {
        joinAll(alice, bob, carol);
        Element forged = Element.of("delay", "urn:xmpp:delay")
                .attribute("from", ROOM)
                .attribute("stamp", "2001-01-01T00:00:00Z")
                .build();
        Element own = Element.of("delay", "urn:xmpp:delay")
                .attribute("from", "bob@trestle.test")
                .attribute("stamp", "2002-02-02T00:00:00Z")
                .build();
        Element body = Element.of("body", Namespaces.CLIENT).text("old").build();
        sendGroupchat(bob, Payload.of(body, forged, own));
        assertEquals(
                List.of("bob@trestle.test"),
                alice.expectMessage("old").children().stream()
                        .filter(each -> each.is("delay", "urn:xmpp:delay"))
                        .map(each -> String.valueOf(each.attribute("from")))
                        .toList());
    }

    @Test
    void presenceUpdateAfterAKickDoesNotRejoin() throws Exception {
        joinAll(alice, bob, carol);
        ask(
                alice,
                Iq.Type.SET,
                ROOM,
                admin(Element.of("item", MUC + "#admin")
                        .attribute("nick", "bob")
                        .attribute("role", "none")
                        .build()));
        assertEquals(List.of("307", "110"), codes(bob.expectPresence(Presence.Type.UNAVAILABLE, in("bob"))));
        Element away = Element.of("show", Namespaces.CLIENT).text("away").build();
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, in("bob"), away));
        Presence gone = bob.expectPresence(Presence.Type.UNAVAILABLE, in("bob"));
        assertEquals(List.of("110", "307", "333"), codes(gone));
        assertEquals("none", item(gone, "role"));
        enter(bob, "bob").expectPresence(Presence.Type.AVAILABLE, in("alice"));
    }

    @Test
    void pipelinedStanzasSeeThePrecedingChange() throws Exception {
        enter(alice, "alice").expect();
        subject(alice);
        configure(alice);
        // One write contains the join, a self-ping and a private message.
        enter(bob, "bob");
        bob.send(Iq.of(Iq.Type.GET, null, in("bob"), "here", PING));
        bob.chat(in("alice"), "psst");
        bob.expectPresence(Presence.Type.AVAILABLE, in("alice"));
        bob.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        subject(bob);
        bob.expectIq(Iq.Type.RESULT, "here");
        alice.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        alice.expectMessage("psst");
        Element member = Element.of("item", MUC + "#admin")
                .attribute("jid", "dave@trestle.test")
                .attribute("affiliation", "member")
                .build();
        Element members = Element.of("item", MUC + "#admin")
                .attribute("affiliation", "member")
                .build();
        alice.send(Iq.of(Iq.Type.SET, null, Jid.of(ROOM), "set", admin(member)));
        alice.send(Iq.of(Iq.Type.GET, null, Jid.of(ROOM), "get", admin(members)));
        alice.expectIq(Iq.Type.RESULT, "set");
        assertEquals(
                "dave@trestle.test",
                alice.expectIq(Iq.Type.RESULT, "get")
                        .children()
                        .get(0)
                        .children()
                        .get(0)
                        .attribute("jid"));
    }

    @Test
    void occupantsSeeWhichOfTwoClientsWithOneNicknameRemains() throws Exception {
        joinAll(alice, bob, carol);
        configure(alice, field("whois", "anyone"));
        assertEquals(List.of("104", "172"), codes(bob.expect()));
        Peer tablet = cluster.node(0).client("carol", "tablet");
        enter(tablet, "carol").expectPresences(Presence.Type.AVAILABLE, in("alice"), in("bob"), in("carol"));
        subject(tablet);
        carol.send(Presence.of(Presence.Type.UNAVAILABLE, null, in("carol")));
        Presence still = bob.expectPresence(Presence.Type.AVAILABLE, in("carol"));
        assertEquals("carol@trestle.test/tablet", item(still, "jid"));
        bob.expectNothing();
    }

    @Test
    void invisibleAndConfusableNicknamesAreRefused() throws Exception {
        joinAll(alice, bob, carol);
        Peer dave = cluster.node(2).client("dave", "desk");
        enter(dave, "\u200b").expectError(Condition.JID_MALFORMED, ROOM + "/\u200b");
        enter(dave, "ali\u200bce").expectError(Condition.CONFLICT, ROOM + "/ali\u200bce");
        enter(dave, "\ud83d\udc69\u200d\ud83d\udcbb").expectPresence(Presence.Type.AVAILABLE, in("alice"));
    }

    @Test
    void occupantsOfANonAnonymousRoomCanListOwners() throws Exception {
        joinAll(alice, bob, carol);
        Element owners = admin(Element.of("item", MUC + "#admin")
                .attribute("affiliation", "owner")
                .build());
        assertEquals(Iq.Type.ERROR, ask(bob, Iq.Type.GET, ROOM, owners).type());
        configure(alice, field("whois", "anyone"));
        bob.expect();
        Element list = ask(bob, Iq.Type.GET, ROOM, owners).children().get(0);
        assertEquals("alice@trestle.test", list.children().get(0).attribute("jid"));
    }

    @Test
    void aFormThatIsCancelledChangesNothing() throws Exception {
        joinAll(alice, bob, carol);
        Element cancel =
                Element.of("x", "jabber:x:data").attribute("type", "cancel").build();
        Element query = Element.of("query", MUC + "#owner").child(cancel).build();
        assertEquals(Iq.Type.RESULT, ask(alice, Iq.Type.SET, ROOM, query).type());
        bob.expectNothing();
    }

    @Test
    void occupantsAreNotifiedWhenTheServiceIsDisabled() throws Exception {
        joinAll(alice, bob, carol);
        MucServiceDomains.set(cluster.node(0).tables, "conference.trestle.test", false)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        cluster.timers.advance(java.time.Duration.ofSeconds(1));
        Stanza own;
        do {
            own = bob.expect();
        } while (!in("bob").equals(own.from()));
        assertTrue(codes(own).contains("332"), own::toString);
    }

    /** OMEMO clients take their recipients from these notices. */
    @Test
    void theOccupantsOfANonAnonymousRoomLearnOfTheAffiliationsOfAbsentUsers() throws Exception {
        RoomClients.joinAll(alice, bob, carol);
        RoomFixture.set(
                alice,
                RoomFixture.admin("<item jid='hidden@trestle.test' affiliation='member'/>"
                        + "<item jid='bob@trestle.test' affiliation='member'/>"));
        RoomFixture.set(
                alice,
                "<query xmlns='" + RoomClients.MUC + "#owner'><x xmlns='jabber:x:data' type='submit'>"
                        + "<field var='muc#roomconfig_whois'><value>anyone</value></field>"
                        + "<field var='muc#roomconfig_membersonly'><value>1</value></field></x></query>");
        RoomFixture.sends(
                alice,
                Message.Type.NORMAL,
                ROOM,
                "<x xmlns='" + RoomClients.MUC + "#user'><invite to='dave@trestle.test'/></x>");
        for (String affiliation : List.of("admin", "none", "outcast")) {
            RoomFixture.set(
                    alice, RoomFixture.admin("<item jid='dave@trestle.test' affiliation='" + affiliation + "'/>"));
        }

        List<String> notices = RoomFixture.upTo(
                        bob, each -> each.content().xml().contains("outcast"))
                .stream()
                .filter(each -> each instanceof Message && each.content().xml().contains("<item"))
                .map(each -> RoomClients.item(each, "jid") + " " + RoomClients.item(each, "affiliation"))
                .toList();
        assertEquals(
                List.of(
                        "dave@trestle.test member",
                        "dave@trestle.test admin",
                        "dave@trestle.test none",
                        "dave@trestle.test outcast"),
                notices);
    }
}
