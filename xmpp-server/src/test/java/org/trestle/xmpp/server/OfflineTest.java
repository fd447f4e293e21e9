package org.trestle.xmpp.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.StateFullException;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/** Tests offline messages (XEP-0160) across three nodes. */
final class OfflineTest {
    private static final String TABLE = "of-account.offline";
    private static final String BOB = "bob@trestle.test";

    private TestCluster cluster;
    private Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3);
        account(BOB);
        alice = cluster.node(0).client("alice", "a");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private void account(String jid) throws Exception {
        cluster.node(0)
                .accounts
                .add(jid, "a password that is good", false)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private int stored() {
        return cluster.node(2).tables.rows(TABLE).size();
    }

    /** Sends these and waits until they are stored or refused. */
    private void chats(String... bodies) throws Exception {
        for (String body : bodies) {
            alice.chat(Jid.of(BOB), body);
        }
        alice.expectNothing();
    }

    private static Element delay(Stanza stanza) {
        List<Element> delays = stanza.children().stream()
                .filter(child -> child.is("delay", "urn:xmpp:delay"))
                .toList();
        assertEquals(1, delays.size(), stanza.content().xml());
        return delays.get(0);
    }

    /** Advances the clock in small steps, and lets this client's event loop run after each. */
    private void pass(Peer peer, int seconds) throws Exception {
        for (int i = 0; i < 5 * seconds; i++) {
            cluster.timers.advance(Duration.ofMillis(200));
            peer.on(() -> true);
        }
        peer.on(() -> true);
    }

    /**
     * Expects the ping that a silent client gets after its offline messages. Answering it confirms that they were read.
     */
    private Iq expectPing(Peer peer) throws Exception {
        pass(peer, 36);
        Iq expectPing = assertInstanceOf(Iq.class, peer.expect());
        assertEquals(Iq.Type.GET, expectPing.type());
        assertNotNull(expectPing.child("ping", "urn:xmpp:ping"));
        return expectPing;
    }

    private Peer answer(Peer peer) throws Exception {
        return peer.send(expectPing(peer).result());
    }

    private void expectAndConfirm(Peer peer, String... bodies) throws Exception {
        for (String body : bodies) {
            peer.expectMessage(body);
        }
        answer(peer).expectNothing();
    }

    /** A correction must not arrive before the message that it corrects. */
    @Test
    void newMessagesFollowAllOfflineMessages() throws Exception {
        for (int i = 0; i < 150; i++) {
            alice.chat(Jid.of(BOB), "old " + i);
        }
        alice.expectNothing();
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        for (int i = 0; i < 20; i++) {
            alice.chat(bob.jid, "new " + i);
        }
        for (int i = 0; i < 170; i++) {
            bob.expectMessage(i < 150 ? "old " + i : "new " + (i - 150));
        }
    }

    @Test
    void offlineMessagesArriveOnceAndInOrderOnAnyNode() throws Exception {
        cluster.timers.advance(Duration.ofSeconds(61).plusMillis(5));
        chats("one");
        cluster.timers.advance(Duration.ofSeconds(1));
        chats("two", "three");
        assertEquals(3, stored());
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        Message one = bob.expectMessage("one");
        assertEquals(alice.jid, one.from());
        assertEquals(Jid.of(BOB), one.to());
        assertEquals(Message.Type.CHAT, one.type());
        assertEquals("trestle.test", delay(one).attribute("from"));
        assertEquals("1970-01-01T00:01:01.005Z", delay(one).attribute("stamp"));
        assertEquals("1970-01-01T00:01:02.005Z", delay(bob.expectMessage("two")).attribute("stamp"));
        delay(bob.expectMessage("three"));
        assertEquals(3, stored());
        answer(bob).expectNothing();
        assertEquals(0, stored());
        assertEquals(0, cluster.node(0).tables.rows("of-account.offline-taker").size());
        Peer second = cluster.node(2).client("bob", "second").available(1);
        second.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        second.expectNothing();
        assertEquals(3.0, cluster.node(0).counted("xmpp.offline.stored"));
        assertEquals(3.0, cluster.node(1).counted("xmpp.offline.delivered"));
    }

    @Test
    void onlyEligibleMessagesAreStored() throws Exception {
        Element body = Element.of("body", Namespaces.CLIENT).text("x").build();
        Element composing =
                Element.of("composing", "http://jabber.org/protocol/chatstates").build();
        Element thread = Element.of("thread", Namespaces.CLIENT).text("t").build();
        Element noStore = Element.of("no-store", "urn:xmpp:hints").build();
        Jid bob = Jid.of(BOB);
        alice.send(Message.of(Message.Type.CHAT, null, bob, composing, thread));
        alice.message(Message.Type.HEADLINE, BOB, "news");
        alice.message(Message.Type.ERROR, BOB, "error");
        alice.expectNothing();
        alice.message(Message.Type.GROUPCHAT, BOB, "group");
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        alice.send(Message.of(Message.Type.CHAT, null, bob, body, noStore));
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        alice.message(Message.Type.NORMAL, BOB + "/gone", "to a resource");
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB + "/gone");
        assertEquals(0, stored());
        alice.message(Message.Type.CHAT, BOB + "/gone", "chat");
        alice.message(Message.Type.NORMAL, BOB, "normal");
        alice.send(Message.of(Message.Type.CHAT, null, bob, body, composing));
        alice.expectNothing();
        Peer there = cluster.node(0).client("bob", "b").available(0);
        assertEquals(Jid.of(BOB + "/gone"), there.expectMessage("chat").to());
        assertEquals(Message.Type.NORMAL, there.expectMessage("normal").type());
        expectAndConfirm(there, "x");
    }

    @Test
    void nothingIsStoredForAnUnknownAccount() throws Exception {
        alice.chat(Jid.of("nobody@trestle.test"), "hello");
        alice.expectError(Condition.SERVICE_UNAVAILABLE, "nobody@trestle.test");
        assertEquals(0, stored());
    }

    @Test
    void anAccountsMessagesAreBoundedInNumber() throws Exception {
        account("carol@trestle.test");
        String[] bodies = IntStream.range(0, 200).mapToObj(i -> "body " + i).toArray(String[]::new);
        chats(bodies);
        alice.chat(Jid.of(BOB), "one more");
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        alice.chat(Jid.of("carol@trestle.test"), "somebody else");
        alice.expectNothing();
        assertEquals(201, stored());
        assertEquals(1.0, cluster.node(0).counted("xmpp.offline.refused"));
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        pass(bob, 1);
        for (int i = 0; i < 200; i++) {
            bob.expectMessage("body " + i);
        }
        answer(bob).expectNothing();
        assertEquals(1, stored());
    }

    @Test
    void anAccountsMessagesAreBoundedInBytes() throws Exception {
        String long1 = "x".repeat(250_000);
        chats(long1, long1, long1, long1);
        alice.chat(Jid.of(BOB), long1);
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        chats("a short one fits");
        alice.chat(Jid.of(BOB), "y".repeat(300_000));
        alice.expectError(Condition.SERVICE_UNAVAILABLE, BOB);
        assertEquals(5, stored());
    }

    @Test
    void onlyNonNegativePriorityTakesThem() throws Exception {
        Peer quiet = cluster.node(1).client("bob", "quiet").available(-1);
        chats("hello");
        quiet.expectNothing();
        assertEquals(1, stored());
        quiet.available(0);
        expectAndConfirm(quiet, "hello");
        assertEquals(0, stored());
    }

    @Test
    void aMessageStoredAfterTheLoginIsDelivered() throws Exception {
        // A sender's node that has not yet seen the recipient become available stores the message.
        Peer bob = cluster.node(1).client("bob", "b");
        cluster.log().lag(cluster.node(0).id, true);
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, null));
        bob.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        alice.chat(Jid.of(BOB), "late");
        alice.expectNothing();
        cluster.log().lag(cluster.node(0).id, false);
        expectAndConfirm(bob, "late");
    }

    @Test
    void unconfirmedMessagesAreRedeliveredUnchanged() throws Exception {
        chats("one", "two");
        Peer first = cluster.node(1).client("bob", "b");
        first.enable(true, 30);
        first.available(0);
        String once = first.expectMessage("one").content().xml();
        first.expectMessage("two");
        expectPing(first);
        first.breakConnection();
        cluster.timers.advance(Duration.ofSeconds(31));
        first.on(() -> true);
        assertEquals(0, cluster.node(0).directory.bindings(BOB).size());
        chats("three");
        assertEquals(3, stored());
        Peer next = cluster.node(2).client("bob", "c").available(0);
        assertEquals(once, next.expectMessage("one").content().xml());
        expectAndConfirm(next, "two", "three");
        assertEquals(0, stored());
    }

    /** Scripts log in, read and close their stream without answering pings. */
    @Test
    void aGracefulCloseConfirmsDelivery() throws Exception {
        chats("one", "two");
        Peer script = cluster.node(1).client("bob", "script").available(0);
        script.expectMessage("one");
        script.expectMessage("two");
        script.closeStream();
        assertEquals(0, stored());
        cluster.node(2).client("bob", "b").available(0).expectNothing();
    }

    @Test
    void laterActivityConfirmsDelivery() throws Exception {
        chats("one");
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        bob.expectMessage("one");
        // The client may have sent this before it read the message.
        bob.expectNothing();
        pass(bob, 2);
        assertEquals(1, stored());
        pass(bob, 4);
        bob.expectNothing();
        pass(bob, 60);
        bob.expectNothing();
        assertEquals(0, stored());
    }

    @Test
    void anAcknowledgementConfirmsDelivery() throws Exception {
        chats("one");
        Peer bob = cluster.node(1).client("bob", "b");
        bob.enable(true, 30);
        bob.available(0);
        bob.expectMessage("one");
        pass(bob, 8);
        assertEquals(1, stored(), "it may be on its way");
        // The count covers the client's own presence and the message.
        bob.on(() -> bob.management().acknowledged(2));
        pass(bob, 5);
        assertEquals(0, stored());
        bob.expectNothing();
    }

    /** The client always has at least one unacknowledged stanza. */
    @Test
    void deliveryIsConfirmedDespiteContinuousTraffic() throws Exception {
        chats("one");
        Peer bob = cluster.node(1).client("bob", "b");
        bob.enable(false, 0);
        bob.available(0).expectMessage("one");
        Peer eve = cluster.node(1).client("eve", "e");
        eve.chat(bob.jid, "two").expectNothing();
        bob.expectMessage("two");
        assertEquals(null, bob.acknowledge(2));
        pass(bob, 6);
        assertEquals(0, stored());
    }

    @Test
    void anotherResourceTakesOverFromAFailedOne() throws Exception {
        chats("one", "two");
        Peer first = cluster.node(1).client("bob", "b").available(0);
        Peer second = cluster.node(2).client("bob", "c");
        first.expectMessage("one");
        first.expectMessage("two");
        expectPing(first);
        second.available(0);
        second.expectPresence(Presence.Type.AVAILABLE, first.jid);
        second.expectNothing();
        cluster.kill(cluster.node(1));
        cluster.declareLost(cluster.node(1));
        List<String> came = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            Stanza stanza = second.expect();
            if (stanza instanceof Message message) {
                came.add(message.child("body", Namespaces.CLIENT).text());
            } else {
                assertEquals(first.jid, stanza.from());
            }
        }
        assertEquals(List.of("one", "two"), came);
        answer(second).expectNothing();
        assertEquals(0, stored());
    }

    @Test
    @Timeout(TestCluster.TIMEOUT_SECONDS)
    void oneOfSeveralThatComeTogetherGetsAll() throws Exception {
        chats("one", "two", "three");
        Peer[] peers = new Peer[3];
        for (int i = 0; i < peers.length; i++) {
            peers[i] = cluster.node(i).client("bob", "r" + i);
        }
        for (Peer peer : peers) {
            peer.send(Presence.of(Presence.Type.AVAILABLE, null, null));
        }
        // Each resource receives the presence of all three. One of them receives the messages in between.
        List<String> came = new ArrayList<>();
        Set<Peer> takers = new HashSet<>();
        for (Peer peer : peers) {
            for (int presences = 0; presences < 3; ) {
                if (peer.expect() instanceof Message message) {
                    takers.add(peer);
                    came.add(message.child("body", Namespaces.CLIENT).text());
                } else {
                    presences++;
                }
            }
        }
        // The remaining messages arrive after the third presence.
        for (int i = 0; came.size() < 3; i = (i + 1) % peers.length) {
            if (peers[i].next() instanceof Message message) {
                takers.add(peers[i]);
                came.add(message.child("body", Namespaces.CLIENT).text());
            }
        }
        assertEquals(List.of("one", "two", "three"), came);
        assertEquals(1, takers.size());
        for (Peer peer : peers) { // Resources that log in concurrently can receive each other's presence twice.
            for (Stanza more = peer.next(); more != null; more = peer.next()) {
                assertInstanceOf(Presence.class, more);
            }
        }
        answer(takers.iterator().next()).expectNothing();
        assertEquals(0, stored());
    }

    @Test
    void theySurviveTheNodeThatStoredThem() throws Exception {
        chats("one");
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        expectAndConfirm(cluster.node(1).client("bob", "b").available(0), "one");
    }

    @Test
    void theSenderIsToldWhenTheClusterHasNoRoom() throws Exception {
        Change.Builder bears = Change.of();
        for (int i = 0; i < 3; i++) {
            bears.put("cluster", "memory/" + cluster.node(i).id, "8388608".getBytes(StandardCharsets.US_ASCII));
        }
        assertTrue(commit(bears));
        int others = 0;
        for (int size : new int[] {100_000, 1_000, 1}) {
            while (commit(Change.of().put(TABLE, "other" + others + "@trestle.test/1", new byte[size]))) {
                others++;
            }
        }
        alice.chat(Jid.of(BOB), "hello");
        alice.expectError(Condition.RESOURCE_CONSTRAINT, BOB);
        assertEquals(others, stored());
        assertTrue(commit(Change.of().delete(TABLE, "other0@trestle.test/1")));
        chats("there is room again");
        assertEquals(others, stored());
    }

    private boolean commit(Change.Builder change) throws Exception {
        try {
            return cluster.node(0)
                    .tables
                    .commit(change.build())
                    .toCompletableFuture()
                    .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .applied();
        } catch (ExecutionException refused) {
            assertInstanceOf(StateFullException.class, refused.getCause());
            return false;
        }
    }

    @Test
    void theSenderIsToldWhenTheClusterDoesNotAnswer() throws Exception {
        cluster.log().cut(cluster.node(0).id, true);
        alice.chat(Jid.of(BOB), "hello");
        alice.expectError(Condition.RECIPIENT_UNAVAILABLE, BOB);
        assertEquals(0, stored());
    }

    @Test
    void messagesOfASenderBlockedLaterAreNotDelivered() throws Exception {
        chats("one");
        Peer carol = cluster.node(0).client("carol", "c");
        carol.chat(Jid.of(BOB), "two");
        carol.expectNothing();
        Peer bob = cluster.node(1).client("bob", "b");
        bob.send(Iq.of(
                Iq.Type.SET,
                null,
                null,
                "block",
                Element.of("block", "urn:xmpp:blocking")
                        .child(Element.of("item", "urn:xmpp:blocking")
                                .attribute("jid", "alice@trestle.test")
                                .build())
                        .build()));
        bob.expectIq(Iq.Type.RESULT, "block");
        bob.available(0);
        expectAndConfirm(bob, "two");
        assertEquals(0, stored());
    }

    @Test
    void offlineMessagesAreDeletedWithTheAccount() throws Exception {
        chats("one", "two");
        assertEquals(2, stored());
        cluster.node(1).accounts.del(BOB).toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertEquals(0, stored());
        account(BOB);
        cluster.node(1).client("bob", "b").available(0).expectNothing();
    }

    @Test
    void anUnreadableRowDoesNotBlockDelivery() throws Exception {
        cluster.node(1)
                .tables
                .commit(Change.of().put(TABLE, BOB + "/odd", new byte[] {99}).build())
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        chats("one");
        expectAndConfirm(cluster.node(1).client("bob", "b").available(0), "one");
        assertEquals(0, stored());
    }

    @Test
    void itIsAdvertised() throws Exception {
        alice.send(Iq.of(
                Iq.Type.GET,
                null,
                Jid.of(TestCluster.DOMAIN),
                "d",
                Element.of("query", "http://jabber.org/protocol/disco#info").build()));
        assertTrue(alice.expectIq(Iq.Type.RESULT, "d").content().xml().contains("msgoffline"));
    }
}
