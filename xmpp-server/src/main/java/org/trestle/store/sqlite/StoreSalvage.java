package org.trestle.store.sqlite;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.SequencedOperation;

/** Reads the intact rows of a damaged file. It uses no index, and skips over the pages that it cannot read. */
final class StoreSalvage {
    private static final Logger LOG = LoggerFactory.getLogger(StoreSalvage.class);

    /** An upper bound for the sequence numbers of operations. */
    private static final long MAX_SEQUENCE = 1L << 48;

    private static final int SINGLE_STEPS = 1_000;

    /** Receives each intact operation that is recovered from the damaged file, one table after another. */
    interface Receiver {
        void accept(SequencedOperation operation) throws SQLException;
    }

    private StoreSalvage() {}

    static void read(Path file, Receiver receiver) throws SQLException {
        SqliteDatabase database;
        try {
            database = SqliteDatabase.open(file);
        } catch (SQLException failure) {
            if (!StoreDamageException.isDamage(failure)) {
                throw failure;
            }
            LOG.warn("nothing can be salvaged from {}: {}", file, failure.getMessage());
            return;
        }
        try (database) {
            for (String table : List.of("records", "keyed", "deletions")) {
                readTable(database, table, receiver);
            }
        }
    }

    /** Returns whether a replica has the row of the operation with this sequence number. */
    static boolean contains(SqliteDatabase database, long sequence) throws SQLException {
        return database.number(
                        "SELECT 1 FROM records WHERE sequence = ?1 UNION ALL SELECT 1 FROM keyed WHERE sequence = ?1 "
                                + "UNION ALL SELECT 1 FROM deletions WHERE sequence = ?1",
                        sequence)
                == 1;
    }

    /** Returns the sequence number of the Clear operation with which a replica begins, or 0 if there is none. */
    static long clearedAt(SqliteDatabase database) throws SQLException {
        SequencedOperation first = next(database, "deletions", 0);
        return first != null && OperationCodec.isClear(first.body()) ? first.sequence() : 0;
    }

    private static void readTable(SqliteDatabase database, String table, Receiver receiver) throws SQLException {
        long after = 0;
        long failures = 0;
        long lastIntact = 0;
        while (after < MAX_SEQUENCE) {
            SequencedOperation next;
            try {
                next = next(database, table, after);
            } catch (SQLException failure) {
                if (!StoreDamageException.isDamage(failure)) {
                    throw failure;
                }
                // Skip past the damaged rows, first one sequence number at a time and then in slowly growing steps, so
                // that few intact rows are skipped with them.
                after += ++failures < SINGLE_STEPS ? 1 : (after - lastIntact) / SINGLE_STEPS + 1;
                continue;
            }
            if (next == null) {
                return;
            }
            failures = 0;
            after = Math.max(after + 1, next.sequence());
            lastIntact = after;
            receiver.accept(next);
        }
    }

    private static @Nullable SequencedOperation next(SqliteDatabase database, String table, long after)
            throws SQLException {
        return database.first(
                "SELECT " + StoreOperationRowReader.COLUMNS + " FROM " + table
                        + " WHERE sequence > ? ORDER BY sequence LIMIT 1",
                StoreOperationRowReader::verified,
                after);
    }
}
