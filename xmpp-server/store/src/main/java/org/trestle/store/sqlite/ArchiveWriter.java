package org.trestle.store.sqlite;

import com.google.common.collect.Lists;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.RecordPosition;
import org.trestle.store.codec.SequencedOperation;
import org.trestle.store.sqlite.ArchiveCatalog.Counters;

/**
 * Adds records to archives and removes them. Each deleting method takes the sequence number of its operation,
 * {@code by}, and affects only records with lower numbers. A deletion can therefore safely be repeated after missed
 * records have been copied from another node.
 */
final class ArchiveWriter {
    /** The approximate size of a record's names and index rows, which counts towards the size of its archive. */
    static final int ENTRY_OVERHEAD_BYTES = 128;

    private static final int BATCH_RECORDS = 200;
    private static final int MAX_SIZE_CHECKED_ARCHIVES = 1_000;

    private final SqliteDatabase database;
    private final ArchiveCatalog catalog;
    private final SqliteArchiveReader reader;
    private final Set<Long> sizeChecked = new HashSet<>();
    private boolean hasDetached = true;

    ArchiveWriter(SqliteDatabase database, ArchiveCatalog catalog, SqliteArchiveReader reader) {
        this.database = database;
        this.catalog = catalog;
        this.reader = reader;
    }

    void append(SequencedOperation stored, StoreOperation.Append append) throws SQLException {
        insertRecord(stored);
        for (ArchiveEntry entry : append.entries()) {
            insertEntry(entry, stored, append.payload().length);
        }
    }

    void importRecord(SequencedOperation applied, StoreOperation.Import imported) throws SQLException {
        List<StoreOperation.Listing> current =
                new ArrayList<>(imported.listings().size());
        for (StoreOperation.Listing listing : imported.listings()) {
            Counters archive = catalog.find(listing.entry().archive());
            RecordPosition existing = archive == null ? null : reader.find(archive, listing.id());
            if (archive != null && existing != null) {
                if (existing.sequence() > applied.sequence()) {
                    continue;
                }
                removeEntry(archive, existing);
            }
            current.add(listing);
        }
        if (current.isEmpty()) {
            return;
        }
        long time = Math.max(0, Math.min(imported.time(), applied.time()));
        byte[] body = current.size() == imported.listings().size()
                ? applied.body()
                : OperationCodec.encode(imported.with(current));
        SequencedOperation stored = new SequencedOperation(applied.sequence(), time, body);
        insertRecord(stored);
        for (StoreOperation.Listing listing : current) {
            Counters archive = insertEntry(listing.entry(), stored, imported.payload().length);
            database.update(
                    imported.time() == Long.MAX_VALUE && hasCompactIndexes()
                            ? "INSERT INTO generated_ids (archive, id, time, sequence) VALUES (?, ?, ?, ?)"
                            : "INSERT INTO imported_ids VALUES (?, ?, ?, ?)",
                    archive.id,
                    listing.id(),
                    time,
                    stored.sequence());
        }
    }

    private boolean hasCompactIndexes() {
        return database.hasSchema(StoreSchema.COMPACT_INDEXES);
    }

    private void insertRecord(SequencedOperation stored) throws SQLException {
        database.update(
                "INSERT INTO records VALUES (?, ?, ?, ?)",
                stored.sequence(),
                stored.time(),
                stored.checksum(),
                stored.body());
    }

    private Counters insertEntry(ArchiveEntry entry, SequencedOperation stored, int payloadBytes) throws SQLException {
        Counters archive = catalog.findOrCreate(entry.archive());
        database.update(
                "INSERT INTO entries VALUES (?, ?, ?, ?, ?)",
                archive.id,
                stored.time(),
                stored.sequence(),
                hasCompactIndexes() && PeerIndex.omits(entry) ? 0 : reader.peerHash(entry.peer()),
                reader.addressHash(entry.peer()));
        archive.add(1, (long) payloadBytes + ENTRY_OVERHEAD_BYTES);
        archive.lastSequence = Math.max(archive.lastSequence, stored.sequence());
        return archive;
    }

    /**
     * @param repeated whether later operations have been applied already. One of them may have removed the record from
     *     the archive that {@code replace} names, while another archive still shares it
     */
    void replace(StoreOperation.Replace replace, long by, boolean repeated) throws SQLException {
        Counters archive = catalog.find(replace.archive());
        RecordPosition position = archive == null ? null : reader.find(archive, replace.id());
        if (position == null && repeated) {
            position = reader.findUnlisted(replace.archive(), replace.id());
        }
        if (position == null || position.sequence() > by) {
            return;
        }
        StoreOperation old = load(position);
        for (ArchiveEntry entry : entries(old)) {
            Counters sharing = listing(entry.archive(), position);
            if (sharing != null) {
                sharing.add(0, (long) replace.payload().length - payload(old).length);
            }
        }
        rewrite(
                position,
                old instanceof StoreOperation.Import imported
                        ? new StoreOperation.Import(imported.listings(), imported.time(), replace.payload())
                        : new StoreOperation.Append(entries(old), replace.payload()));
    }

