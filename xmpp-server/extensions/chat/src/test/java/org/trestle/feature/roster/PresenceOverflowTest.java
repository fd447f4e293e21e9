package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.pubsub.PubSubClient;
import org.trestle.feature.support.PictureFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Exceeding what a node remembers of presence and rosters causes a resynchronization or an error. */
final class PresenceOverflowTest extends PictureFixture {
    @Test
    @Tag("slow")
    @Tag("selection")
    void aSessionThatHasMissedTooManyRosterChangesMustLogInAgain() throws Exception {
        String id = enabled(alice);
        requestRoster(alice);
        int count = received(alice).size();
        loseNode(0);
        PubSubClient desk = new PubSubClient(cluster.node(1).client("alice", "desk"));
        for (int i = 0; i < 2_000; i++) {
            for (String subscription : List.of("none", "remove")) {
                desk.set("<query xmlns='jabber:iq:roster'><item jid='u" + i + "@example.org' subscription='"
                        + subscription + "'/></query>");
            }
        }
        Peer fresh = new Peer(cluster.loop(), alice.jid.bare());
        // The session ends when it is restored, which may precede the answer to the resumption.
        if (!(alice.resume(cluster.node(2), fresh, id, count) instanceof ResumeResult.Failed)) {
            assertEquals(StreamError.Condition.RESET, fresh.ended().condition());
        }
    }

    @Test
    void aSessionWhoseDeparturesAFullCacheHasForgottenStartsOver() throws Exception {
        restartWithoutMemoryForPresence();
        String id = enabled(alice);
        Peer phone = cluster.node(1).client("bob", "phone");
        subscribe(alice, bob);
        for (Peer each : List.of(alice, bob, phone)) {
            status(each, "here");
        }
        awaitAvailable(alice, Map.of(bob.jid, "here", phone.jid, "here"));
        loseNode(0);
        bob.closeStream();
        cluster.settle();
        pass(1);
        alice = resume(alice, id, cluster.node(2));
        awaitAvailable(alice, Map.of(phone.jid, "here"));
        assertTrue(received(alice, Presence.Type.UNAVAILABLE).stream()
                .anyMatch(each -> bob.jid.bare().equals(each.from())));
    }

    @Test
    void presenceBetweenComponentsThatCannotBeTrackedIsRefused() throws Exception {
        restartWithoutMemoryForPresence();
        Peer recipient = cluster.node(2).component("cb1");
        Peer sender = cluster.node(0).component("cb2");
        sender.send(Presence.of(Presence.Type.AVAILABLE, sender.jid, recipient.jid))
                .chat(recipient.jid, "next");
        assertTrue(sender.expect().content().xml().contains("cannot track more presence"));
        recipient.expectMessage("next");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aBridgeThatReconnectsAfterTooManyDeparturesGetsAnError() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        Peer sender = cluster.node(0).component("cb2");
        pass(3);
        for (int i = 0; i <= 2_000; i++) {
            for (Presence.Type type : List.of(Presence.Type.AVAILABLE, Presence.Type.UNAVAILABLE)) {
                sender.send(Presence.of(type, sender.jid, Jid.of(i + "@" + bridge.jid)));
                bridge.expectPresence(type, sender.jid);
            }
        }

        bridge.breakConnection();
        Peer next = cluster.node(0).component("cb1");
        pass(3);

        awaitError(next, "missed more departures");
    }

    private void awaitError(Peer peer, String text) throws Exception {
        TestCluster.awaitCondition(
                "an error says: " + text,
                () -> received(peer).stream()
                        .anyMatch(each -> each.isError() && each.content().xml().contains(text)));
    }

    @Test
    void aBridgeWhoseResultsDidNotFitIntoItsQueueGetsAnError() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        Peer sender = cluster.node(0).component("cb2");
        bridge.breakConnection();
        cluster.settle();
        Element large =
                Element.of("act", "urn:example").text("x".repeat(200_000)).build();
        Iq result = Iq.of(Iq.Type.RESULT, null, bridge.jid, "large", large);
        for (int i = 0; i < 180; i++) {
            sender.send(result);
        }
        cluster.settle();

        Peer next = cluster.node(0).component("cb1");
        next.expectIq(Iq.Type.RESULT, "large");
        cluster.settle();
        pass(2);

        awaitError(next, "repeat the unanswered requests");
    }

    @Test
    void directedPresenceForAUserThatCannotBeTrackedIsRefused() throws Exception {
        restartWithoutMemoryForPresence();

        send(alice, presence(Presence.Type.AVAILABLE, bob.jid, "here"));

        awaitError(alice, "cannot track more presence");
        assertEquals(Map.of(), available(bob));
    }

    private void restartWithoutMemoryForPresence() throws Exception {
        SessionLimits usual = SessionLimits.DEFAULT;
        MemoryLimits memory = usual.memory();
        cluster.close();
        cluster = new TestCluster(
                        3,
                        new SessionLimits(
                                usual.maxSessions(),
                                usual.maxDirected(),
                                usual.maxExcessBytes(),
                                usual.maxTrackedPresences(),
                                usual.maxPause(),
                                usual.slowReaderTimeout(),
                                usual.idleTimeout(),
                                usual.pingTimeout(),
                                usual.management(),
                                new MemoryLimits(
                                        memory.sessions(), memory.output(), memory.replicas(), memory.routing(), 100),
                                usual.capacity()))
                .withReplication();
        alice = cluster.node(0).client("alice", "a");
        bob = cluster.node(1).client("bob", "b");
    }
}
