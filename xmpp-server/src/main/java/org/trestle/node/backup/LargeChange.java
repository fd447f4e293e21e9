package org.trestle.node.backup;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.trestle.auth.Obstacle;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.node.console.Await;
import org.trestle.node.shell.ConsoleException;

/**
 * A change of any size that takes effect atomically at one log index. A change that exceeds one log entry is first
 * staged in the replicated state in chunks. Its methods block.
 */
final class LargeChange {
    /** The maximum chunk size in bytes, half the maximum size of a log entry. */
    private static final int PIECE = 256 << 10;

    private static final int MOST = 5_000;
    private static final int OVERHEAD = 32;
    private static final String STAGED = ".staged";

    private final Tables tables;
    private final boolean atOnce;
    private final Ready ready;
    private final String name =
            HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
    private final List<Change.Op> ops = new ArrayList<>();
    private int bytes;
    private int pieces;
    private int total;

    /** Throws, with a message for the operator, unless all members support staged changes. */
    @FunctionalInterface
    interface Ready {
        void check() throws ConsoleException;
    }

    /**
     * @param atOnce whether the change must be atomic; a cluster without clients can commit each chunk separately, so
     *     the whole change is never in memory
     */
    LargeChange(Tables tables, boolean atOnce, Ready ready) {
        this.tables = tables;
        this.atOnce = atOnce;
        this.ready = ready;
    }

    void add(Change.Op op) throws ConsoleException {
        int size = OVERHEAD + op.table().length() + 3 * op.key().length() + op.value().length;
        if (!ops.isEmpty() && (bytes + size > PIECE || ops.size() == MOST)) {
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
        if (!atOnce) {
            write();
            return;
        }
        if (pieces == 0) {
            ready.check();
            clear();
        }
        Await.done(tables.stage(name, pieces++, new Change(ops)), Await.CHANGE);
        ops.clear();
        bytes = 0;
    }

    private void write() throws ConsoleException {
        Await.done(tables.commit(new Change(ops)), Await.CHANGE);
        ops.clear();
        bytes = 0;
    }

    /** Deletes the chunks left behind by interrupted changes. */
    private void clear() throws ConsoleException {
        List<Row> rows = tables.rows(STAGED);
        for (int from = 0; from < rows.size(); from += MOST) {
            Change.Builder change = Change.of();
            rows.subList(from, Math.min(from + MOST, rows.size())).forEach(row -> change.delete(STAGED, row.key()));
            Await.done(tables.commit(change.build()), Await.CHANGE);
        }
    }

    void commit() throws ConsoleException {
        if (pieces == 0) {
            write();
            return;
        }
        stage();
        if (!Await.done(tables.commitStaged(name, pieces), Await.CHANGE).applied()) {
            throw new ConsoleException(
                    Obstacle.BUSY,
                    "another rollback was running at the same time; nothing was changed, so run the "
                            + "command again");
        }
    }
}
