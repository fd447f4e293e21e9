package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.RowFilter;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.sim.LocalNode;

final class PreconditionTest {
    private static final List<String> KEYS = List.of("a", "a/1", "a/2", "b/1");
    private static final Change WRITE =
            Change.of().put("result", "row", new byte[0]).build();

    private final LocalNode node = new LocalNode();
    private final Tables tables = node.tables();

    private void upgrade() {
        commit(node.state().memberRowsChange(LocalNode.SELF, 1 << 30, Placement.NONE));
    }

    private boolean commit(Change change) {
        return tables.commit(change).toCompletableFuture().join().applied();
    }

    private void put(String key) {
        commit(Change.of().put("t", key, new byte[0]).build());
    }

    private static Change after(Runnable reading) {
        return new ReadSet().decide(() -> {
            reading.run();
            return WRITE;
        });
    }

    @Test
    void aChangeIsAppliedExactlyIfItsReadWouldGiveTheSameResult() {
        upgrade();
        List<Supplier<Object>> reads = List.of(
                () -> tables.get("t", "a"),
                () -> tables.get("t", ""),
                () -> tables.rows("t", "a/"),
                () -> tables.rows("t"),
                () -> tables.size("t"),
                () -> tables.hasFewerRows("t", 2));
        Random random = new Random(1);
        for (int round = 0; round < 3000; round++) {
            Supplier<Object> read = reads.get(round % reads.size());
            Object before = read.get();
            Change.Builder change = Change.of().add(after(read::get));
            if (random.nextBoolean()) {
                change.record(new byte[1], 1);
            }
            for (int writes = random.nextInt(4); writes > 0; writes--) {
                String key = KEYS.get(random.nextInt(KEYS.size()));
                if (random.nextBoolean()) {
                    put(key);
                } else {
                    commit(Change.of().delete("t", key).build());
                }
            }
            assertEquals(Objects.equals(before, read.get()), commit(change.build()), "round " + round);
        }
    }

    @Test
    void manyReadsBecomeOnePrecondition() {
        upgrade();
        Change change = after(() -> {
            for (int i = 0; i < 100_000; i++) {
                tables.get("t", "key" + i);
            }
        });
        assertTrue(commit(change));
        put("key99999");
        assertFalse(commit(change));
    }

    @Test
    void untrackedAndContendedReadsAreLeftOut() {
        assertEquals(WRITE, after(() -> ReadSet.untracked(() -> tables.size("t"))));
        ReadSet.Decision<RuntimeException> decision = () -> {
            ReadSet.requireUnlessContended(new Precondition.Exists("t", "a"));
            return WRITE;
        };
        upgrade();
        assertFalse(commit(new ReadSet(4).decide(decision)));
        assertTrue(commit(new ReadSet(5).decide(decision)));
        assertFalse(ReadSet.isTracking());
    }

    @Test
    void everyKindSurvivesTheLog() throws Exception {
        Command command = new Command.Write(new Change(List.of())
                .withPreconditions(List.of(
                        new Precondition.Version("t", "a", 7),
                        new Precondition.Exists("t", "ä"),
                        new Precondition.NumberReached("t", "a", -1),
                        Precondition.Count.atLeast("t", "", 2),
                        new Precondition.Range("t", "a/", RowFilter.ALL, 1, 2),
                        new Precondition.Range("t", "a/", new RowFilter.FieldPrefix(3, "x"), 3, 4),
                        new Precondition.Range("t", "a/", new RowFilter.SimilarKey("y"), 5, 6))));
        assertEquals(command, CommandCodec.decode(CommandCodec.encode(command)));
    }

    @Test
    void aNumberIsReachedByItselfAndByItsSuccessorsEvenIfTheyWrapAround() {
        upgrade();
        Change change = WRITE.withPreconditions(List.of(new Precondition.NumberReached("t", "a", Integer.MAX_VALUE)));
        assertFalse(commit(change));
        for (int distance = -1; distance <= 1; distance++) {
            byte[] number = ByteBuffer.allocate(Integer.BYTES)
                    .putInt(Integer.MAX_VALUE + distance)
                    .array();
            commit(Change.of().put("t", "a", number).build());
            assertEquals(distance >= 0, commit(change));
        }
    }

    @Test
    void onlyTheNodeOfASessionWritesForIt() {
        TestMachine machine = TestMachine.withTwoNodes();
        Command.SessionName session = new Command.SessionName("alice@x", "s1");
        Command first = new Command.WriteInEpoch(TestMachine.A, 1, session, WRITE);
        Command second = new Command.WriteInEpoch(TestMachine.B, 2, session, WRITE);
        machine.bind(TestMachine.A, "phone", "s1");
        assertEquals(StateMachineResult.Status.APPLIED, machine.status(first));
        assertEquals(StateMachineResult.Status.DEPOSED, machine.status(second));

        machine.apply(new Command.Move(TestMachine.B, 2, "alice@x", "phone", "s1"));
        assertEquals(StateMachineResult.Status.DEPOSED, machine.status(first));
        assertEquals(StateMachineResult.Status.APPLIED, machine.status(second));

        machine.apply(new Command.Unbind("alice@x", "phone", "s1"));
        assertEquals(StateMachineResult.Status.APPLIED, machine.status(second), "a session's last write counts");
    }

    /** A conflict would be retried, which must not happen in the next epoch. */
    @Test
    void anEndedEpochIsReportedInsteadOfAConflict() {
        TestMachine machine = TestMachine.withTwoNodes();
        Change change = WRITE.withPreconditions(List.of(new Precondition.Exists("t", "a")));
        machine.up(TestMachine.A, 1);
        assertEquals(
                StateMachineResult.Status.DEPOSED, machine.status(new Command.WriteInEpoch(TestMachine.A, 1, change)));
    }

    @Test
    void aStagedChangeEndsWithItsEpoch() {
        TestMachine machine = TestMachine.withTwoNodes();
        StagedTableChangeApplier.put("restore", 0, WRITE).forEach(part -> machine.apply(new Command.Write(part)));
        Command.WriteStaged staged = new Command.WriteStaged("restore", 1);
        machine.up(TestMachine.A, 1);
        assertEquals(
                StateMachineResult.Status.DEPOSED,
                machine.status(new Command.WriteStagedInEpoch(TestMachine.A, 1, staged)));
        assertEquals(0, machine.state.tables().table("result").size());
        assertEquals(
                StateMachineResult.Status.APPLIED,
                machine.status(new Command.WriteStagedInEpoch(TestMachine.B, 2, staged)));
    }
}