    void remove(StoreOperation.Remove remove, long by) throws SQLException {
        Counters archive = catalog.find(remove.archive());
        RecordPosition position = archive == null ? null : reader.find(archive, remove.id());
        if (archive != null && position != null && position.sequence() < by) {
            removeEntry(archive, position);
        }
    }

    /**
     * Removes an archive's records up to and including a position. If that deletes the whole archive, it is only marked
     * as deleted here and is purged in the background.
     */
    void trim(ArchiveIdentifier name, RecordPosition through, long by) throws SQLException {
        Counters archive = catalog.find(name);
        if (archive == null) {
            return;
        }
        if (through.time() == Long.MAX_VALUE && archive.lastSequence < by) {
            catalog.detach(archive);
            hasDetached = true;
            return;
        }
        int removed;
        do {
            removed = removeOldest(archive, through, by);
        } while (removed == BATCH_RECORDS && archive.records > 0);
    }

    private int removeOldest(Counters archive, RecordPosition through, long by) throws SQLException {
        List<RecordPosition> positions = database.list(
                "SELECT time, sequence FROM entries WHERE archive = ? AND (time, sequence) <= (?, ?) AND sequence < ? "
                        + "ORDER BY time, sequence LIMIT " + BATCH_RECORDS,
                SqliteArchiveReader::position,
                archive.id,
                through.time(),
                through.sequence(),
                by);
        for (RecordPosition position : positions) {
            removeEntry(archive, position);
        }
        return positions.size();
    }

    void expire(long before, long by) throws SQLException {
        RecordPosition after = new RecordPosition(-1, 0);
        while (true) {
            List<RecordPosition> positions = database.list(
                    "SELECT time, sequence FROM records INDEXED BY records_by_time WHERE time >= ?1 AND (time > ?1 OR sequence > ?2) "
                            + "AND time < ?3 AND sequence < ?4 ORDER BY time, sequence LIMIT " + BATCH_RECORDS,
                    SqliteArchiveReader::position,
                    after.time(),
                    after.sequence(),
                    before,
                    by);
            if (positions.isEmpty()) {
                return;
            }
            for (RecordPosition position : positions) {
                // Remove the record from each archive that contains it. Archives that are marked as deleted are
                // skipped, because the background purge removes their entries.
                for (ArchiveEntry entry : entries(load(position))) {
                    Counters archive = listing(entry.archive(), position);
                    if (archive != null) {
                        removeEntry(archive, position);
                    }
                }
                after = position;
            }
        }
    }

    /** Returns whether a deleted archive may still have records in the file. */
    boolean hasDetached() {
        return hasDetached;
    }

    /**
     * Removes a few records of an archive that is marked as deleted. Returns false if no archive is marked as deleted.
     */
    boolean purgeDetached() throws SQLException {
        Counters archive = catalog.anyDetached();
        hasDetached = archive != null;
        if (archive != null) {
            // The stored record count of a deleted archive is not kept up to date. Set it to the maximum, so that it
            // does not drop to zero while records remain.
            archive.records = Long.MAX_VALUE;
            if (removeOldest(archive, new RecordPosition(Long.MAX_VALUE, 0), Long.MAX_VALUE) < BATCH_RECORDS) {
                catalog.delete(archive);
            }
        }
        return hasDetached;
    }

    /**
     * Returns the position up to which an archive must be trimmed to free {@code bytes} bytes, removing at most
     * {@code maxRecords} records. Returns null if there is nothing to remove.
     */
    @Nullable
    RecordPosition trimPosition(Counters archive, long bytes, int maxRecords) throws SQLException {
        RecordPosition last = null;
        long freed = 0;
        for (RecordPosition position : database.list(
                "SELECT time, sequence FROM entries WHERE archive = ? ORDER BY time, sequence LIMIT ?",
                SqliteArchiveReader::position,
                archive.id,
                maxRecords)) {
            if (freed >= bytes) {
                break;
            }
            freed += payload(load(position)).length + ENTRY_OVERHEAD_BYTES;
            last = position;
        }
        return last;
    }

