package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests presence subscriptions (RFC 6121 3) on one node and across two, with users and components. */
final class PresenceSubscriptionsTest extends RosterHarness {
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aSubscriptionIsRequestedAndApproved(int node) throws Exception {
        Peer alice = interested(0, "alice", "a").available(1);
        Peer bob = interested(node, "bob", "b").available(2);
        Peer shy = interested(node, "bob", "shy");
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, Jid.of("bob@trestle.test/anything")));
        assertEquals("<item jid='bob@trestle.test' ask='subscribe' subscription='none'/>", pushed(alice));
        subscription(bob, Presence.Type.SUBSCRIBE, ALICE);
        // A pending requester does not appear in the roster, and only available resources get the request.
        shy.expectNothing();
        assertEquals("<query/>", get(shy, null));
        bob.send(Presence.of(Presence.Type.SUBSCRIBED, null, ALICE));
        assertEquals("<item jid='alice@trestle.test' subscription='from'/>", pushed(bob));
        assertEquals("<item jid='alice@trestle.test' subscription='from'/>", pushed(shy));
        // Across two nodes, the contact's presence and the approval take different paths.
        if (node == 0) {
            subscription(alice, Presence.Type.SUBSCRIBED, BOB);
            assertEquals("<item jid='bob@trestle.test' subscription='to'/>", pushed(alice));
            assertEquals(
                    BOB, assertInstanceOf(Presence.class, alice.expect()).from().bare());
        } else {
            alice.expect();
            alice.expect();
            alice.expect();
        }
        alice.expectNothing();
        assertEquals("<query><item jid='bob@trestle.test' subscription='to'/></query>", get(alice, null));
        // RFC 6121 3.1.3: the server answers a request from an existing subscriber without involving Bob.
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, BOB));
        alice.expectNothing();
        bob.expectNothing();
    }

    @Test
    void aRequestIsKeptUntilItIsAnswered() throws Exception {
        Peer alice = interested(0, "alice", "a");
        Element nick = Element.of("nick", "http://jabber.org/protocol/nick")
                .text("Ali")
                .build();
        Peer bob = cluster.node(1).client("bob", "first");
        alice.send(new Presence(Presence.Type.SUBSCRIBE, BOB, null, "ask1", "de", Payload.of(nick)));
        pushed(alice);
        for (int login = 0; login < 2; login++) {
            bob.breakConnection();
            bob = cluster.node(login).client("bob", "b" + login);
            bob.send(Presence.of(Presence.Type.AVAILABLE, null, null));
            bob.expectPresence(Presence.Type.AVAILABLE, bob.jid);
            Presence asked = bob.expectPresence(Presence.Type.SUBSCRIBE, ALICE);
            assertEquals("Ali", asked.child("nick", nick.namespace()).text());
            assertEquals("ask1", asked.id());
            assertEquals("de", asked.lang());
        }
        bob.send(Presence.of(Presence.Type.UNSUBSCRIBED, null, ALICE));
        subscription(alice, Presence.Type.UNSUBSCRIBED, BOB);
        assertEquals("<item jid='bob@trestle.test' subscription='none'/>", pushed(alice));
        Peer again = cluster.node(0).client("bob", "again").available(0);
        again.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        again.expectNothing();
    }

    @Test
    void nobodyLearnsWhichAccountsExist() throws Exception {
        Peer alice = interested(0, "alice", "a").available(0);
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, Jid.of("nobody@trestle.test")));
        assertEquals("<item jid='nobody@trestle.test' ask='subscribe' subscription='none'/>", pushed(alice));
        alice.expectNothing();
        assertNull(cluster.node(0).tables().get("of-account.rosters", "nobody@trestle.test"));
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, ALICE));
        alice.expectNothing();
    }

    @Test
    void subscriptionsToAnUnreachableDomainAreBounced() throws Exception {
        Peer alice = interested(0, "alice", "home");
        Jid nurse = Jid.of("nurse@far.example");
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, nurse));
        assertEquals("<item jid='nurse@far.example' ask='subscribe' subscription='none'/>", pushed(alice));
        alice.expectError(Condition.REMOTE_SERVER_NOT_FOUND, "nurse@far.example");
        alice.send(Presence.of(Presence.Type.UNSUBSCRIBE, null, nurse));
        assertEquals("<item jid='nurse@far.example' subscription='none'/>", pushed(alice));
        alice.expectError(Condition.REMOTE_SERVER_NOT_FOUND, "nurse@far.example");
        alice.expectNothing();
    }

    /**
     * Checks both rosters and what the contact receives. The subscription stanza and the presence may arrive in any
     * order.
     */
    @ParameterizedTest
    @CsvSource({
        "UNSUBSCRIBED, 0, to, from",
        "UNSUBSCRIBED, 1, to, from",
        "UNSUBSCRIBE, 0, from, to",
        "UNSUBSCRIBE, 1, from, to"
    })
    void aSubscriptionEnds(Presence.Type type, int node, String left, String right) throws Exception {
        Peer alice = interested(0, "alice", "a");
        Peer bob = interested(node, "bob", "b");
        befriend(alice, bob);
        alice.available(0).expectNothing();
        bob.available(0);
        alice.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        bob.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        alice.send(Presence.of(type, null, BOB));
        assertEquals("<item jid='bob@trestle.test' subscription='" + left + "'/>", pushed(alice));
        Peer received = type == Presence.Type.UNSUBSCRIBED ? bob : alice;
        Jid gone = type == Presence.Type.UNSUBSCRIBED ? alice.jid : bob.jid;
        boolean[] came = new boolean[2];
        int expected = received == bob ? 3 : 1;
        for (int i = 0; i < expected; i++) {
            if (received.expect() instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE) {
                assertEquals(gone, presence.from());
                came[0] = true;
            }
        }
        assertTrue(came[0]);
        if (received == alice) {
            subscription(bob, type, ALICE);
            assertEquals("<item jid='alice@trestle.test' subscription='" + right + "'/>", pushed(bob));
        }
        alice.expectNothing();
        bob.expectNothing();
        assertEquals("<query><item jid='alice@trestle.test' subscription='" + right + "'/></query>", get(bob, null));
    }

    @Test
    void removingAContactCancelsBothSubscriptions() throws Exception {
        Peer alice = interested(0, "alice", "a");
        Peer bob = interested(1, "bob", "b");
        befriend(alice, bob);
        String id = set(
                alice,
                item("bob@trestle.test").attribute("subscription", "remove").build());
        assertEquals("<item jid='bob@trestle.test' subscription='remove'/>", pushed(alice));
        alice.expectIq(Iq.Type.RESULT, id);
        subscription(bob, Presence.Type.UNSUBSCRIBE, ALICE);
        subscription(bob, Presence.Type.UNSUBSCRIBED, ALICE);
        assertEquals("<item jid='alice@trestle.test' subscription='none'/>", pushed(bob));
        assertEquals("<query/>", get(alice, null));
    }

    @Test
    void aComponentSendsAndReceivesSubscriptionRequests() throws Exception {
        Peer alice = interested(0, "alice", "a").available(0);
        Peer bridge = cluster.node(1).component("cb1");
        Jid room = Jid.of("room@cb1.trestle.test");
        alice.send(Presence.of(Presence.Type.SUBSCRIBE, null, room));
        assertEquals("<item jid='room@cb1.trestle.test' ask='subscribe' subscription='none'/>", pushed(alice));
        assertEquals(room, bridge.expectPresence(Presence.Type.SUBSCRIBE, ALICE).to());
        bridge.send(Presence.of(Presence.Type.SUBSCRIBED, room, ALICE));
        subscription(alice, Presence.Type.SUBSCRIBED, room);
        assertEquals("<item jid='room@cb1.trestle.test' subscription='to'/>", pushed(alice));
        bridge.send(Presence.of(Presence.Type.SUBSCRIBE, room, ALICE));
        subscription(alice, Presence.Type.SUBSCRIBE, room);
        alice.send(Presence.of(Presence.Type.SUBSCRIBED, null, room));
        assertEquals("<item jid='room@cb1.trestle.test' subscription='both'/>", pushed(alice));
        // The approval and the presence of the available resources are sent concurrently.
        bridge.expect();
        bridge.expect();
        bridge.send(Presence.of(Presence.Type.PROBE, room, ALICE));
        bridge.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, null));
        alice.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        bridge.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        bridge.send(Presence.of(Presence.Type.PROBE, room, ALICE));
        bridge.expectPresence(Presence.Type.UNAVAILABLE, ALICE);
        alice.available(0);
        bridge.expectPresence(Presence.Type.AVAILABLE, alice.jid);
        bridge.expectPresence(Presence.Type.PROBE, alice.jid);
        set(alice, item(room.toString()).attribute("subscription", "remove").build());
        pushed(alice);
        bridge.expectPresence(Presence.Type.UNAVAILABLE, alice.jid);
        bridge.expectPresence(Presence.Type.UNSUBSCRIBE, ALICE);
        bridge.expectPresence(Presence.Type.UNSUBSCRIBED, ALICE);
    }

    @Test
    void deletingAnAccountCancelsItsSubscriptions() throws Exception {
        for (Jid account : List.of(ALICE, BOB)) {
            cluster.node(0)
                    .accounts
                    .add(account.toString(), "a password that is good", false)
                    .toCompletableFuture()
                    .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
        Peer alice = interested(0, "alice", "a");
        Peer bob = interested(1, "bob", "b");
        befriend(alice, bob);
        cluster.node(1)
                .accounts
                .del(ALICE.toString())
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        cluster.timers.advance(Duration.ofSeconds(4));
        subscription(bob, Presence.Type.UNSUBSCRIBE, ALICE);
        subscription(bob, Presence.Type.UNSUBSCRIBED, ALICE);
        assertEquals("<item jid='alice@trestle.test' subscription='none'/>", pushed(bob));
        bob.expectNothing();
        assertNull(cluster.node(0).tables().get("of-account.rosters", ALICE.toString()));
    }
}
