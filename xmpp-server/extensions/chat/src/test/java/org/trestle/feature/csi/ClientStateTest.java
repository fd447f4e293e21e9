package org.trestle.feature.csi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Tests which stanzas an inactive client receives, and when (XEP-0352). */
final class ClientStateTest {
    private static final String CHAT_STATES = "http://jabber.org/protocol/chatstates";

    private TestCluster cluster;
    private Peer bridge;
    private Peer bob;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2);
        bridge = cluster.node(0).component("cb1");
        bob = cluster.node(1).client("bob", "b").available(0);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private static Jid occupant(String name) {
        return Jid.of("room@cb1.trestle.test/" + name);
    }

    private void sendPresence(String name, Presence.Type type, String status) {
        bridge.send(Presence.of(
                type,
                occupant(name),
                bob.jid,
                Element.of("status", Namespaces.CLIENT).text(status).build()));
    }

    private void state(Message.Type type, String name) {
        bridge.send(Message.of(
                type,
                occupant("x"),
                bob.jid,
                Element.of(name, CHAT_STATES).build(),
                Element.of("thread", Namespaces.CLIENT).text("t").build()));
    }

    private void expectStatus(String name, String status) throws Exception {
        Presence presence = assertInstanceOf(Presence.class, bob.expect());
        assertEquals(occupant(name), presence.from());
        assertEquals(status, presence.child("status", Namespaces.CLIENT).text());
    }

    private void hello() {
        bridge.send(Message.of(
                Message.Type.GROUPCHAT,
                occupant("x"),
                bob.jid,
                Element.of("body", Namespaces.CLIENT).text("hello").build()));
    }

    @Test
    void theLatestPresenceOfEachSenderIsSentWithTheNextImportantStanza() throws Exception {
        bob.nonza("inactive");
        sendPresence("ann", Presence.Type.AVAILABLE, "1");
        sendPresence("ben", Presence.Type.AVAILABLE, "2");
        sendPresence("ann", Presence.Type.AVAILABLE, "3");
        sendPresence("cid", Presence.Type.AVAILABLE, "4");
        sendPresence("cid", Presence.Type.UNAVAILABLE, "5");
        sendPresence("ben", Presence.Type.AVAILABLE, "6");
        hello();
        expectStatus("ann", "3");
        expectStatus("cid", "5");
        expectStatus("ben", "6");
        bob.expectMessage("hello");
        sendPresence("ann", Presence.Type.AVAILABLE, "7");
        hello();
        expectStatus("ann", "7");
        bob.expectMessage("hello");
        bob.expectNothing();
        assertEquals(3.0, cluster.node(1).counted("xmpp.csi.saved"));
    }

    /** The client learns from its own departure that the occupants whom it knew are no longer kept up to date. */
    @Test
    void aClientsDepartureFromARoomIsNotReplacedByItsNextJoin() throws Exception {
        String mucUser = "http://jabber.org/protocol/muc#user";
        Element own = Element.of("x", mucUser)
                .child(Element.of("status", mucUser).attribute("code", "110").build())
                .build();
        bob.nonza("inactive");
        sendPresence("ann", Presence.Type.AVAILABLE, "1");
        bridge.send(Presence.of(Presence.Type.UNAVAILABLE, occupant("bob"), bob.jid, own));
        bridge.send(Presence.of(Presence.Type.AVAILABLE, occupant("bob"), bob.jid, own));
        hello();
        expectStatus("ann", "1");
        bob.expectPresence(Presence.Type.UNAVAILABLE, occupant("bob"));
        bob.expectPresence(Presence.Type.AVAILABLE, occupant("bob"));
        bob.expectMessage("hello");
    }

    @Test
    void anActiveClientGetsQueuedStanzasAndThenNewOnesImmediately() throws Exception {
        bob.nonza("inactive").nonza("inactive");
        sendPresence("ann", Presence.Type.AVAILABLE, "1");
        hello();
        expectStatus("ann", "1");
        bob.expectMessage("hello");
        bob.nonza("active").nonza("active");
        sendPresence("ann", Presence.Type.AVAILABLE, "2");
        sendPresence("ann", Presence.Type.AVAILABLE, "3");
        state(Message.Type.CHAT, "composing");
        expectStatus("ann", "2");
        expectStatus("ann", "3");
        assertEquals("composing", bob.expect().children().get(0).name());
        bob.nonza("inactive");
        sendPresence("ann", Presence.Type.AVAILABLE, "4");
        sendPresence("ben", Presence.Type.AVAILABLE, "5");
        hello();
        expectStatus("ann", "4");
        expectStatus("ben", "5");
        bob.expectMessage("hello");
    }

    @Test
    void queuedStanzasAreSentBeforeAResponse() throws Exception {
        // Presence from another resource of the account is delivered on this session's own event loop.
        bob.nonza("inactive");
        Peer other = cluster.node(1).client("bob", "other");
        other.send(Presence.of(Presence.Type.AVAILABLE, null, null));
        other.expectPresence(Presence.Type.AVAILABLE, other.jid);
        // Bob's answer to the probe shows that his session has received the preceding presence.
        other.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        bob.nonza("active");
        bob.expectPresence(Presence.Type.AVAILABLE, other.jid);
        bob.expectNothing();
    }

    @Test
    void chatStatesAreLeftOutAndTheirCopiesToo() throws Exception {
        bob.send(Iq.of(
                Iq.Type.SET,
                null,
                null,
                "c",
                Element.of("enable", "urn:xmpp:carbons:2").build()));
        bob.expectIq(Iq.Type.RESULT, "c");
        Peer other = cluster.node(0).client("bob", "other");
        bob.nonza("inactive").on(() -> true);
        state(Message.Type.CHAT, "composing");
        state(Message.Type.GROUPCHAT, "paused");
        other.send(Message.of(
                Message.Type.CHAT,
                null,
                occupant("x"),
                Element.of("gone", CHAT_STATES).build()));
        bridge.expect();
        bridge.send(Message.of(
                Message.Type.CHAT,
                occupant("x"),
                bob.jid,
                Element.of("body", Namespaces.CLIENT).text("text").build(),
                Element.of("active", CHAT_STATES).build()));
        bob.expectMessage("text");
    }

    @Test
    void errorsAndSubscriptionRequestsAreNotQueued() throws Exception {
        bob.nonza("inactive");
        sendPresence("ann", Presence.Type.AVAILABLE, "1");
        bridge.send(Presence.of(Presence.Type.ERROR, occupant("room"), bob.jid));
        expectStatus("ann", "1");
        bob.expectPresence(Presence.Type.ERROR, occupant("room"));
        // A subscription request is routed through the rosters, unlike other presence.
        bridge.send(Presence.of(Presence.Type.SUBSCRIBE, bridge.jid, bob.jid.bare()));
        bob.expectPresence(Presence.Type.SUBSCRIBE, bridge.jid);
    }

    @Test
    void theQueueIsBounded() throws Exception {
        bob.nonza("inactive");
        for (int i = 0; i <= 1_000; i++) {
            sendPresence("n" + i, Presence.Type.AVAILABLE, "s" + i);
        }
        for (int i = 0; i <= 1_000; i++) {
            expectStatus("n" + i, "s" + i);
        }
        String large = "x".repeat(100_000);
        for (int i = 0; i < 3; i++) {
            sendPresence("n" + i, Presence.Type.AVAILABLE, large);
        }
        for (int i = 0; i < 3; i++) {
            expectStatus("n" + i, large);
        }
    }

    @Test
    void aResumedStreamIsActive() throws Exception {
        String id = bob.enable(true, 0);
        bob.nonza("inactive");
        sendPresence("ann", Presence.Type.AVAILABLE, "1");
        hello();
        expectStatus("ann", "1");
        bob.expectMessage("hello");
        bob.breakConnection();
        sendPresence("ann", Presence.Type.AVAILABLE, "2");
        Peer fresh = new Peer(cluster.loop(), BareJid.of("bob@trestle.test"));
        assertInstanceOf(ResumeResult.Resumed.class, bob.resume(cluster.node(1), fresh, id, 2));
        sendPresence("ann", Presence.Type.AVAILABLE, "3");
        // The second presence was either queued or arrived after the resumption. In both cases it precedes the third.
        for (String status : new String[] {"2", "3"}) {
            Stanza stanza = fresh.expect();
            assertEquals(status, stanza.child("status", Namespaces.CLIENT).text());
        }
    }

    @Test
    void unknownElementsAreRejected() throws Exception {
        assertFalse(bob.isNonzaHandled(Element.of("sleeping", "urn:xmpp:csi:0").build()));
        assertFalse(bob.isNonzaHandled(Element.of("active", "urn:xmpp:other").build()));
    }
}
