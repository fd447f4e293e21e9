package org.trestle.store.sqlite;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.trestle.store.ArchivePage;
import org.trestle.store.Store;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;
import org.trestle.store.codec.SequencedOperation;

/** Reads the records of all archives and profiles for a backup, in the order in which they were written. */
public final class ArchiveExporter {
    private static final int MAX_PAGE_RECORDS = 1_000;

    private final SqliteDatabase database;
    private final ArchiveWriter writer;
    private final RecordIds ids;

    /**
     * Consecutive records, as the operations that recreate them with their IDs.
     *
     * @param through the sequence number after which the next page starts
     * @param complete whether this is the last page
     */
    public record Page(List<StoreOperation.Import> records, long through, boolean complete) {}

    ArchiveExporter(SqliteDatabase database, ArchiveWriter writer, RecordIds ids) {
        this.database = database;
        this.writer = writer;
        this.ids = ids;
    }

    /** Returns the records whose sequence numbers follow {@code after}. */
    public Page pageAfter(long after) throws SQLException {
        List<SequencedOperation> rows = new ArrayList<>();
        long[] bytes = {0};
        database.visit(
                "SELECT " + StoreOperationRowReader.COLUMNS
                        + " FROM records WHERE sequence > ? ORDER BY sequence LIMIT " + MAX_PAGE_RECORDS,
                row -> {
                    SequencedOperation stored = StoreOperationRowReader.verified(row);
                    rows.add(stored);
                    bytes[0] += stored.body().length;
                    return bytes[0] < ArchivePage.MAX_BYTES;
                },
                after);
        List<StoreOperation.Import> records = new ArrayList<>();
        long through = after;
        for (SequencedOperation stored : rows) {
            through = stored.sequence();
            RecordPosition position = new RecordPosition(stored.time(), stored.sequence());
            StoreOperation.Import record = withIds(stored.decode(), position);
            List<StoreOperation.Listing> listed = new ArrayList<>();
            for (StoreOperation.Listing listing : record.listings()) {
                // The records of a deleted archive stay in the file until the background purge reaches them.
                if (!writer.hasDetached() || writer.listing(listing.entry().archive(), position) != null) {
                    listed.add(listing);
                } else {
                    writer.requireDetached(listing.entry().archive(), position);
                }
            }
            if (!listed.isEmpty()) {
                records.add(record.with(listed));
            }
        }
        return new Page(records, through, rows.size() < MAX_PAGE_RECORDS && bytes[0] < ArchivePage.MAX_BYTES);
    }

    /**
     * Returns all keyed records of the next few owners after the given one, or none at the end. The records of each owner are in the order
     * in which they were written. The quota limits their size.
     */
    public List<StoreOperation.Put> profilesAfter(String owner) throws SQLException {
        record Written(long sequence, StoreOperation.Put put) {}
        List<Written> rows = new ArrayList<>();
        long[] bytes = {0};
        database.visit(
                "SELECT " + StoreOperationRowReader.COLUMNS
                        + ", owner FROM keyed WHERE owner > ? AND owner <> ? ORDER BY owner, key",
                row -> {
                    String next = row.getString(5);
                    boolean isFull = rows.size() >= MAX_PAGE_RECORDS || bytes[0] >= ArchivePage.MAX_BYTES;
                    if (isFull && !next.equals(rows.getLast().put().owner())) {
                        return false;
                    }
                    SequencedOperation stored = StoreOperationRowReader.verified(row);
                    if (!(stored.decode() instanceof StoreOperation.Put put
                            && put.owner().equals(next))) {
                        throw new StoreDamageException("record " + stored.sequence() + " is listed under a wrong key");
                    }
                    bytes[0] += stored.body().length;
                    return rows.add(new Written(stored.sequence(), put));
                },
                owner,
                Store.LINK_INDEX_OWNER);
        Map<String, List<Written>> byOwner = rows.stream()
                .collect(Collectors.groupingBy(row -> row.put().owner(), LinkedHashMap::new, Collectors.toList()));
        return byOwner.values().stream()
                .flatMap(ofOwner -> ofOwner.stream().sorted(Comparator.comparingLong(Written::sequence)))
                .map(Written::put)
                .toList();
    }

    /**
     * Returns the oldest records that have at least this time and at most this sequence number, up to about
     * {@code maxBytes}. They include those of deleted archives that have not been purged yet.
     */
    public List<StoreOperation.Import> datedFrom(long time, long through, int maxBytes) throws SQLException {
        List<StoreOperation.Import> records = new ArrayList<>();
        long[] bytes = {0};
        database.visit(
                "SELECT " + StoreOperationRowReader.COLUMNS + " FROM records INDEXED BY records_by_time"
                        + " WHERE time >= ? AND sequence <= ? ORDER BY time, sequence LIMIT " + MAX_PAGE_RECORDS,
                row -> {
                    SequencedOperation stored = StoreOperationRowReader.verified(row);
                    bytes[0] += stored.body().length;
                    if (records.isEmpty() || bytes[0] <= maxBytes) {
                        records.add(withIds(stored.decode(), new RecordPosition(stored.time(), stored.sequence())));
                    }
                    return bytes[0] < maxBytes;
                },
                time,
                through);
        return records;
    }

    /** Returns the deletions and replacements that follow a sequence number, in order. */
    public List<StoreOperation> deletionsAfter(long sequence) throws SQLException {
        return database.list(
                "SELECT " + StoreOperationRowReader.COLUMNS + " FROM deletions WHERE sequence > ? ORDER BY sequence",
                row -> StoreOperationRowReader.verified(row).decode(),
                sequence);
    }

    private StoreOperation.Import withIds(StoreOperation operation, RecordPosition position) {
        if (operation instanceof StoreOperation.Import imported) {
            return new StoreOperation.Import(imported.listings(), position.time(), imported.payload());
        }
        StoreOperation.Append append = (StoreOperation.Append) operation;
        return new StoreOperation.Import(
                append.entries().stream()
                        .map(entry -> new StoreOperation.Listing(entry, ids.id(entry.archive(), position)))
                        .toList(),
                position.time(),
                append.payload());
    }

    /**
     * Returns those of {@code owners} whose data was deleted at or after a time, as far as the list of past deletions
     * reaches back. Scans that list.
     */
    public Set<String> deletedSince(long time, Set<String> owners) throws SQLException {
        byte[] type = Arrays.copyOf(OperationCodec.encode(new StoreOperation.DeleteOwner("")), 1);
        Set<String> deleted = new HashSet<>();
        database.visit(
                "SELECT " + StoreOperationRowReader.COLUMNS
                        + " FROM deletions WHERE time >= ? AND substr(body, 1, 1) = ?",
                row -> {
                    if (StoreOperationRowReader.verified(row).decode() instanceof StoreOperation.DeleteOwner deletion
                            && owners.contains(deletion.owner())) {
                        deleted.add(deletion.owner());
                    }
                    return true;
                },
                time,
                type);
        return deleted;
    }
}
