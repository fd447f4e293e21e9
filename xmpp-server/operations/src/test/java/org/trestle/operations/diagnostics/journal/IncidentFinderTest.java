package org.trestle.operations.diagnostics.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.cluster.api.NodeDownReason.CUT_OFF;
import static org.trestle.cluster.api.NodeDownReason.DISK_FULL;
import static org.trestle.cluster.api.NodeDownReason.KILLED;
import static org.trestle.cluster.api.NodeDownReason.SILENT;
import static org.trestle.cluster.api.NodeDownReason.STOOD_STILL;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;

/** The nodes a, b and c have served since second 0, and a leads. */
final class IncidentFinderTest {
    private final JournalStore store = new JournalStore();
    private final Map<String, Integer> epochs = new HashMap<>();
    private Set<String> members = Set.of("a", "b", "c");
    private boolean serving = true;

    @BeforeEach
    void start() {
        elect("a", 0, null);
        up(0, "a", "b", "c");
    }

    private void elect(String leader, int second, @Nullable Integer observedGap) {
        store.add(new LeaderElectionJournalEntry(
                second,
                leader,
                leader,
                Instant.ofEpochSecond(second),
                null,
                observedGap == null ? null : Duration.ofSeconds(observedGap),
                null));
    }

    private void up(int second, String... nodes) {
        for (String node : nodes) {
            epochs.put(node, second);
            store.add(new NodeUptimeJournalEntry(node, node, second, Instant.ofEpochSecond(second), null, null));
        }
    }

    private void down(int second, NodeDownReason reason, String... nodes) {
        for (String node : nodes) {
            store.add(new NodeUptimeJournalEntry(
                    node, node, epochs.getOrDefault(node, 0), null, Instant.ofEpochSecond(second), reason));
        }
    }

    private List<Incident> incidents() {
        return new IncidentFinder(
                        new Timeline(store.all()),
                        new IncidentFinder.Present(Instant.ofEpochSecond(1000), members, serving),
                        Duration.ofSeconds(2))
                .incidents(Instant.MIN, 10);
    }

    private void assertIncidents(String... expected) {
        assertEquals(
                List.of(expected),
                incidents().stream()
                        .map(each -> each.cause().about() + " " + each.cause().reason() + " " + each.duration()
                                + (each.ongoing() ? " so far, " : ", ") + each.effect() + " " + each.outage()
                                + ", leaderless " + each.leaderless())
                        .toList());
    }

    @Test
    void formingAClusterIsNoIncident() {
        assertIncidents();
    }

    @Test
    void anOutageLastsFromTheLeadersEndWhateverAnObserverMeasured() {
        down(90, DISK_FULL, "b");
        down(100, KILLED, "a");
        down(100, CUT_OFF, "c");
        down(120, DISK_FULL, "b");
        elect("c", 340, 9);
        up(341, "a", "c");
        up(400, "b");
        store.add(new BridgeFailoverJournalEntry(
                "cb", "1>2", Instant.ofEpochSecond(343), "a", "c", Duration.ofSeconds(2)));
        assertIncidents("b DISK_FULL PT5M10S, OUTAGE PT4M1S, leaderless PT4M");
        assertEquals(
                List.of(
                        "100 node-lost a null",
                        "100 node-lost c null",
                        "340 leader-elected c null",
                        "341 node-back a PT4M1S",
                        "341 node-back c PT4M1S",
                        "343 bridge-moved cb PT4M3S",
                        "400 node-back b PT5M10S"),
                incidents().get(0).events().stream()
                        .map(each -> each.at().getEpochSecond() + " " + each.type() + " " + each.about() + " "
                                + each.outage())
                        .sorted()
                        .toList());
    }

    @Test
    void aShortOutageIsMeasuredFromTheLossOfTheQuorum() {
        down(97, KILLED, "a", "b");
        down(100, CUT_OFF, "c");
        elect("c", 110, 1);
        up(111, "a", "b", "c");
        assertEquals(Duration.ofSeconds(10), incidents().get(0).leaderless());
        assertEquals(
                Duration.ofSeconds(10),
                new Timeline(store.all()).elections(1).get(0).gap());
    }

    @Test
    void electionsAfterWhichNoNodeServesDoNotDivideAnOutage() {
        down(100, CUT_OFF, "a");
        down(101, KILLED, "b", "c");
        for (int second = 110; second <= 350; second += 10) {
            elect("a", second, 9);
        }
        up(351, "a", "b", "c");
        assertIncidents("b KILLED PT4M11S, OUTAGE PT4M11S, leaderless PT4M10S");
        assertEquals(
                1,
                incidents().get(0).events().stream()
                        .filter(each -> each.type().equals("leader-elected"))
                        .count());
        assertEquals(
                StepDownOrOutageReason.CUT_OFF,
                new Timeline(store.all()).summaries(Instant.MIN, 2).get(1).reason());
    }

