package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.state.TestMachine.A;
import static org.trestle.cluster.state.TestMachine.B;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.state.StateMachineResult.Status;

/** The state does not grow beyond its members' memory limit, and admits every change that shrinks it. */
@Tag("slow")
final class ReplicatedStateMemoryBudgetTest {
    private static final String MESSAGES = "of-account.offline";
    private static final int BIG = 100_000;

    private final TestMachine machine = TestMachine.withTwoNodes();

    private void recordLimit(NodeId node, long bytes) {
        Change change = machine.state.memberRowsChange(node, bytes, Placement.NONE);
        assertEquals(Status.APPLIED, machine.status(new Command.Write(java.util.Objects.requireNonNull(change))));
    }

    private StateMachineResult put(String table, String key, int bytes) {
        return machine.apply(
                new Command.Write(Change.of().put(table, key, new byte[bytes]).build()));
    }

    private int fill(String table, String keys) {
        int kept = 0;
        while (put(table, keys.formatted(kept), BIG).status() == Status.APPLIED) {
            kept++;
            assertTrue(kept < 10_000, "nothing is refused");
        }
        return kept;
    }

    @Test
    void theSmallestLimitAppliesOnceAllAreRecorded() {
        recordLimit(A, 50 << 20);
        assertEquals(0, machine.state.use().limit());
        for (int i = 0; i < 600; i++) {
            assertEquals(Status.APPLIED, put(MESSAGES, "u" + i + "/1", BIG).status());
        }
        recordLimit(B, 20 << 20);
        assertEquals(20 << 20, machine.state.use().limit());
        StateMachineResult full = put(MESSAGES, "another/1", BIG);
        assertEquals(Status.FULL, full.status());
        assertTrue(full.detail().startsWith("offline messages take 57 MiB of the 9 MiB"), full.detail());
        assertTrue(full.detail().contains("TRESTLE_JAVA_OPTS=-Xmx"), full.detail());
        assertTrue(machine.state.use().alarm());
    }

    @Test
    void messagesLeaveRoomForAccountsAndAccountsForSettings() {
        recordLimit(A, 50 << 20);
        recordLimit(B, 50 << 20);
        int messages = fill(MESSAGES, "u%s/1");
        int accounts = fill("users", "u%s");
        assertEquals(261, messages, "half of the budget");
        assertTrue(accounts > 200, "accounts: " + accounts);
        assertEquals(Status.FULL, put(MESSAGES, "u/1", BIG).status());
        assertEquals(Status.FULL, put("of-account.rosters", "u1", BIG).status());
        assertEquals(Status.APPLIED, put("callbridges", "cb1", BIG).status());
        assertEquals(Status.APPLIED, put("users", "u1", BIG + 500).status(), "a new password");
        assertEquals(
                Status.APPLIED,
                put("of-account.offline-taker", "u1", 100).status(),
                "otherwise offline messages could not be delivered");
        assertEquals(Status.APPLIED, put(MESSAGES, "u1/1", BIG - 1).status(), "smaller than before");
        Change gone = Change.of()
                .delete(MESSAGES, "u2/1")
                .delete("users", "u1")
                .delete("users", "u2")
                .build();
        assertEquals(Status.APPLIED, machine.status(new Command.Write(gone)));
        assertEquals(Status.APPLIED, put("users", "new", BIG).status());
    }

    @Test
    void aFullRoomShareDoesNotBlockOperatorCommands() {
        recordLimit(A, 50 << 20);
        recordLimit(B, 50 << 20);
        List<LimitedResource> refusals = new ArrayList<>();
        machine.state.budget().onRefusal(refusals::add);

        assertEquals(104, fill("room-occupants", "room%s/nick"), "a fifth of the budget");

        for (String table : List.of("rooms", "room-events", "of-room.polls")) {
            assertEquals(Status.FULL, put(table, "room", BIG).status(), table);
        }
        assertEquals(Set.of(StateBudgets.STATE_ROOMS), Set.copyOf(refusals));
        assertEquals(Status.APPLIED, put("callbridges", "cb1", BIG).status());
        assertEquals(469, fill("users", "u%s"), "as many as without rooms");
    }

    @Test
    void roomsGetALargerPartOfTheLargestState() {
        recordLimit(A, 1 << 30);
        recordLimit(B, 1 << 30);

        assertEquals(310, machine.state.budget().use(StateBudgets.STATE_ROOMS).limit() >> 20);
    }

    @Test
    void roomsKeepTheirGuaranteeWhenEverythingElseIsFull() {
        recordLimit(A, 50 << 20);
        recordLimit(B, 50 << 20);
        fill("users", "u%s");

        assertEquals(26, fill("rooms", "room%s"));
    }

    @Test
    void aDeviceCanBeLoggedOutOfAnAccountWhoseQuotaIsUsedUp() {
        recordLimit(A, 50 << 20);
        recordLimit(B, 50 << 20);
        fill("of-account.rosters", "alice/%s");

        assertEquals(Status.APPLIED, put("of-account.revocations", "alice", BIG).status());
    }

