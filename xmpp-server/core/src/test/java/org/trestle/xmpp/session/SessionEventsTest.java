package org.trestle.xmpp.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.handover.HandoverOutcome;
import org.trestle.xmpp.handover.Muc;
import org.trestle.xmpp.stream.UserEventListener;

final class SessionEventsTest {
    private static final Jid SEAT = Jid.of("standup@cb1.trestle.test/alice");
    private static final String USER = "<x xmlns='http://jabber.org/protocol/muc#user'>%s</x>";

    private final List<String> events = new CopyOnWriteArrayList<>();
    private final List<String> ofBridge = new CopyOnWriteArrayList<>();
    private final List<String> removals = new CopyOnWriteArrayList<>();
    private TestCluster cluster;
    private Peer alice;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3).withReplication();
        cluster.userEvents = new UserEventListener() {
            @Override
            public void record(Jid user, boolean isAnonymous, Kind kind, Supplier<String> text) {
                (user.local() == null ? ofBridge : events).add(kind.label() + ": " + text.get());
            }

            @Override
            public void onRemovedByCluster(Jid call, String cause) {
                removals.add(call + ": " + cause);
            }
        };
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
        assertEquals(List.of(), removals);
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
        assertEquals(List.of(SEAT.bare() + ": the bridge had gone"), removals);
        cluster.timers.advance(Duration.ofSeconds(1));
        cluster.settle();
        assertLinesMatch(
                List.of(
                        "connection: the peer at .* connected",
                        "connection: the peer at .* disconnected: .*",
                        "returned: .* went back to their senders .not-connected: 1."),
                List.copyOf(ofBridge));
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

    @Test
    void theEndOfADisabledAccountsSessionNamesThatCause() throws Exception {
        String account = alice.jid.bare().toString();
        TestCluster.await(cluster.node(0).accounts.add(account, "secret", false));
        TestCluster.await(cluster.node(0).accounts.enable(account, false));
        assertEvents("end: ended: .* because the account was disabled.");
    }

    @Test
    void aRemovalByAHandoverOnAnotherNodeIsTheClusters() throws Exception {
        join();
        String reason = HandoverOutcome.REFUSED.reason();
        cluster.node(1).internals().router().route(Muc.removal(SEAT, alice.jid, reason), null);
        assertEvents("call: was removed from " + SEAT + " by the cluster, because " + reason);
        assertEquals(List.of(SEAT.bare() + ": " + reason), removals);
    }

    @Test
    void theEndOfHerSessionIsADepartureFromHerCall() throws Exception {
        join();
        alice.closeStream();
        cluster.settle();
        assertTrue(events.contains("call: left " + SEAT + ", because the session has ended"), events::toString);
    }
}
