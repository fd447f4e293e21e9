package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Stanzas sent to an isolated node are rerouted, stored or bounced once the node is declared lost. */
final class CutOffTest {
    private static final Jid BOB = Jid.of("bob@trestle.test");

    private TestCluster cluster;
    private Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3);
        cluster.node(0)
                .accounts
                .add(BOB.toString(), "a password that is good", false)
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        alice = cluster.node(0).client("alice", "a");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private static Iq ping(Jid to, String id) {
        return Iq.of(
                Iq.Type.GET, null, to, id, Element.of("ping", "urn:xmpp:ping").build());
    }

    /** Returns the bodies of the next messages, skipping the pings with which the offline store confirms delivery. */
    private static List<String> bodies(Peer peer, int count) throws Exception {
        List<String> bodies = new ArrayList<>();
        while (bodies.size() < count) {
            Stanza stanza = peer.expect();
            if (stanza instanceof Message message) {
                Element body = message.child("body", Namespaces.CLIENT);
                assertNotNull(body);
                bodies.add(body.text());
                assertNotNull(message.child("delay", "urn:xmpp:delay"), "the message has a delay stamp");
            } else {
                peer.send(assertInstanceOf(Iq.class, stanza).result());
            }
        }
        return bodies;
    }

    private void lose(int node) throws Exception {
        cluster.declareLost(cluster.node(node));
        cluster.settle();
    }

    @Test
    void messagesAreStoredInTheirOrder() throws Exception {
        Peer bob = cluster.node(2).client("bob", "b").available(0);
        cluster.cutOff(cluster.node(2));
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            sent.add("m" + i);
            alice.chat(i % 2 == 0 ? bob.jid : BOB, "m" + i);
        }
        alice.expectNothing();
        lose(2);
        Peer later = cluster.node(1).client("bob", "b").available(0);
        assertEquals(sent, bodies(later, 50));
        alice.expectNothing();
    }

    @Test
    void aClientThatHasConnectedElsewhereGetsThem() throws Exception {
        Peer bob = cluster.node(2).client("bob", "b").available(0);
        cluster.cutOff(cluster.node(2));
        alice.chat(bob.jid, "one");
        alice.chat(bob.jid, "two");
        alice.expectNothing();
        Peer again = cluster.node(1).client("bob", "b").available(0);
        again.send(Iq.of(
                Iq.Type.SET,
                null,
                null,
                "carbons",
                Element.of("enable", "urn:xmpp:carbons:2").build()));
        again.expectIq(Iq.Type.RESULT, "carbons");
        lose(2);
        assertEquals(List.of("one", "two"), bodies(again, 2));
        again.expectNothing();
        alice.expectNothing();
    }

    @Test
    void aMessageThatAnotherResourceReceivedIsNotRerouted() throws Exception {
        Peer lost = cluster.node(2).client("bob", "b").available(0);
        Peer phone = cluster.node(1).client("bob", "phone").available(0);
        phone.expectPresence(Presence.Type.AVAILABLE, lost.jid);
        cluster.cutOff(cluster.node(2));
        alice.chat(BOB, "to both");
        phone.expectMessage("to both");
        lose(2);
        phone.expectPresence(Presence.Type.UNAVAILABLE, lost.jid);
        phone.expectNothing();
        alice.expectNothing();
    }

    @Test
    void ofTwoCopiesThatWereLostTogetherOneIsKept() throws Exception {
        Peer one = cluster.node(2).client("bob", "one").available(0);
        Peer two = cluster.node(2).client("bob", "two").available(0);
        one.expectPresence(Presence.Type.AVAILABLE, two.jid);
        cluster.cutOff(cluster.node(2));
        alice.chat(BOB, "first");
        alice.chat(BOB, "second");
        alice.expectNothing();
        lose(2);
        Peer later = cluster.node(1).client("bob", "later").available(0);
        assertEquals(List.of("first", "second"), bodies(later, 2));
        later.expectNothing();
        alice.expectNothing();
    }

    @Test
    void twoCopiesAreNotSentAgainOnceTheirNodeHasConfirmedThem() throws Exception {
        Peer one = cluster.node(2).client("bob", "one").available(0);
        Peer two = cluster.node(2).client("bob", "two").available(0);
        one.expectPresence(Presence.Type.AVAILABLE, two.jid);
        alice.chat(BOB, "received");
        one.expectMessage("received");
        cluster.settle();
        cluster.timers.advance(Duration.ofMillis(100));
        cluster.settle();

        cluster.cutOff(cluster.node(2));
        alice.chat(BOB, "lost");
        alice.expectNothing();
        lose(2);

        assertEquals(
                List.of("lost"), bodies(cluster.node(1).client("bob", "later").available(0), 1));
    }

    @Test
    void requestsToClientsAreBouncedAndComponentStanzasAreResent() throws Exception {
        // An archived message would wait, with all later stanzas, until the direct ones are confirmed or returned.
        cluster.archives(false);
        Peer bob = cluster.node(2).client("bob", "b").available(0);
        Peer standby = cluster.node(1).component("cb1");
        Peer active = cluster.node(2).component("cb1");
        cluster.cutOff(cluster.node(2));
        alice.send(ping(bob.jid, "to bob"));
        alice.send(ping(active.jid, "to cb1"));
        alice.chat(active.jid, "to the bridge");
        alice.message(Message.Type.NORMAL, bob.jid.toString(), "normal");
        alice.expectNothing();
        lose(2);
        // The order and the conditions depend on whether the standby has ended Bob's session before the stanzas are
        // returned.
        List<Stanza> errors = List.of(alice.expect(), alice.expect());
        assertTrue(errors.stream().allMatch(each -> each.isError() && bob.jid.equals(each.from())), errors::toString);
        Stanza request = errors.get(errors.get(0) instanceof Iq ? 0 : 1);
        assertEquals("to bob", request.id());
        assertTrue(request.children().toString().contains("may or may not have been delivered"));
        alice.expectNothing();
        standby.expectIq(Iq.Type.GET, "to cb1");
        standby.expectMessage("to the bridge");
    }

    @Test
    void aResponseIsForwardedToAComponentThatMoved() throws Exception {
        Peer standby = cluster.node(1).component("cb1");
        Peer active = cluster.node(2).component("cb1");
        active.send(ping(alice.jid, "asked").withFrom(active.jid));
        Iq question = alice.expectIq(Iq.Type.GET, "asked");
        cluster.cutOff(cluster.node(2));
        alice.send(question.result());
        alice.expectNothing();
        lose(2);
        standby.expectIq(Iq.Type.RESULT, "asked");
        standby.expectNothing();
    }
}