    /**
     * Verifies that an archive's recorded size is not above the size of its records. A damaged counter on the leader
     * would otherwise make all nodes trim the archive. This reads one page for each record, so it is done only once for
     * an archive, and only if the archive is far above its quota.
     */
    void checkSize(Counters archive, long maxBytes) throws SQLException {
        if (archive.bytes - maxBytes <= maxBytes / 8 || sizeChecked.contains(archive.id)) {
            return;
        }
        long limit = database.number(
                "SELECT sum(length(r.body) + " + ENTRY_OVERHEAD_BYTES
                        + ") FROM entries e JOIN records r ON r.sequence = e.sequence WHERE e.archive = ?",
                archive.id);
        if (archive.bytes > limit) {
            throw new StoreDamageException("archive " + archive.id + " is listed with a wrong size");
        }
        if (sizeChecked.size() >= MAX_SIZE_CHECKED_ARCHIVES) {
            sizeChecked.clear();
        }
        sizeChecked.add(archive.id);
    }

    /** Returns the archive with this name if it contains the record at {@code position}, and otherwise null. */
    @Nullable
    Counters listing(ArchiveIdentifier name, RecordPosition position) throws SQLException {
        Counters archive = catalog.find(name);
        return archive != null
                        && database.number(
                                        "SELECT 1 FROM entries WHERE archive = ? AND time = ? AND sequence = ?",
                                        archive.id,
                                        position.time(),
                                        position.sequence())
                                == 1
                ? archive
                : null;
    }

    /** Reports damage unless a deleted archive of this name lists the record. Only that explains a record without a listing. */
    void requireDetached(ArchiveIdentifier name, RecordPosition position) throws SQLException {
        long listed = database.number(
                "SELECT 1 FROM archives a CROSS JOIN entries e WHERE a.detached > 0 AND a.owner = ? AND a.name = ? "
                        + "AND e.archive = a.id AND e.time = ? AND e.sequence = ?",
                name.owner(),
                name.name(),
                position.time(),
                position.sequence());
        if (listed == 0) {
            throw new StoreDamageException("an index lacks record " + position.sequence());
        }
    }

    /** Removes a record from one archive, and from the file if no other archive has it. */
    private void removeEntry(Counters archive, RecordPosition position) throws SQLException {
        StoreOperation operation = load(position);
        database.update(
                "DELETE FROM entries WHERE archive = ? AND time = ? AND sequence = ?",
                archive.id,
                position.time(),
                position.sequence());
        StoreOperation.Listing listing =
                operation instanceof StoreOperation.Import imported ? imported.listingIn(archive.name) : null;
        if (listing != null) {
            if (hasCompactIndexes()) {
                database.update("DELETE FROM generated_ids WHERE archive = ? AND id = ?", archive.id, listing.id());
            }
            database.update("DELETE FROM imported_ids WHERE archive = ? AND id = ?", archive.id, listing.id());
        }
        List<ArchiveEntry> others = new ArrayList<>(entries(operation));
        others.removeIf(entry -> entry.archive().equals(archive.name));
        if (others.isEmpty()) {
            database.update("DELETE FROM records WHERE sequence = ?", position.sequence());
        } else if (operation instanceof StoreOperation.Import imported) {
            rewrite(
                    position,
                    imported.with(imported.listings().stream()
                            .filter(each -> others.contains(each.entry()))
                            .toList()));
        } else {
            rewrite(position, new StoreOperation.Append(others, payload(operation)));
        }
        archive.add(-1, -((long) payload(operation).length + ENTRY_OVERHEAD_BYTES));
        if (archive.records == 0) {
            catalog.delete(archive);
        }
    }

    private StoreOperation load(RecordPosition position) throws SQLException {
        SequencedOperation stored = database.first(
                "SELECT " + StoreOperationRowReader.COLUMNS + " FROM records WHERE sequence = ?",
                StoreOperationRowReader::verified,
                position.sequence());
        if (stored == null) {
            throw new StoreDamageException("record " + position.sequence() + " is missing");
        }
        return stored.decode();
    }

    private void rewrite(RecordPosition position, StoreOperation operation) throws SQLException {
        SequencedOperation stored =
                new SequencedOperation(position.sequence(), position.time(), OperationCodec.encode(operation));
        database.update(
                "UPDATE records SET checksum = ?, body = ? WHERE sequence = ?",
                stored.checksum(),
                stored.body(),
                stored.sequence());
    }

    static List<ArchiveEntry> entries(StoreOperation record) {
        return record instanceof StoreOperation.Import imported
                ? Lists.transform(imported.listings(), StoreOperation.Listing::entry)
                : ((StoreOperation.Append) record).entries();
    }

    static byte[] payload(StoreOperation record) {
        return record instanceof StoreOperation.Import imported
                ? imported.payload()
                : ((StoreOperation.Append) record).payload();
    }
}
