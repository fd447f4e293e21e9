package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.StreamError;

/** Exceeding what a node remembers of presence and rosters causes a resynchronization, an error or a warning. */
final class PresenceOverflowTest extends PictureFixture {
    @Test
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
        alice.resume(cluster.node(2), fresh, id, count);
        assertEquals(StreamError.Condition.RESET, fresh.ended().condition());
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
        cluster.settleAll();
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
    void aBridgeThatReconnectsAfterTooManyDeparturesIsReported() throws Exception {
        Peer bridge = cluster.node(0).component("cb1");
        Peer sender = cluster.node(0).component("cb2");
        pass(3);
        for (int i = 0; i <= 2_000; i++) {
            for (Presence.Type type : List.of(Presence.Type.AVAILABLE, Presence.Type.UNAVAILABLE)) {
                sender.send(Presence.of(type, sender.jid, Jid.of(i + "@" + bridge.jid)));
                bridge.expectPresence(type, sender.jid);
            }
        }
        Logger log = (Logger) LoggerFactory.getLogger("org.trestle.xmpp.route.delivery.ComponentDepartureAnnouncer");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        try {
            bridge.breakConnection();
            cluster.node(0).component("cb1");
            pass(3);
        } finally {
            log.detachAppender(lines);
        }
        assertTrue(lines.list
                .get(0)
                .getFormattedMessage()
                .contains(bridge.jid + " has reconnected after more departures"));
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
