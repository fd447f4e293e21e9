package org.trestle.xmpp.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.protocol.stanza.StanzaError.Condition.RECIPIENT_UNAVAILABLE;
import static org.trestle.protocol.stanza.StanzaError.Condition.REMOTE_SERVER_NOT_FOUND;
import static org.trestle.protocol.stanza.StanzaError.Condition.SERVICE_UNAVAILABLE;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;
import org.trestle.server.RoutingRulesFixture;

/** Tests each rule of RFC 6121 section 8, with the recipient's sessions on the sender's node and on another. */
final class RoutingRulesTest extends RoutingRulesFixture {

    // 8.1: no 'to'.

    @Test
    void aMessageWithoutReceiverIsForTheOwnAccount() throws Exception {
        Peer other = cluster.node(1).client("alice", "b").available(3);
        alice.send(new Message(Message.Type.CHAT, null, null, null, null, Peer.body("note to myself")));
        assertEquals(
                Jid.of("alice@trestle.test"),
                other.expectMessage("note to myself").to());
    }

    @Test
    void anIqWithoutReceiverIsAnsweredForTheAccount() throws Exception {
        alice.send(Iq.of(Iq.Type.GET, null, null, "q", PING));
        assertEquals(
                Jid.of("alice@trestle.test"),
                alice.expectIq(Iq.Type.RESULT, "q").from());
        alice.send(Iq.of(Iq.Type.SET, null, null, "q", UNKNOWN));
        alice.expectError(SERVICE_UNAVAILABLE, "alice@trestle.test");
    }

    // 8.3, 8.4: the server.

    @Test
    void theServerAnswersSupportedRequestsAndRefusesTheRest() throws Exception {
        get("trestle.test");
        alice.expectIq(Iq.Type.RESULT, "q");
        alice.send(Iq.of(Iq.Type.GET, null, Jid.of("trestle.test"), "q", UNKNOWN));
        alice.expectError(SERVICE_UNAVAILABLE, "trestle.test");
        get("trestle.test/part");
        alice.expectError(SERVICE_UNAVAILABLE, "trestle.test/part");
        alice.message(Message.Type.NORMAL, "trestle.test", "hello");
        alice.expectError(SERVICE_UNAVAILABLE, "trestle.test");
        presence(Presence.Type.AVAILABLE, "trestle.test");
        alice.send(Iq.of(Iq.Type.RESULT, null, Jid.of("trestle.test"), "old"));
        alice.expectNothing();
    }

    // 8.5.1: no such user; and 8.5.2.2: no available resource. Both answer alike.

    @ParameterizedTest
    @ValueSource(strings = {"nobody", "connected", "negative"})
    void anAccountWithoutAnAvailableResource(String who) throws Exception {
        Peer bob = who.equals("nobody") ? null : cluster.node(1).client("bob", "b");
        if (who.equals("negative")) {
            bob.available(-1);
        }
        for (Message.Type type : new Message.Type[] {Message.Type.NORMAL, Message.Type.CHAT, Message.Type.GROUPCHAT}) {
            alice.message(type, BOB, "hello");
            alice.expectError(SERVICE_UNAVAILABLE, BOB);
        }
        alice.message(Message.Type.HEADLINE, BOB, "news");
        alice.message(Message.Type.ERROR, BOB, "broken");
        get(BOB);
        alice.expectError(SERVICE_UNAVAILABLE, BOB);
        alice.send(Iq.of(Iq.Type.RESULT, null, Jid.of(BOB), "old"));
        if (!who.equals("negative")) {
            presence(Presence.Type.AVAILABLE, BOB);
            presence(Presence.Type.UNAVAILABLE, BOB);
            presence(Presence.Type.PROBE, BOB);
        }
        alice.expectNothing();
        if (bob != null) {
            bob.expectNothing();
        }
    }

    // 8.5.2.1: available resources.

    @ParameterizedTest
    @EnumSource(
            value = Message.Type.class,
            names = {"NORMAL", "CHAT"})
    void aMessageToTheAccountGoesToTheHighestPriority(Message.Type type) throws Exception {
        Peer low = cluster.node(0).client("bob", "low").available(1);
        Peer high = cluster.node(1).client("bob", "high").available(5);
        low.expectPresence(Presence.Type.AVAILABLE, high.jid);
        high.expectPresence(Presence.Type.AVAILABLE, low.jid);
        alice.message(type, BOB, "one");
        assertEquals(Jid.of(BOB), high.expectMessage("one").to());
        low.expectNothing();

        Peer alsoHigh = cluster.node(0).client("bob", "also").available(5);
        low.expectPresence(Presence.Type.AVAILABLE, alsoHigh.jid);
        high.expectPresence(Presence.Type.AVAILABLE, alsoHigh.jid);
        alice.message(type, BOB, "two");
        high.expectMessage("two");
        low.expectNothing();
    }

