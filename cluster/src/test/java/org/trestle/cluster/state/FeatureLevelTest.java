package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.state.TestMachine.A;
import static org.trestle.cluster.state.TestMachine.B;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.log.LaterReleaseException;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.state.StateMachineResult.Status;

/** A new feature level applies only when the last member has it, and then never falls. */
final class FeatureLevelTest {
    private final TestMachine machine = TestMachine.withTwoNodes();

    /** Records the level as a release with that level would. */
    private void recordLevel(NodeId member, int level) {
        Change.Builder change = Change.of();
        assertTrue(FeatureLevel.record(change, rows(), member, level));
        assertEquals(Status.APPLIED, machine.status(new Command.Write(change.build())));
        assertFalse(FeatureLevel.record(Change.of(), rows(), member, level), "the level is already recorded");
    }

    private SortedRows rows() {
        return machine.state.tables().table(ReplicatedStateMemoryBudget.TABLE);
    }

    @Test
    void aCommandWithRecordsIsCompressed() {
        assertTrue(submittedBytes(new byte[1_000]) < 200);
    }

    /** Returns the size of the log command that writes a record. */
    private int submittedBytes(byte[] record) {
        int[] size = {0};
        ReplicatedLog log = (ReplicatedLog) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ReplicatedLog.class}, (proxy, submit, arguments) -> {
                    size[0] = ((byte[]) arguments[0]).length;
                    return new CompletableFuture<>();
                });
        new StateMachineTables(machine.state, () -> log, index -> new CompletableFuture<>())
                .commit(Change.of().record(record, 1).build());
        return size[0];
    }

    @Test
    void aMemberCanReturnToThePreviousReleaseUntilTheLastOneIsUpgraded() {
        assertEquals(1, machine.state.level(), "members without a recorded level have level 1");
        recordLevel(B, Cluster.OLDEST_LEVEL);
        for (int level : new int[] {FeatureLevel.CURRENT, Cluster.OLDEST_LEVEL, FeatureLevel.CURRENT}) {
            recordLevel(A, level);
            assertEquals(Cluster.OLDEST_LEVEL, machine.state.level());
            assertEquals(Cluster.OLDEST_LEVEL, FeatureLevel.of(rows().get(FeatureLevel.REACHED)));
        }
        recordLevel(B, FeatureLevel.CURRENT);
        assertEquals(FeatureLevel.CURRENT, machine.state.level());
    }

    @Test
    void theLogOfALevelBelowTenStoresNoReachedLevel() {
        recordLevel(A, Cluster.LEVEL_ORDERED_HANDOVER);
        recordLevel(B, Cluster.LEVEL_READ_CONDITIONS);
        assertEquals(Cluster.LEVEL_READ_CONDITIONS, machine.state.level());
        assertNull(rows().get(FeatureLevel.REACHED), "a member of 1.3.0 would not have this row");
    }

    @Test
    void theReachedLevelOutlastsAnOlderMemberAndASnapshot() throws IOException {
        recordLevel(A, FeatureLevel.CURRENT);
        recordLevel(B, FeatureLevel.CURRENT);

        recordLevel(B, Cluster.OLDEST_LEVEL);
        machine.up(TestMachine.C, 3);

        assertEquals(FeatureLevel.CURRENT, machine.state.level());
        ClusterState restored = new ClusterState(Long.MAX_VALUE);
        TestMachine.restore(restored, 100, TestMachine.snapshot(machine.state));
        assertEquals(FeatureLevel.CURRENT, restored.level());
    }

    @Test
    void theRemovalOfTheLastOlderMemberRaisesTheLevel() {
        recordLevel(A, FeatureLevel.CURRENT);
        recordLevel(B, Cluster.OLDEST_LEVEL);
        machine.apply(new Command.NodeGone(B));
        assertEquals(FeatureLevel.CURRENT, FeatureLevel.of(rows().get(FeatureLevel.REACHED)));
    }

    @Test
    void thisReleaseReplacesTheLevelThatALaterOneHasRecordedForAMember() {
        recordLevel(A, FeatureLevel.CURRENT + 1);
        recordLevel(B, FeatureLevel.CURRENT);
        machine.apply(
                new Command.Write(Objects.requireNonNull(machine.state.memberRowsChange(A, 50 << 20, Placement.NONE))));
        assertEquals(FeatureLevel.CURRENT, machine.state.levelOf(A));
    }

    @Test
    void aLogOfALaterLevelIsRefused() {
        recordLevel(A, FeatureLevel.CURRENT + 1);
        assertThrows(LaterReleaseException.class, () -> recordLevel(B, FeatureLevel.CURRENT + 1));
    }

    @Test
    void aSnapshotOfALaterLevelIsRefusedAndChangesNothing() throws IOException {
        machine.apply(new Command.Write(Change.of()
                .put(
                        ReplicatedStateMemoryBudget.TABLE,
                        FeatureLevel.REACHED,
                        TestMachine.utf8(Integer.toString(FeatureLevel.CURRENT + 1)))
                .build()));
        byte[] snapshot = TestMachine.snapshot(machine.state);
        ClusterState older = new ClusterState(Long.MAX_VALUE);

        assertThrows(LaterReleaseException.class, () -> TestMachine.restore(older, 100, snapshot));
        assertEquals(new ClusterState(Long.MAX_VALUE).digest(), older.digest());
    }
}
