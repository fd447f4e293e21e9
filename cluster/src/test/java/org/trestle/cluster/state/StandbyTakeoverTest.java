package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.state.TestMachine.A;
import static org.trestle.cluster.state.TestMachine.B;
import static org.trestle.cluster.state.TestMachine.C;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.sim.LocalLog;
import org.trestle.cluster.state.StateMachineResult.Status;

/** Tests that sessions wait on the standby when their node is lost, and then move to another node. */
final class StandbyTakeoverTest {
    private final TestMachine machine = TestMachine.withTwoNodes();
    private EventRecorder journal;

    @BeforeEach
    void begin() {
        machine.up(C, 3);
        for (NodeId node : List.of(A, B, C)) {
            level(node, FeatureLevel.STANDBY);
        }
        journal = EventRecorder.of(machine.state);
    }

    private void level(NodeId node, int level) {
        put(FeatureLevel.key(node), Integer.toString(level));
    }

    private void acceptReplicas(NodeId node) {
        put(
                StandbySelector.acceptsReplicasKey(node),
                node + " " + machine.state.epochs().epoch(node));
    }

    private void put(String key, String value) {
        machine.apply(new Command.Write(Change.of()
                .put(ReplicatedStateMemoryBudget.TABLE, key, TestMachine.utf8(value))
                .build()));
    }

    private void assignStandby(NodeId standby, NodeId from) {
        put(StandbySelector.key(from), standby + " " + machine.state.epochs().epoch(standby));
    }

    private Status lost(NodeId node) {
        return machine.status(new Command.NodeLost(node, machine.state.epochs().epoch(node)));
    }

    private Status move(NodeId to, String session) {
        return machine.status(new Command.Move(to, machine.state.epochs().epoch(to), "alice@x", "phone", session));
    }

    private Binding phone() {
        Binding binding = machine.state.sessions().binding("alice@x", "phone");
        assertNotNull(binding);
        return binding;
    }

    private Status moveFrom(NodeId holder, boolean waiting, NodeId to) {
        Command.Move move = new Command.Move(to, machine.state.epochs().epoch(to), "alice@x", "phone", "s1");
        return machine.status(new Command.MoveFrom(move, holder, waiting));
    }

    @Test
    void onlyTheFirstOfTwoConcurrentConditionalMovesApplies() {
        machine.bind(A, "phone", "s1");
        assertEquals(Status.APPLIED, moveFrom(A, false, C));
        assertEquals(Status.NOTHING, moveFrom(A, false, B));
        assertEquals(C, phone().node());
    }

    @Test
    void aConditionalMoveDoesNotTakeASessionThatTheStandbyIsRestoring() {
        machine.bind(A, "phone", "s1");
        assignStandby(B, A);
        lost(A);
        assertEquals(Status.APPLIED, moveFrom(B, true, B));
        assertEquals(Status.NOTHING, moveFrom(B, true, C));
        assertEquals(B, phone().node());
    }

    @Test
    void sessionsWaitOnTheStandbyAndMove() {
        machine.bind(A, "phone", "s1");
        assignStandby(B, A);
        long index = phone().index();
        journal.take();
        assertEquals(Status.APPLIED, lost(A));
        assertEquals(
                List.of("entries of " + A + " ended", "waits s1 " + A + " -> " + B, "lost node1 9"), journal.take());
        assertTrue(phone().waiting());
        assertEquals(Status.APPLIED, move(C, "s1"));
        assertEquals(List.of("moved s1 " + B + " -> " + C), journal.take());
        assertFalse(phone().waiting());
        assertEquals(index, phone().index(), "it is the same session");
        assertEquals(Status.NOTHING, move(C, "s1"), "the session is already on that node");
        assertEquals(Status.NOTHING, move(B, "s2"), "an unknown session");
        assertEquals(Status.APPLIED, move(B, "s1"), "a session can also move from a live node");
    }

    @Test
    void aRestartedStandbyTakesOverNothing() {
        machine.bind(A, "phone", "s1");
        assignStandby(B, A);
        machine.up(B, 2);
        journal.take();
        lost(A);
        assertEquals(List.of("entries of " + A + " ended", "unbound s1 NODE_LOST", "lost node1 10"), journal.take());
    }

    @Test
    void waitingSessionsEndWithTheStandby() {
        machine.bind(A, "phone", "s1");
        assignStandby(B, A);
        assignStandby(C, B);
        machine.bind(B, "desk", "s2");
        lost(A);
        journal.take();
        lost(B);
        assertEquals(
                List.of(
                        "entries of " + B + " ended",
                        "waits s2 " + B + " -> " + C,
                        "unbound s1 NODE_LOST",
                        "lost node2 12"),
                journal.take());
    }

    @Test
    void aRestartedNodeLeavesItsSessionsToItsStandby() {
        machine.bind(A, "phone", "s1");
        assignStandby(B, A);
        machine.up(A, 1);
        assertTrue(phone().waiting());
        assertEquals(B, phone().node());
    }