    @Test
    void aHeadlineGoesToAllOfNonNegativePriorityAndPresenceToAll() throws Exception {
        Peer one = cluster.node(0).client("bob", "one").available(0);
        Peer two = cluster.node(1).client("bob", "two").available(9);
        Peer shy = cluster.node(1).client("bob", "shy").available(-1);
        Peer connected = cluster.node(1).client("bob", "connected");
        one.expectPresences(Presence.Type.AVAILABLE, two.jid, shy.jid);
        two.expectPresences(Presence.Type.AVAILABLE, one.jid, shy.jid);
        shy.expectPresences(Presence.Type.AVAILABLE, one.jid, two.jid);
        alice.message(Message.Type.HEADLINE, BOB, "news");
        one.expectMessage("news");
        presence(Presence.Type.AVAILABLE, BOB);
        one.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        connected.expectNothing();
        two.expectMessage("news");
        two.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        shy.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        shy.expectNothing();
    }

    @Test
    void groupchatToAnAccountIsRefusedAndErrorsEndSilently() throws Exception {
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        alice.message(Message.Type.GROUPCHAT, BOB, "all");
        alice.expectError(SERVICE_UNAVAILABLE, BOB);
        alice.message(Message.Type.ERROR, BOB, "broken");
        alice.expectNothing();
        bob.expectNothing();
    }

    // 8.5.3.1: the full JID is connected.

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aConnectedResourceGetsAllStanzasForItsFullJid(int node) throws Exception {
        Peer bob = cluster.node(node).client("bob", "b");
        for (Message.Type type : Message.Type.values()) {
            alice.message(type, BOB + "/b", type.name());
            assertEquals(type, bob.expectMessage(type.name()).type());
        }
        for (Iq.Type type : Iq.Type.values()) {
            alice.send(Iq.of(type, null, bob.jid, "q", PING));
            bob.expectIq(type, "q");
        }
        presence(Presence.Type.AVAILABLE, BOB + "/b");
        bob.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        presence(Presence.Type.UNAVAILABLE, BOB + "/b");
        bob.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        alice.expectNothing();
    }

    // 8.5.3.2: no resource matches.

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void anUnboundResource(int node) throws Exception {
        Peer bob = cluster.node(node).client("bob", "b").available(0);
        String gone = BOB + "/gone";
        for (Message.Type type :
                new Message.Type[] {Message.Type.NORMAL, Message.Type.GROUPCHAT, Message.Type.HEADLINE}) {
            alice.message(type, gone, "hello");
            alice.expectError(SERVICE_UNAVAILABLE, gone);
        }
        get(gone);
        alice.expectError(SERVICE_UNAVAILABLE, gone);
        alice.message(Message.Type.ERROR, gone, "broken");
        alice.send(Iq.of(Iq.Type.RESULT, null, Jid.of(gone), "old"));
        presence(Presence.Type.AVAILABLE, gone);
        alice.expectNothing();
        bob.expectNothing();
        alice.message(Message.Type.CHAT, gone, "still there?");
        assertEquals(Jid.of(gone), bob.expectMessage("still there?").to());
    }

    // Other domains.

    @Test
    void anUnknownDomainIsNotFoundAndADisconnectedComponentIsUnavailable() throws Exception {
        alice.message(Message.Type.CHAT, "someone@elsewhere.example", "hello");
        alice.expectError(REMOTE_SERVER_NOT_FOUND, "someone@elsewhere.example");
        get("elsewhere.example");
        alice.expectError(REMOTE_SERVER_NOT_FOUND, "elsewhere.example");
        presence(Presence.Type.AVAILABLE, "elsewhere.example");
        alice.expectError(REMOTE_SERVER_NOT_FOUND, "elsewhere.example");
        presence(Presence.Type.UNAVAILABLE, "elsewhere.example");
        alice.message(Message.Type.CHAT, "room@cb1.trestle.test", "hello");
        alice.expectError(RECIPIENT_UNAVAILABLE, "room@cb1.trestle.test");
        alice.message(Message.Type.CHAT, "cb9.trestle.test", "hello");
        alice.expectError(REMOTE_SERVER_NOT_FOUND, "cb9.trestle.test");
        alice.expectNothing();
    }
}
