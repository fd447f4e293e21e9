package org.trestle.operations.diagnostics.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterSessionDirectory.Cause;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;

/** Tests how call bridge connections and disconnections in the session directory are recorded. */
final class JournalRecorderTest {
    private static final NodeId ONE = new NodeId("1f00000000000001");
    private static final NodeId TWO = new NodeId("2f00000000000002");
    private static final NodeId THREE = new NodeId("3f00000000000003");
    private static final String BRIDGE = "cb1.example.com";

    /** The newest connection is first. */
    private final List<ComponentConnectionEntry> connections = new ArrayList<>();

    private final SimTimers timers = new SimTimers();
    private final Instant start = timers.now();
    private final List<JournalEntry> noted = new ArrayList<>();
    private boolean serving = true;
    private boolean isPool;
    private JournalRecorder recorder = newRecorder();

    private JournalRecorder newRecorder() {
        return new JournalRecorder(
                cluster(), jid -> isPool, node -> "xmpp" + node.value().charAt(0), timers, noted::add, jid -> {
                    JournalStore store = new JournalStore();
                    noted.forEach(store::add);
                    return store.openLoss(jid);
                });
    }

    private List<String> lines() {
        return new Timeline(noted)
                .events().stream().map(JournalReport::describe).toList();
    }

    private Cluster cluster() {
        ClusterSessionDirectory directory = (ClusterSessionDirectory) Proxy.newProxyInstance(
                JournalRecorderTest.class.getClassLoader(),
                new Class<?>[] {ClusterSessionDirectory.class},
                (proxy, method, arguments) -> method.getName().equals("attachments")
                        ? connections
                        : connections.stream().findFirst().orElse(null));
        return (Cluster) Proxy.newProxyInstance(
                JournalRecorderTest.class.getClassLoader(),
                new Class<?>[] {Cluster.class},
                (proxy, method, arguments) -> method.getName().equals("directory") ? directory : (Object) serving);
    }

    private void connects(NodeId node, long index) {
        ComponentConnectionEntry attachment = new ComponentConnectionEntry(BRIDGE, node, "c" + index, index);
        connections.add(0, attachment);
        recorder.attached(attachment);
    }

    /** Ends the connection at this position, of which 0 is the active one. */
    private void leaves(Cause cause, int position) {
        recorder.detached(connections.remove(position), cause);
        timers.advance(Duration.ofMillis(700));
    }

    @Test
    void theConnectionsOfAPoolAreNoFailover() {
        isPool = true;
        connects(ONE, 5);
        leaves(Cause.NODE_LOST, 0);
        connects(TWO, 9);
        assertEquals(List.of(), noted);
    }

    @Test
    void aCallBridgeThatChangesItsNodeIsRecordedAsMoved() {
        connects(ONE, 5);
        leaves(Cause.CLOSED, 0);
        connects(TWO, 9);
        leaves(Cause.CLOSED, 0);
        connects(TWO, 12); // only the call bridge was restarted
        assertEquals(
                List.of(new BridgeFailoverJournalEntry(
                        BRIDGE, "5>9", start.plusMillis(700), "xmpp1", "xmpp2", Duration.ofMillis(700))),
                noted);
    }

    @Test
    void aCallBridgeThatLosesItsNodeIsAbsentUntilItReconnects() {
        connects(ONE, 5);
        leaves(Cause.NODE_LOST, 0);
        connects(ONE, 9);
        BridgeFailoverJournalEntry lost = new BridgeFailoverJournalEntry(BRIDGE, "5>", start, "xmpp1", null, null);
        BridgeFailoverJournalEntry back = new BridgeFailoverJournalEntry(
                BRIDGE, "5>9", start.plusMillis(700), "xmpp1", "xmpp1", Duration.ofMillis(700));
        assertEquals(List.of(lost, back), noted);
        assertEquals(
                1,
                new Timeline(List.of(new LeaderElectionJournalEntry(1, "", "", start, null, null, null), lost, back))
                        .summaries(Instant.MIN, 1)
                        .get(0)
                        .events()
                        .size());
    }

    @Test
    void aStandbyTakesOverAtOnce() {
        connects(ONE, 5);
        connects(TWO, 9);
        leaves(Cause.NODE_LOST, 0);
        assertEquals(List.of(new BridgeFailoverJournalEntry(BRIDGE, "9>5", start, "xmpp2", "xmpp1", null)), noted);
    }

    @Test
    void aDrainNamesTheDrainedNodeAndNotTheReplacementConnection() {
        connects(ONE, 5);
        connects(TWO, 9);
        leaves(Cause.CLOSED, 1);
        connects(THREE, 12);
        timers.advance(Duration.ofSeconds(5));
        assertEquals(List.of(new BridgeFailoverJournalEntry(BRIDGE, "5>9", start, "xmpp1", "xmpp2", null)), noted);
    }

    @Test
    void theStartAndStopOfAConnectorAreNoFailover() {
        connects(ONE, 5);
        connects(TWO, 9);
        leaves(Cause.CLOSED, 0);
        leaves(Cause.CLOSED, 0);
        timers.advance(Duration.ofSeconds(5));
        assertEquals(List.of(), noted);
    }

    @Test
    void eventsReplayedAfterAStartAreNotRecorded() {
        serving = false;
        connects(ONE, 5);
        leaves(Cause.NODE_LOST, 0);
        connects(TWO, 9);
        assertEquals(List.of(), noted);
    }

    @Test
    void aDrainedBridgeIsAbsentUntilItReturnsToTheRestartedNode() {
        connects(ONE, 5);
        leaves(Cause.INTERRUPTED, 0);
        assertEquals(List.of(BRIDGE + " lost its connection to xmpp1 and has not reconnected"), lines());
        recorder = newRecorder();
        connects(ONE, 9);
        assertEquals(List.of(BRIDGE + " is back on xmpp1, after 700 ms without a connection"), lines());
    }

    @Test
    void theLossOfASpareConnectionIsNoMove() {
        connects(ONE, 5);
        connects(TWO, 9);
        leaves(Cause.NODE_LOST, 1);
        assertEquals(List.of(BRIDGE + " lost its spare connection to xmpp1 and stays on xmpp2"), lines());
    }

    @Test
    void aNewBridgeDoesNotContinueADeletedOne() {
        connects(ONE, 5);
        leaves(Cause.CLOSED, 0);
        recorder.forgetDeleted(jid -> false);
        connects(TWO, 9);
        assertEquals(List.of(), noted);
    }
}
