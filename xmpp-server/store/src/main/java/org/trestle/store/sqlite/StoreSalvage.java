package org.trestle.store.sqlite;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.SequencedOperation;

/** Reads the intact rows of a damaged file. It uses no index, and skips over the pages that it cannot read. */
public final class StoreSalvage {
    private static final Logger LOG = LoggerFactory.getLogger(StoreSalvage.class);

    /** An upper bound for the sequence numbers of operations. */
    private static final long MAX_SEQUENCE = 1L << 48;

    private static final int SINGLE_STEPS = 1_000;

    /** The tables that hold operations. The names are sent between nodes, so they must not change. */
    public enum Table {
        RECORDS,
        KEYED,
        DELETIONS
    }

    /** Receives each intact operation that is recovered from the damaged file, one table after another. */
    interface Receiver {
        void accept(SequencedOperation operation) throws SQLException;
    }

    private StoreSalvage() {}

    /** Opens a file, or returns null if it is too damaged for that. */
    private static @Nullable SqliteDatabase open(Path file) throws SQLException {
        try {
            return SqliteDatabase.open(file);
        } catch (SQLException failure) {
            if (!StoreDamageException.isDamage(failure)) {
                throw failure;
            }
            LOG.warn("nothing can be salvaged from {}: {}", file, failure.getMessage());
            return null;
        }
    }

    /** Returns about {@code maxBytes} of the intact rows of a closed file that follow a sequence number. */
    public static List<SequencedOperation> batch(Path file, Table table, long after, int maxBytes) throws SQLException {
        try (SqliteDatabase database = open(file)) {
            return database == null ? List.of() : batch(database, table, after, maxBytes);
        }
    }

    static void read(Path file, Receiver receiver) throws SQLException {
        SqliteDatabase database = open(file);
        if (database == null) {
            return;
        }
        try (database) {
            for (Table table : Table.values()) {
                for (SequencedOperation row = nextIntact(database, table, 0);
                        row != null;
                        row = nextIntact(database, table, row.sequence())) {
                    receiver.accept(row);
                }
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
        SequencedOperation first = next(database, Table.DELETIONS, 0);
        return first != null && OperationCodec.isClear(first.body()) ? first.sequence() : 0;
    }

    /** Returns about {@code maxBytes} of the intact rows that follow a sequence number, or none at the end. */
    static List<SequencedOperation> batch(SqliteDatabase database, Table table, long after, int maxBytes)
            throws SQLException {
        List<SequencedOperation> rows = new ArrayList<>();
        SequencedOperation row = nextIntact(database, table, after);
        for (long bytes = 0; row != null && bytes < maxBytes; row = nextIntact(database, table, row.sequence())) {
            rows.add(row);
            bytes += row.body().length;
        }
        return rows;
    }

    /** Combines the batches of several files, up to the earliest of their last rows, so that the next call skips none. */
    public static List<SequencedOperation> merge(List<List<SequencedOperation>> batches) {
        TreeMap<Long, SequencedOperation> rows = new TreeMap<>();
        long through = Long.MAX_VALUE;
        for (List<SequencedOperation> batch : batches) {
            batch.forEach(row -> rows.putIfAbsent(row.sequence(), row));
            if (!batch.isEmpty()) {
                through = Math.min(through, batch.getLast().sequence());
            }
        }
        return List.copyOf(rows.headMap(through, true).values());
    }

    private static @Nullable SequencedOperation nextIntact(SqliteDatabase database, Table table, long lastIntact)
            throws SQLException {
        long after = lastIntact;
        for (long failures = 1; after < MAX_SEQUENCE; failures++) {
            try {
                SequencedOperation next = next(database, table, after);
                if (next == null || next.sequence() > lastIntact) {
                    return next;
                }
            } catch (SQLException failure) {
                if (!StoreDamageException.isDamage(failure)) {
                    throw failure;
                }
            }
            // Skip past the damaged rows, first one sequence number at a time and then in slowly growing steps, so that
            // few intact rows are skipped with them.
            after += failures < SINGLE_STEPS ? 1 : (after - lastIntact) / SINGLE_STEPS + 1;
        }
        return null;
    }

    private static @Nullable SequencedOperation next(SqliteDatabase database, Table table, long after)
            throws SQLException {
        return database.first(
                "SELECT " + StoreOperationRowReader.COLUMNS + " FROM " + table
                        + " WHERE sequence > ? ORDER BY sequence LIMIT 1",
                StoreOperationRowReader::verified,
                after);
    }
}