    @Test
    void aPowerFailureIsMeasuredAlthoughTheLeaderNeverReturns() {
        down(99, KILLED, "b");
        down(100, KILLED, "c");
        elect("b", 340, null);
        up(341, "b", "c");
        down(344, SILENT, "a");
        assertIncidents("b KILLED PT15M1S so far, OUTAGE PT4M1S, leaderless PT4M");
        assertEquals(
                List.of(Instant.ofEpochSecond(100)),
                incidents().get(0).events().stream()
                        .filter(each -> each.about().equals("a"))
                        .map(Timeline.Event::at)
                        .toList());
    }

    @Test
    void failoversAndLeaderChangesAreSeparateIncidentsWithoutAnOutage() {
        down(100, KILLED, "a");
        elect("b", 101, 1);
        up(130, "a");
        elect("c", 500, 1);
        assertIncidents("b LATE PT1S, NONE PT0S, leaderless PT1S", "a KILLED PT30S, FAILOVER PT0S, leaderless PT1S");
    }

    @Test
    void aPauseOfAllNodesIsAnOutageWithoutAnElection() {
        down(99, STOOD_STILL, "a");
        down(100, STOOD_STILL, "b", "c");
        up(160, "a", "b", "c");
        assertIncidents("a STOOD_STILL PT1M1S, OUTAGE PT1M, leaderless PT0S");
    }

    @Test
    void anIncidentEndsWhenItsNodeIsRemoved() {
        down(100, KILLED, "c");
        assertIncidents("c KILLED PT15M so far, FAILOVER PT0S, leaderless PT0S");
        members = Set.of("a", "b");
        assertIncidents("c KILLED null, FAILOVER PT0S, leaderless PT0S");
    }

    @Test
    void anIsolatedNodeDoesNotSpeakForTheOthers() {
        down(100, CUT_OFF, "c");
        serving = false;
        assertIncidents("c CUT_OFF PT15M so far, NO_QUORUM PT0S, leaderless PT0S");
    }

    @Test
    void onlyTheLatestEpochExplainsAnAbsence() {
        NodeId node = new NodeId("1f00000000000001");
        down(100, DISK_FULL, node.value());
        assertEquals(DISK_FULL, store.ending(node));
        up(200, node.value());
        assertNull(store.ending(node));
    }

    private void removeAt(int second, String node, String... calls) {
        SimTimers timers = new SimTimers();
        List<JournalEntry> recorded = new ArrayList<>();
        EndedCallsRecorder recorder = new EndedCallsRecorder(() -> new NodeId(node), timers, recorded::add);
        Stream.of(calls).forEach(call -> recorder.onRemoved(Jid.of(call + "@cb3.test"), "the bridge had gone"));
        for (JournalEntry entry : recorded) {
            List<String> row = new ArrayList<>(entry.row());
            row.set(3, Instant.ofEpochSecond(second).toString());
            store.add(List.of(row));
        }
    }

    private List<String> text() {
        return JournalReport.INCIDENTS
                .text(new JournalReport.Incidents(incidents(), List.of()))
                .lines()
                .toList();
    }

    @Test
    void callsThatEndAfterADrainAloneAreAnIncident() {
        store.add(new NodeDrainJournalEntry("b", 7, Instant.ofEpochSecond(100)));
        store.add(new BridgeFailoverJournalEntry("cb3.test", "5>", Instant.ofEpochSecond(101), "b", null, null));
        removeAt(161, "1f00000000000001", "standup", "review");
        removeAt(162, "3f00000000000003", "standup");
        assertLinesMatch(
                List.of(
                        ".*  b was drained",
                        "  Duration: .*",
                        "  Effect: 2 calls of cb3.test ended for 3 participants; any clients of b had to reconnect",
                        ".*  cb3.test lost its connection to b and has not reconnected",
                        ".*  cb3.test: 2 calls ended for 3 participants, because the bridge had gone: review@cb3.test, standup@cb3.test"),
                text());
    }

    @Test
    void aRestartThatEndsACallHasNotKeptServing() {
        down(100, NodeDownReason.STOPPED, "b");
        removeAt(110, "1f00000000000001", "standup");
        up(120, "b");
        assertEquals(
                "  Effect: 1 call of cb3.test ended for 1 participant; any clients of b had to reconnect",
                text().get(2));
    }

    @Test
    void callsBeyondTheNamedOnesAreCountedAsALowerBound() {
        removeAt(
                100,
                "1f00000000000001",
                IntStream.range(0, 15).mapToObj(i -> "c" + i).toArray(String[]::new));
        removeAt(100, "3f00000000000003", "c14");
        assertEquals("  Effect: at least 15 calls of cb3.test ended for 16 participants", text().get(2));
    }

    @Test
    void theDrainOfTheLeaderDisconnectsItsClients() {
        store.add(new NodeDrainJournalEntry("a", 7, Instant.ofEpochSecond(100)));
        elect("b", 102, 1);
        assertEquals("  Effect: the cluster kept serving; any clients of a had to reconnect", text().get(2));
    }
}
