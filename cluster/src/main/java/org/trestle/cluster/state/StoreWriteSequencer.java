package org.trestle.cluster.state;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.CommittedStoreWriteSink;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StoreTimeRewind;

/**
 * Numbers the records (bulk data) of applied changes and passes them to the {@link CommittedStoreWriteSink}. The replicated state
 * stores only the position of the latest record ({@link LatestStoreWritePosition}), so neither the heap nor a snapshot grows with the
 * records.
 */
final class StoreWriteSequencer {
    private static final byte[] NO_SEED = new byte[0];

    private final ReplicatedTableState tables;
    private volatile CommittedStoreWriteSink sink = CommittedStoreWriteSink.NONE;

    /**
     * True while this class updates the {@link LatestStoreWritePosition} row for newly applied records. Any other change
     * of that row comes from a snapshot or an import. Used only on the apply thread.
     */
    private boolean advancing;

    StoreWriteSequencer(ReplicatedTableState tables) {
        this.tables = tables;
        tables.watch(LatestStoreWritePosition.TABLE, this::changed);
    }

    CommittedStoreWriteSink sink() {
        return sink;
    }

    void sink(CommittedStoreWriteSink receiver) {
        sink = receiver;
    }

    /** Returns the command that submits a write together with the records of its change. Thread-safe. */
    Command command(Command write) {
        if (headRow() != null) {
            return new Command.WriteRecords(write, NO_SEED);
        }
        byte[] seed = new byte[LatestStoreWritePosition.SEED_BYTES];
        new SecureRandom().nextBytes(seed);
        return new Command.WriteRecords(write, seed);
    }

    StateMachineResult apply(long index, Command.WriteRecords command) {
        Change change = command.change();
        LatestStoreWritePosition before = LatestStoreWritePosition.of(headRow());
        if (before == null) {
            if (command.seed().length != LatestStoreWritePosition.SEED_BYTES) {
                return new StateMachineResult(
                        StateMachineResult.Status.REJECTED, index, "the first records of a cluster need a seed");
            }
            before = new LatestStoreWritePosition(command.seed(), 0, 0);
        }
        List<Change.Op> ops = new ArrayList<>(change.ops().size() + 1);
        for (Change.Op op : change.ops()) {
            if (StoreTimeRewind.isRequest(op)) {
                ops.add(new StoreTimeRewind(change.recordTime(), before.sequence()).toOp());
                before = new LatestStoreWritePosition(before.seed(), before.sequence(), change.recordTime());
            } else {
                ops.add(op);
            }
        }
        LatestStoreWritePosition after = before.advance(change.records().size(), change.recordTime());
        ops.add(new Change.Op(
                LatestStoreWritePosition.TABLE, LatestStoreWritePosition.KEY, after.encode(), false, Change.ANY));
        advancing = true;
        try {
            return tables.apply(
                    index,
                    new Change(ops).withPreconditions(change.preconditions()),
                    () -> sink.applied(index, after, change.records()));
        } finally {
            advancing = false;
        }
    }

    private @Nullable Row headRow() {
        return tables.table(LatestStoreWritePosition.TABLE).get(LatestStoreWritePosition.KEY);
    }

    private void changed(@Nullable Row before, @Nullable Row after) {
        Row row = after == null ? before : after;
        if (!advancing && row != null && row.key().equals(LatestStoreWritePosition.KEY)) {
            sink.headReplaced(LatestStoreWritePosition.of(after));
        }
    }
}
