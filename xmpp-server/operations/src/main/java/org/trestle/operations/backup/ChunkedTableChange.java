package org.trestle.operations.backup;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * A change of any size that takes effect atomically at one log index. A change that exceeds one log entry is first
 * staged in the replicated state in chunks. Its methods block.
 */
final class ChunkedTableChange {
    /** The maximum chunk size in bytes, half the maximum size of a log entry. */
    private static final int MAX_CHUNK_BYTES = 256 << 10;

    private static final int MAX_CHUNK_OPS = 5_000;
    private static final int OP_OVERHEAD_BYTES = 32;
    private static final String STAGED = ".staged";

    private final Tables tables;
    private final boolean atomic;
    private final Precondition ready;
    private final String name =
            HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
    private final List<Change.Op> ops = new ArrayList<>();
    private int bytes;
    private int chunks;
    private int total;

    /**
     * Checks that all members support changes that are staged in chunks, and otherwise throws an exception with a
     * message for the operator.
     */
    @FunctionalInterface
    interface Precondition {
        void check() throws ConsoleException;
    }

    /**
     * Creates an empty change.
     *
     * @param atomic whether all chunks must take effect together. If false, each chunk is committed separately, so the
     *     whole change is never in memory; this suits a cluster that has no clients yet.
     */
    ChunkedTableChange(Tables tables, boolean atomic, Precondition ready) {
        this.tables = tables;
        this.atomic = atomic;
        this.ready = ready;
    }

    void add(Change.Op op) throws ConsoleException {
        int size = OP_OVERHEAD_BYTES + op.table().length() + 3 * op.key().length() + op.value().length;
        if (!ops.isEmpty() && (bytes + size > MAX_CHUNK_BYTES || ops.size() == MAX_CHUNK_OPS)) {
            stage();
        }
        ops.add(op);
        bytes += size;
        total++;
    }

    /** Returns the number of rows that are written or deleted. */
    int total() {
        return total;
    }

    private void stage() throws ConsoleException {
        if (!atomic) {
            write();
            return;
        }
        if (chunks == 0) {
            ready.check();
            clear();
        }
        Await.done(tables.stage(name, chunks++, new Change(ops)), Await.CHANGE_TIMEOUT);
        ops.clear();
        bytes = 0;
    }

    private void write() throws ConsoleException {
        requireApplied(tables.commit(new Change(ops)));
        ops.clear();
        bytes = 0;
    }

    /** Deletes the chunks left behind by interrupted changes. */
    private void clear() throws ConsoleException {
        List<Row> rows = tables.rows(STAGED);
        for (List<Row> batch : Lists.partition(rows, MAX_CHUNK_OPS)) {
            Change.Builder change = Change.of();
            batch.forEach(row -> change.delete(STAGED, row.key()));
            Await.done(tables.commit(change.build()), Await.CHANGE_TIMEOUT);
        }
    }

    void commit() throws ConsoleException {
        if (chunks == 0) {
            write();
            return;
        }
        stage();
        requireApplied(tables.commitStaged(name, chunks));
    }

    private static void requireApplied(CompletionStage<Tables.Outcome> commit) throws ConsoleException {
        if (!Await.done(commit, Await.CHANGE_TIMEOUT).applied()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "another rollback was running at the same time, or a user was added or changed; run the command again. Nothing was changed");
        }
    }
}
