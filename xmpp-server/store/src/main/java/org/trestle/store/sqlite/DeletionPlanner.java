package org.trestle.store.sqlite;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.RecordPosition;

/**
 * Finds the archived records that exceed the retention period or a quota, or that can be evicted. It deletes nothing:
 * the leader commits the returned operations, so that all replicas delete the same records.
 */
public final class DeletionPlanner {
    private final SqliteDatabase database;
    private final ArchiveCatalog catalog;
    private final ArchiveWriter writer;

    DeletionPlanner(SqliteDatabase database, ArchiveCatalog catalog, ArchiveWriter writer) {
        this.database = database;
        this.catalog = catalog;
        this.writer = writer;
    }

    /** Returns the number of archive entries that are older than {@code before}. It scans an index. */
    public long countBefore(long before) throws SQLException {
        return hasRecordsBefore(before) ? catalog.countEntriesBefore(before) : 0;
    }

    /** Returns the number of bytes by which the archives exceed a quota, in total. */
    public long bytesAbove(long maxArchiveBytes) throws SQLException {
        return catalog.bytesAbove(maxArchiveBytes);
    }

    private boolean hasRecordsBefore(long time) throws SQLException {
        return database.number("SELECT 1 FROM records WHERE time < ? LIMIT 1", time) == 1;
    }

    /**
     * Returns the next deletions that enforce the limits: for records older than {@code before}, or else for the oldest
     * records of archives larger than {@code maxArchiveBytes}. They remove at most about {@code maxRecords} records, so
     * that other work is not held up.
     */
    public List<StoreOperation> overdueDeletions(long before, long maxArchiveBytes, int maxRecords)
            throws SQLException {
        if (hasRecordsBefore(before)) {
            Long last = database.first(
                    "SELECT time FROM records WHERE time < ? ORDER BY time LIMIT 1 OFFSET ?",
                    row -> row.getLong(1),
                    before,
                    maxRecords);
            // Postpone expiry while the records of deleted archives still await the background purge. An Expire
            // operation does not remove those records, so the same operation would be generated again on every run.
            return writer.hasDetached()
                    ? List.of()
                    : List.of(new StoreOperation.Expire(last == null ? before : last + 1));
        }
        List<StoreOperation> trims = new ArrayList<>();
        List<ArchiveCatalog.Counters> oversized = catalog.largerThan(maxArchiveBytes, maxRecords / 100);
        for (ArchiveCatalog.Counters archive : oversized) {
            writer.checkSize(archive, maxArchiveBytes);
            RecordPosition through =
                    writer.trimPosition(archive, archive.bytes - maxArchiveBytes, maxRecords / oversized.size());
            if (through != null) {
                trims.add(new StoreOperation.Trim(archive.name, through.time(), through.sequence()));
            }
        }
        return trims;
    }

    /**
     * Returns an operation that evicts the next batch of old records from the nodes' disks, or an empty result if there
     * is nothing to evict now. A record is eligible if it is older than {@code before} and its sequence number is at
     * most {@code through}. The operation covers about {@code maxRecords} of the oldest eligible records.
     */
    public Optional<StoreOperation.Evict> nextEviction(long before, long through, int maxRecords) throws SQLException {
        String candidates = " FROM records INDEXED BY records_by_time WHERE time < ? AND sequence <= ?";
        long end = database.number(
                "SELECT max(time) + 1 FROM (SELECT time" + candidates + " ORDER BY time LIMIT ?)",
                before,
                through,
                maxRecords);
        // Postpone eviction while the records of deleted archives still await the background purge. An Evict operation
        // does not remove those records, so the same operation would be generated again on every run.
        return end == 0 || writer.hasDetached()
                ? Optional.empty()
                : Optional.of(new StoreOperation.Evict(
                        end, database.number("SELECT max(sequence)" + candidates, end, through)));
    }
}
