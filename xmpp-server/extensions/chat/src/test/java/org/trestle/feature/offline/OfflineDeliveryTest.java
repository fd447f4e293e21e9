package org.trestle.feature.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests the delivery and confirmation of offline messages (XEP-0160). */
@Tag("slow")
@Tag("selection")
final class OfflineDeliveryTest extends OfflineFixture {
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
    void onlyAResourceWithNonNegativePriorityReceivesThem() throws Exception {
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
        assertEquals(1, stored(), "the message may be in flight");
        // The count covers the client's own presence and the message.
        bob.on(() -> bob.management().acknowledged(2));
        pass(bob, 5);
        assertEquals(0, stored());
        bob.expectNothing();
    }

    /** A failure of the node before the deletion would repeat the message. */
    @Test
    void aPromptAcknowledgementDeletesTheMessagePromptly() throws Exception {
        chats("one");
        Peer bob = cluster.node(1).client("bob", "b");
        bob.enable(true, 30);
        bob.available(0).expectMessage("one");
        bob.acknowledge(2);
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(200));
        cluster.settle();
        assertEquals(0, stored());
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
        List<String> received = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            Stanza stanza = second.expect();
            if (stanza instanceof Message message) {
                received.add(message.child("body", Namespaces.CLIENT).text());
            } else {
                assertEquals(first.jid, stanza.from());
            }
        }
        assertEquals(List.of("one", "two"), received);
        answer(second).expectNothing();
        assertEquals(0, stored());
    }

    @Test
    @Timeout(TestCluster.TIMEOUT_SECONDS)
    void oneOfSeveralSimultaneousResourcesReceivesAll() throws Exception {
        chats("one", "two", "three");
        Peer[] peers = new Peer[3];
        for (int i = 0; i < peers.length; i++) {
            peers[i] = cluster.node(i).client("bob", "r" + i);
            // Resources that log in concurrently can receive each other's presence twice, and at any time.
            peers[i].ignoresPresence = true;
        }
        for (Peer peer : peers) {
            peer.send(Presence.of(Presence.Type.AVAILABLE, null, null));
        }
        TestCluster.awaitCondition(
                "a resource has a message", () -> Stream.of(peers).anyMatch(peer -> !peer.inbox.isEmpty()));
        Peer taker = Stream.of(peers)
                .filter(peer -> !peer.inbox.isEmpty())
                .findFirst()
                .orElseThrow();
        expectAndConfirm(taker, "one", "two", "three");
        cluster.settle();
        for (Peer peer : peers) {
            peer.expectNothing();
        }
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
}
