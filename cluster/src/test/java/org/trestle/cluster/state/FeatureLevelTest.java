package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.state.TestMachine.A;
import static org.trestle.cluster.state.TestMachine.B;

import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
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
