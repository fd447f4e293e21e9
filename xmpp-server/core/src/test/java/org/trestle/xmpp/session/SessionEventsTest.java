package org.trestle.xmpp.session;

import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

final class SessionEventsTest {
    private static final Jid SEAT = Jid.of("standup@cb1.trestle.test/alice");
    private static final String USER = "<x xmlns='http://jabber.org/protocol/muc#user'>%s</x>";

    private final List<String> events = new CopyOnWriteArrayList<>();
    private TestCluster cluster;
    private Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3).withReplication();
        cluster.userEvents = (user, isAnonymous, kind, text) -> events.add(kind.label() + ": " + text.get());
        alice = cluster.node(0).client("alice", "a");
        assertEvents("login: logged in from .*");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private void assertEvents(String... expected) throws Exception {
        cluster.settle();
        assertLinesMatch(List.of(expected), List.copyOf(events));
        events.clear();
    }

    private Peer join() throws Exception {
        Peer bridge = cluster.node(1).component("cb1");
        for (int joinAndChangeOfStatus = 0; joinAndChangeOfStatus < 2; joinAndChangeOfStatus++) {
            alice.send(Presence.of(Presence.Type.AVAILABLE, null, SEAT));
            bridge.expect();
            bridge.send(Presence.of(Presence.Type.AVAILABLE, SEAT, alice.jid));
            alice.expect();
        }
        assertEvents("call: asked to join " + SEAT, "call: joined " + SEAT);
        return bridge;
    }

    @Test
    void aKickIsRecordedWithoutItsTextAndAnotherDepartureIsNot() throws Exception {
        Peer bridge = join();
        Jid bob = Jid.of("standup@cb1.trestle.test/bob");
        bridge.send(Presence.of(Presence.Type.AVAILABLE, bob, alice.jid));
        bridge.send(Presence.of(Presence.Type.UNAVAILABLE, bob, alice.jid));
        bridge.send(Presence.of(
                Presence.Type.UNAVAILABLE,
                SEAT,
                alice.jid,
                Element.parse(USER.formatted("<item><reason>private</reason></item><status code='307'/>"))));
        assertEvents("call: was removed from " + SEAT + " by the bridge (kicked)");
    }

    @Test
    void herOwnDepartureIsNoRemoval() throws Exception {
        Peer bridge = join();
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, SEAT));
        bridge.expect();
        bridge.send(Presence.of(Presence.Type.UNAVAILABLE, SEAT, alice.jid));
        assertEvents("call: left " + SEAT);
    }

    @Test
    void theEndOfTheBridgeRemovesHerAndReturnsHerStanzas() throws Exception {
        join().closeStream();
        alice.expect();
        alice.chat(SEAT, "private");
        alice.expect();
        assertEvents(
                "call: was removed from " + SEAT + " by the cluster, because the bridge had gone.*",
                "returned: a message to " + SEAT + " came back: not-connected");
    }

    @Test
    void aDetachedSessionEndsWithItsRealCause() throws Exception {
        alice.enable(true, 60);
        alice.breakConnection();
        assertEvents("connection: lost its connection, and can resume: the connection was closed");
        cluster.timers.advance(Duration.ofSeconds(61));
        assertEvents("end: ended: the client did not resume it in time");
    }

    @Test
    void oneSurvivorRecordsTheLossOfHerNode() throws Exception {
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        TestCluster.awaitCondition("the end of the session", () -> events.size() >= 2);
        assertEvents("connection: lost its connection: its node .* was lost .*", "end: ended: it was not resumed .*");
    }
}