    @Test
    void guestsAndDeliveryClaimsAreNotChargedToTheSettings() {
        recordLimit(A, 50 << 20);
        recordLimit(B, 50 << 20);
        for (int i = 0; i < 60; i++) {
            assertEquals(
                    Status.APPLIED, put("of-account.standing", "u" + i, BIG).status());
            assertEquals(
                    Status.APPLIED,
                    put("of-account.offline-taker", "u" + i, BIG).status());
        }

        assertEquals(Status.APPLIED, put("callbridges", "cb1", BIG).status());
    }

    @Test
    void roomsAreChargedToTheSettingsWhileAMemberHasAnOlderLevel() throws IOException {
        recordLimit(A, 50 << 20);
        recordLimit(B, 50 << 20);
        machine.apply(new Command.Write(Change.of()
                .delete(ReplicatedStateMemoryBudget.TABLE, FeatureLevel.REACHED)
                .put(ReplicatedStateMemoryBudget.TABLE, FeatureLevel.key(B), new byte[] {'4'})
                .build()));

        assertEquals(52, fill("rooms", "room%s"), "a tenth of the budget, as the older member decides");
        assertEquals(Status.FULL, put("callbridges", "cb1", BIG).status());
        ClusterState restored = new ClusterState(Long.MAX_VALUE);
        TestMachine.restore(restored, 1_000, TestMachine.snapshot(machine.state));
        assertEquals(machine.state.use(), restored.use());

        recordLimit(B, 50 << 20);
        assertEquals(Status.APPLIED, put("callbridges", "cb1", BIG).status());
    }

    @Test
    void aShareAdmitsConsumersByPriority() {
        recordLimit(A, 50 << 20);
        recordLimit(B, 50 << 20);
        for (int i = 0; i < 400; i++) {
            put("users", "u" + i, BIG);
        }

        assertFalse(machine.state.budget().admits(StateBudgets.STATE_ACCOUNTS, Priority.ANONYMOUS));
        assertTrue(machine.state.budget().admits(StateBudgets.STATE_ACCOUNTS, Priority.ACCOUNT));
    }

    @Test
    void oneAccountCannotUseTheWholeBudget() {
        recordLimit(A, 100 << 20);
        recordLimit(B, 100 << 20);
        int kept = fill(MESSAGES, "greedy/%s");
        assertEquals(65, kept);
        StateMachineResult full = put("of-account.rosters", "greedy", BIG);
        assertEquals("the data stored for greedy would take more than 6 MiB", full.detail());
        assertEquals(Status.APPLIED, put(MESSAGES, "modest/1", BIG).status());
    }

    @Test
    void uploadsDoNotCrowdOutTheOtherDataOfTheirAccount() {
        recordLimit(A, 100 << 20);
        recordLimit(B, 100 << 20);
        for (int i = 0; i < 70; i++) {
            assertEquals(
                    Status.APPLIED, put("of-account.uploads", "alice/" + i, BIG).status());
        }

        assertEquals(Status.APPLIED, put("of-account.rosters", "alice", BIG).status());
    }

    @Test
    void sessionsAreCounted() {
        long before = machine.state.use().bytes();
        machine.bind(A, "phone", "s1");
        machine.apply(new Command.Update(A, 1, "alice@x", "phone", "s1", new byte[1_000]));
        assertTrue(machine.state.use().bytes() > before + 1_000);
        machine.bind(A, "phone", "s2");
        machine.attach(A, "c1");
        machine.apply(new Command.Detach("cb1.x", "c1"));
        machine.apply(new Command.Unbind("alice@x", "phone", "s2"));
        assertEquals(before, machine.state.use().bytes());
    }

    @Test
    void aNodeRestoredFromASnapshotMakesTheSameDecisions() throws IOException {
        recordLimit(A, 20 << 20);
        recordLimit(B, 20 << 20);
        fill(MESSAGES, "u%s/1");
        machine.bind(A, "phone", "s1");
        ClusterState other = new ClusterState(Long.MAX_VALUE);
        TestMachine.restore(other, 1_000, TestMachine.snapshot(machine.state));
        assertEquals(machine.state.use(), other.use());
    }

    @Test
    void anOversizedStateReportsTheRequiredHeap() throws IOException {
        for (int i = 0; i < 800; i++) {
            put(MESSAGES, "u" + i + "/1", BIG);
        }
        ClusterState small = new ClusterState(100L << 20);
        byte[] snapshot = TestMachine.snapshot(machine.state);
        IOException refusal = org.junit.jupiter.api.Assertions.assertThrows(
                IOException.class, () -> TestMachine.restore(small, 1_000, snapshot));
        assertEquals(
                "the replicated state takes 76 MiB of memory, and this node may use 100 MiB for everything: "
                        + "start it with TRESTLE_JAVA_OPTS=-Xmx207m or more",
                refusal.getMessage());
        assertEquals(0, small.appliedIndex());
    }
}