    @Test
    void anOlderMemberMakesTheSameDecision() {
        machine.bind(A, "phone", "s1");
        assignStandby(B, A);
        level(C, 1);
        lost(A);
        assertEquals(0, machine.state.sessions().size());
    }

    @Test
    void snapshotsPreserveWaitingSessions() throws IOException {
        machine.bind(A, "phone", "s1");
        assignStandby(B, A);
        byte[] before = TestMachine.snapshot(machine.state);
        lost(A);
        byte[] waiting = TestMachine.snapshot(machine.state);
        move(C, "s1");
        byte[] moved = TestMachine.snapshot(machine.state);

        ClusterState behind = new ClusterState(Long.MAX_VALUE);
        TestMachine.restore(behind, 8, before);
        EventRecorder seen = EventRecorder.of(behind);
        TestMachine.restore(behind, 10, waiting);
        assertTrue(seen.take().contains("waits s1 " + A + " -> " + B));
        TestMachine.restore(behind, 11, moved);
        assertEquals(List.of("moved s1 " + B + " -> " + C), seen.take());
        assertEquals(machine.state.digest(), behind.digest());
    }

    @Test
    void theNextMemberThatIsUpIsChosenAndKept() {
        StandbySelector standbys = new StandbySelector(
                machine.state, new StateMachineTables(machine.state, () -> null, index -> null), () -> B);
        List<String> chosen = new java.util.ArrayList<>();
        standbys.onStandbyChange(standby ->
                chosen.add(standby == null ? "nobody" : standby.node().toString()));
        acceptReplicas(C);
        acceptReplicas(A);
        lost(C);
        machine.up(C, 3);
        acceptReplicas(C);
        lost(A);
        machine.up(A, 1);
        acceptReplicas(A);
        assertEquals(List.of("nobody", C.toString(), A.toString(), C.toString()), chosen);
    }

    @Test
    void aStandbyInTheSameSiteStaysOnRecordUntilOneInAnotherSiteIsConfirmed() {
        ClusterState state = new ClusterState(Long.MAX_VALUE);
        LocalLog log = new LocalLog(A, state);
        StateMachineTables tables = new StateMachineTables(state, () -> log, index -> null);
        StandbySelector standbys = new StandbySelector(state, tables, () -> A);
        List<String> choices = new java.util.ArrayList<>();
        standbys.onStandbyChange(standby -> {
            if (standby != null) {
                choices.add(standby.node() + " while the record names " + standbys.standbyOf(A));
                standbys.confirmStandby(standby);
            }
        });
        int host = 0;
        for (NodeId node : List.of(A, B, C)) {
            Change.Builder rows =
                    Sites.record(Change.of(), node, new Placement(node.equals(C) ? "west" : "east", false));
            FeatureLevel.record(
                    rows, state.tables().table(ReplicatedStateMemoryBudget.TABLE), node, FeatureLevel.STANDBY);
            tables.commit(rows.build());
            log.submit(CommandCodec.encode(new Command.NodeUp(TestMachine.member(node, ++host))));
            new StandbySelector(state, tables, () -> node).setAcceptsReplicas(true);
        }

        assertEquals(List.of(B + " while the record names null", C + " while the record names " + B), choices);
        assertEquals(C, standbys.standbyOf(A));
    }

    @Test
    void theSessionsOfARecoveredNodeStillFailOverToItsStandby() throws IOException {
        List.of(A, B, C).forEach(node -> level(node, FeatureLevel.CURRENT));
        machine.bind(A, "phone", "s1");
        assignStandby(B, A);
        assignStandby(C, B);
        machine.apply(new Command.NodeRecovered(TestMachine.member(A, 1)));
        ClusterState restored = new ClusterState(Long.MAX_VALUE);
        TestMachine.restore(restored, machine.state.appliedIndex(), TestMachine.snapshot(machine.state));
        assertTrue(restored.sessions().binding("alice@x", "phone").recovered());
        assertEquals("s1", restored.sessions().binding("alice@x", "phone").session());

        lost(A);
        assertEquals(B, phone().node());
        lost(B);
        assertEquals(0, machine.state.sessions().size(), "no other node has a replica");
    }

    @Test
    void aRecoveredNodeKeepsItsSessionsUnlessItWasDeclaredLost() {
        List.of(A, B, C).forEach(node -> level(node, FeatureLevel.CURRENT));
        machine.bind(A, "phone", "s1");
        assignStandby(B, A);
        Command recovered = new Command.NodeRecovered(TestMachine.member(A, 1));

        machine.apply(recovered);
        machine.apply(recovered); // The first announcement has timed out.
        assertEquals(A, phone().node());
        assertTrue(phone().waiting());

        assertEquals(Status.APPLIED, move(A, "s1"));
        lost(A);
        machine.apply(recovered);
        assertEquals(B, phone().node());
    }
}
