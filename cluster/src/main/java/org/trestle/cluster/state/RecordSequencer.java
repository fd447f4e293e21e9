package org.trestle.cluster.state;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.RecordHead;
import org.trestle.cluster.api.RecordSink;
import org.trestle.cluster.api.Row;

/**
 * Numbers the records (bulk data) of applied changes and passes them to the {@link RecordSink}. The replicated state
 * stores only the position of the latest record ({@link RecordHead}), so neither the heap nor a snapshot grows with the
 * records.
 */
final class RecordSequencer {
    private static final byte[] NO_SEED = new byte[0];

    private final TableView tables;
    private volatile RecordSink sink = RecordSink.NONE;
    private volatile boolean supported;

    /**
     * Whether the {@link RecordHead} row is being rewritten because records were applied, as opposed to being replaced
     * by a snapshot or an import. Used only on the apply thread.
     */
    private boolean advancing;

    RecordSequencer(TableView tables) {
        this.tables = tables;
        tables.watch(RecordHead.TABLE, this::changed);
    }

    RecordSink sink() {
        return sink;
    }

    void sink(RecordSink receiver) {
        sink = receiver;
    }

    void level(int level) {
        supported = level >= Cluster.RESOURCE_LIMITS;
    }

    /**
     * Returns whether all members understand commands that carry records (bulk data for the {@link RecordSink}).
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
        byte[] seed = new byte[RecordHead.SEED_BYTES];
        new SecureRandom().nextBytes(seed);
        return new Command.WriteRecords(write, seed);
    }

    Reply apply(long index, Command.WriteRecords command) {
        Change change = command.change();
        RecordHead before = RecordHead.of(headRow());
        if (before == null) {
            if (command.seed().length != RecordHead.SEED_BYTES) {
                return new Reply(Reply.Status.REJECTED, index, "the first records of a cluster need a seed");
            }
            before = new RecordHead(command.seed(), 0, 0);
        }
        RecordHead after = before.advance(change.records().size(), change.recordTime());
        List<Change.Op> ops = new ArrayList<>(change.ops().size() + 1);
        ops.addAll(change.ops());
        ops.add(new Change.Op(RecordHead.TABLE, RecordHead.KEY, after.encode(), false, Change.ANY));
        advancing = true;
        try {
            return tables.apply(index, new Change(ops), () -> sink.applied(index, after, change.records()));
        } finally {
            advancing = false;
        }
    }

    private @Nullable Row headRow() {
        return tables.table(RecordHead.TABLE).get(RecordHead.KEY);
    }

    private void changed(@Nullable Row before, @Nullable Row after) {
        Row row = after == null ? before : after;
        if (!advancing && row != null && row.key().equals(RecordHead.KEY)) {
            sink.headReplaced(RecordHead.of(after));
        }
    }
}
