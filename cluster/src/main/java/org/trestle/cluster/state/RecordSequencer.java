package org.trestle.cluster.state;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.CommittedRecordSink;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StoreRecordSequenceHead;

/**
 * Numbers the records (bulk data) of applied changes and passes them to the {@link CommittedRecordSink}. The replicated state
 * stores only the position of the latest record ({@link StoreRecordSequenceHead}), so neither the heap nor a snapshot grows with the
 * records.
 */
final class RecordSequencer {
    private static final byte[] NO_SEED = new byte[0];

    private final ReplicatedTableState tables;
    private volatile CommittedRecordSink sink = CommittedRecordSink.NONE;
    private volatile boolean supported;

    /**
     * True while this class updates the {@link StoreRecordSequenceHead} row for newly applied records. Any other change
     * of that row comes from a snapshot or an import. Used only on the apply thread.
     */
    private boolean advancing;

    RecordSequencer(ReplicatedTableState tables) {
        this.tables = tables;
        tables.watch(StoreRecordSequenceHead.TABLE, this::changed);
    }

    CommittedRecordSink sink() {
        return sink;
    }

    void sink(CommittedRecordSink receiver) {
        sink = receiver;
    }

    void level(int level) {
        supported = level >= Cluster.RESOURCE_LIMITS;
    }

    /**
     * Returns whether all members understand commands that carry records (bulk data for the {@link CommittedRecordSink}).
     * Thread-safe.
     */
    boolean isSupported() {
        return supported;
    }

    /** Returns the command that submits a write together with the records of its change. Thread-safe. */
    Command command(Command write) {
        if (headRow() != null) {
            return new Command.WriteRecords(write, NO_SEED);
        }
        byte[] seed = new byte[StoreRecordSequenceHead.SEED_BYTES];
        new SecureRandom().nextBytes(seed);
        return new Command.WriteRecords(write, seed);
    }

    StateMachineResult apply(long index, Command.WriteRecords command) {
        Change change = command.change();
        StoreRecordSequenceHead before = StoreRecordSequenceHead.of(headRow());
        if (before == null) {
            if (command.seed().length != StoreRecordSequenceHead.SEED_BYTES) {
                return new StateMachineResult(
                        StateMachineResult.Status.REJECTED, index, "the first records of a cluster need a seed");
            }
            before = new StoreRecordSequenceHead(command.seed(), 0, 0);
        }
        StoreRecordSequenceHead after = before.advance(change.records().size(), change.recordTime());
        List<Change.Op> ops = new ArrayList<>(change.ops().size() + 1);
        ops.addAll(change.ops());
        ops.add(new Change.Op(
                StoreRecordSequenceHead.TABLE, StoreRecordSequenceHead.KEY, after.encode(), false, Change.ANY));
        advancing = true;
        try {
            return tables.apply(index, new Change(ops), () -> sink.applied(index, after, change.records()));
        } finally {
            advancing = false;
        }
    }

    private @Nullable Row headRow() {
        return tables.table(StoreRecordSequenceHead.TABLE).get(StoreRecordSequenceHead.KEY);
    }

    private void changed(@Nullable Row before, @Nullable Row after) {
        Row row = after == null ? before : after;
        if (!advancing && row != null && row.key().equals(StoreRecordSequenceHead.KEY)) {
            sink.headReplaced(StoreRecordSequenceHead.of(after));
        }
    }
}
