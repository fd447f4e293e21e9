package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.state.TestMachine.A;
import static org.trestle.cluster.state.TestMachine.B;

import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.state.StateMachineResult.Status;

/** A new feature level applies only when the last member has it, and ends when one member is downgraded. */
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
    void aCommandWithRecordsIsCompressedOnlyWhenEveryMemberCanExpandIt() {
        recordLevel(A, Cluster.LEVEL_VERIFIED_DATA);
        recordLevel(B, Cluster.LEVEL_STORE_AND_QUOTAS);
        assertTrue(submittedBytes(new byte[1_000]) > 1_000);
        recordLevel(B, Cluster.LEVEL_VERIFIED_DATA);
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
    void theOldestMemberDeterminesTheLevel() {
        assertEquals(1, machine.state.level(), "members without a recorded level have level 1");
        recordLevel(A, FeatureLevel.CURRENT + 2);
        assertEquals(1, machine.state.level());
        recordLevel(B, FeatureLevel.CURRENT + 1);
        assertEquals(FeatureLevel.CURRENT + 1, machine.state.level());
        Change back = Objects.requireNonNull(machine.state.memberRowsChange(B, 50 << 20));
        assertEquals(Status.APPLIED, machine.status(new Command.Write(back)));
        assertEquals(
                FeatureLevel.CURRENT,
                machine.state.level(),
                "this release replaces the level that a later release recorded");
    }
}
