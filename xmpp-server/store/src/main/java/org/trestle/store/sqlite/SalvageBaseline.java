package org.trestle.store.sqlite;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.store.Store;

/**
 * What a replica should contain when a salvage begins, from which the loss is computed afterwards.
 *
 * @param head the sequence number of the last operation that the replica knows of
 * @param listed the numbers of records according to the replica's counters
 * @param gaps the ranges of operations that the replica has missed
 */
public record SalvageBaseline(long head, StorageUsageTotals listed, List<SequenceGap> gaps) {

    /** A longer gap includes the numbers that a node skips when it leaves its cluster, which are no operations. */
    private static final long MAX_COUNTABLE_GAP = 1L << 31;

    /**
     * Upper bounds for the loss. A record that a user has deleted or replaced during the salvage is counted too.
     *
     * @param missedWrites the missed operations that have left no row; some of them had nothing to store
     */
    public record Loss(long archiveRecords, long keyedRecords, long missedWrites) {}

    public SalvageBaseline {
        gaps = List.copyOf(gaps);
    }

    /** Compares the salvaged file with this baseline. Returns null if the loss cannot be counted. */
    @Nullable
    Loss lossIn(SqliteDatabase database) throws SQLException {
        long missed = 0;
        for (SequenceGap gap : gaps) {
            if (gap.through() - gap.after() > MAX_COUNTABLE_GAP) {
                return null;
            }
            missed += gap.through() - gap.after();
            for (StoreSalvage.Table table : StoreSalvage.Table.values()) {
                missed -= database.number(
                        "SELECT count(*) FROM " + table + " WHERE sequence > ? AND sequence <= ?",
                        gap.after(),
                        gap.through());
            }
        }
        return new Loss(
                Math.max(
                        0,
                        listed.archiveRecords()
                                - countListed(
                                        database, "entries JOIN archives ON archive = id WHERE detached = 0 AND")),
                Math.max(
                        0,
                        listed.keyedRecords()
                                - countListed(database, "keyed WHERE owner <> '" + Store.LINK_INDEX_OWNER + "' AND")),
                missed);
    }

    /** Counts the rows that the counters included, which are neither newer than the baseline nor in a gap. */
    private long countListed(SqliteDatabase database, String source) throws SQLException {
        String query = "SELECT count(*) FROM " + source + " sequence > ? AND sequence <= ?";
        long rows = database.number(query, 0, head);
        for (SequenceGap gap : gaps) {
            rows -= database.number(query, gap.after(), gap.through());
        }
        return rows;
    }
}
