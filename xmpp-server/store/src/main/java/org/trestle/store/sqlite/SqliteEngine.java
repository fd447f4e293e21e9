package org.trestle.store.sqlite;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.Store;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;
import org.trestle.store.codec.SequencedOperation;

/**
 * One node's replica of the store, in SQLite. Missed operations may be applied late, out of order. The result is the
 * same as in order, because all deletions that follow them in the sequence are then applied again.
 *
 * <p>If a method that writes throws {@link SQLException}, or if {@link #hasFailed} returns true after a read, the caller
 * must close the engine, which discards everything since the last commit.
 */
public final class SqliteEngine implements AutoCloseable {
    private static final int REDO_BATCH = 50;
    private static final int FORGET_BATCH = 20_000;
    private static final int VACUUM_PAGES = 256;

    /** Free pages are returned to the file system while there are more than this many. */
    private static final int MAX_FREE_PAGES = 4_096;

    private static final String SCAN =
            "SELECT %1$s FROM records %2$s UNION ALL SELECT %1$s FROM keyed %2$s UNION ALL SELECT %1$s FROM deletions %2$s ORDER BY 1"
                    .formatted(StoreOperationRowReader.COLUMNS, "WHERE sequence > ?1 AND sequence <= ?2");

    private final SqliteDatabase database;
    private final ReplicaProgress progress;
    private final ArchiveCatalog catalog;
    private final SqliteArchiveReader reader;
    private final ArchiveWriter writer;
    private final KeyValueTable keyed;
    private final ArchiveExporter exporter;
    private final DeletionPlanner deletionPlanner;
    private final ContentInspector content;
    private final StructureInspector structure;
    private boolean damaged;
    private boolean changed;
    private boolean deleted;
    private long freePages;
    private long usedBytes;

    private SqliteEngine(SqliteDatabase database, byte[] seed) throws SQLException {
        this.database = database;
        StoreSchema.migrate(database, StoreSchema.MIGRATIONS, StoreSchema.DOWNGRADABLE);
        progress = new ReplicaProgress(database);
        catalog = new ArchiveCatalog(database);
        reader = new SqliteArchiveReader(database, catalog, new RecordIds(seed));
        writer = new ArchiveWriter(database, catalog, reader);
        keyed = new KeyValueTable(database);
        exporter = new ArchiveExporter(database, writer, new RecordIds(seed));
        deletionPlanner = new DeletionPlanner(database, catalog, writer);
        content = new ContentInspector(database, catalog, reader, writer);
        structure = new StructureInspector(database, catalog);
        measure();
    }

    /** Opens or creates a file, or a store in memory if {@code file} is null. */
    public static SqliteEngine open(@Nullable Path file, byte[] seed) throws SQLException {
        SqliteDatabase database = SqliteDatabase.open(file);
        try {
            return new SqliteEngine(database, seed);
        } catch (SQLException | RuntimeException failure) {
            database.close();
            throw failure;
        }
    }

    /** Commits and migrates a file that lacks the latest schema. Releases below feature level 6 then cannot open it. */
    public void upgradeSchema() throws SQLException {
        if (!database.hasSchema(StoreSchema.MIGRATIONS.size())) {
            commit();
            StoreSchema.migrate(database, StoreSchema.MIGRATIONS, StoreSchema.MIGRATIONS.size());
        }
    }

    /** Returns whether this replica {@linkplain #hasAllOperations has all operations} and is verified. Reads need both. */
    public boolean isComplete() {
        return progress.hasAllOperations() && !progress.unverified;
    }

    /** Returns whether this replica has applied or copied all operations up to its {@link #head}. */
    public boolean hasAllOperations() {
        return progress.hasAllOperations();
    }

    /** Records that the operations which were copied from other nodes have been verified. */
    public void markVerified() {
        changed |= progress.unverified;
        progress.unverified = false;
    }

    /** While the file is damaged, it is no source for other copies, and each read first checks for lost rows. */
    public void setDamaged(boolean now) {
        damaged = now;
    }

    /** Returns whether a statement has failed, after which SQLite may have discarded the uncommitted changes. */
    public boolean hasFailed() {
        return database.hasFailed();
    }

    public DeletionPlanner deletionPlanner() {
        return deletionPlanner;
    }

    public ContentInspector content() {
        return content;
    }

    public StructureInspector structure() {
        return structure;
    }

    /** Reports damage if the file claims operations beyond the cluster's latest one, which it would then skip. */
    public void requireAtMost(long latest) throws SQLException {
        if (progress.head > latest) {
            throw new StoreDamageException("it claims " + progress.head + " operations, but there are " + latest);
        }
    }

    public long head() {
        return progress.head;
    }

    public @Nullable SequenceGap firstGap() {
        return progress.firstGap();
    }

    /** Returns whether this replica has yet to apply the operation with this sequence number. */
    public boolean lacks(long sequence) {
        return progress.availableThrough(sequence - 1) < sequence;
    }

    /** Returns the number of operations that this replica has missed and must still fetch. */
    public long missing() {
        return progress.missing();
    }

    /** Returns the size of the pages in use at the last commit. */
    public long usedBytes() {
        return usedBytes;
    }

    public boolean hasUncommittedDeletions() {
        return deleted;
    }

    public boolean hasUncommittedChanges() {
        return changed;
    }

    /**
     * Applies an operation from the Raft log, unless this replica has it already. Any sequence numbers skipped since
     * the last known operation are marked as missed.
     */
    public void apply(SequencedOperation operation) throws SQLException {
        long sequence = operation.sequence();
        if (sequence > progress.head) {
            progress.skipTo(sequence - 1);
            progress.head = sequence;
        } else if (!progress.fill(sequence - 1, sequence)) {
            return;
        }
        store(operation);
    }

    /** Advances to {@code sequence}, and marks the operations between the last known one and that number as missed. */
    public void skipTo(long sequence) {
        changed |= sequence > progress.head;
        progress.skipTo(sequence);
    }

    /**
     * Advances this replica's position to {@code sequence}. Unlike {@link #skipTo}, it does not mark the skipped
     * operations as missed. Use it when the skipped sequence numbers were never assigned, or when their operations no
     * longer matter.
     */
    public void startAfter(long sequence) {
        changed |= sequence > progress.head;
        progress.head = Math.max(progress.head, sequence);
    }

    /**
     * Stores a batch of missed operations from another replica. {@code after} is the last sequence number before the
     * gap that it fills; if no gap starts there, nothing happens.
     */
    public void fill(long after, OperationBatch batch) throws SQLException {
        if (progress.fill(after, batch.through())) {
            changed = true;
            progress.unverified = true;
            progress.sourceHead = Math.max(progress.sourceHead, batch.head());
            progress.forgottenThrough = Math.max(progress.forgottenThrough, batch.forgottenThrough());
            for (SequencedOperation operation : batch.operations()) {
                store(operation);
            }
        }
    }

    /**
     * Stops waiting for the operations that this replica has missed. They are lost, and the replica counts as complete
     * without them once it is {@linkplain #markVerified marked as verified}.
     */
    public void abandonGaps() {
        for (SequenceGap gap = firstGap(); gap != null; gap = firstGap()) {
            progress.fill(gap.after(), gap.through());
        }
        progress.sourceHead = 0;
        progress.unverified = true;
        changed = true;
    }

    /**
     * Adds the readable rows of another SQLite file that this replica lacks, and advances to the highest sequence number
     * among them. All deletions are then applied again.
     */
    public void salvage(Path other) throws SQLException {
        long clearedAt = StoreSalvage.clearedAt(database);
        StoreSalvage.read(other, operation -> {
            startAfter(operation.sequence());
            storeIfAbsent(operation, clearedAt);
        });
        progress.redoAfter = 0;
        // The damaged rows may have included entries in the list of past deletions, so declare that whole list as
        // purged. A node that catches up from this replica then knows that it cannot get the deletions that it missed.
        progress.forgottenThrough = progress.head;
    }

    /** Adds the rows of another node that this replica lacks, except those that it has yet to get from the Raft log. */
    public void salvage(List<SequencedOperation> rows) throws SQLException {
        long clearedAt = StoreSalvage.clearedAt(database);
        for (SequencedOperation row : rows) {
            if (row.sequence() <= progress.head) {
                storeIfAbsent(row, clearedAt);
            }
        }
    }

    private void storeIfAbsent(SequencedOperation row, long clearedAt) throws SQLException {
        if (row.sequence() > clearedAt && !StoreSalvage.contains(database, row.sequence())) {
            store(row);
            progress.redoAfter = 0;
        }
    }

    public SalvageBaseline salvageBaseline() throws SQLException {
        return new SalvageBaseline(progress.head, totals(null), progress.gaps());
    }

    /** Returns what this replica lacks of the baseline, or null if that cannot be counted. */
    public SalvageBaseline.@Nullable Loss lossSince(SalvageBaseline baseline) throws SQLException {
        catalog.save();
        return baseline.lossIn(database);
    }

    /** Returns the next intact rows of a table, even if the file is damaged or incomplete. */
    public List<SequencedOperation> readableRows(StoreSalvage.Table table, long after, int maxBytes)
            throws SQLException {
        return StoreSalvage.batch(database, table, after, maxBytes);
    }

    private void store(SequencedOperation stored) throws SQLException {
        changed = true;
        StoreOperation operation = stored.decode();
        switch (operation) {
            case StoreOperation.Append append -> writer.append(stored, append);
            case StoreOperation.Import imported -> writer.importRecord(stored, imported);
            case StoreOperation.Put put -> keyed.put(stored, put);
            case StoreOperation.Notice _ -> {}
            case StoreOperation.Replace _,
                    StoreOperation.Remove _,
                    StoreOperation.Trim _,
                    StoreOperation.Expire _,
                    StoreOperation.Evict _,
                    StoreOperation.Delete _,
                    StoreOperation.DeleteOwner _,
                    StoreOperation.Clear _ -> {
                database.update(
                        "INSERT INTO deletions VALUES (?, ?, ?, ?)",
                        stored.sequence(),
                        stored.time(),
                        stored.checksum(),
                        stored.body());
                delete(operation, stored.sequence(), false);
            }
        }
    }

    private void delete(StoreOperation operation, long by, boolean repeated) throws SQLException {
        deleted = true;
        switch (operation) {
            case StoreOperation.Replace replace -> writer.replace(replace, by, repeated);
            case StoreOperation.Remove remove -> writer.remove(remove, by);
            case StoreOperation.Trim trim ->
                writer.trim(trim.archive(), new RecordPosition(trim.time(), trim.sequence()), by);
            case StoreOperation.Expire expire -> writer.expire(expire.before(), by);
            case StoreOperation.Evict evict -> writer.expire(evict.before(), evict.through() + 1);
            case StoreOperation.Delete delete -> keyed.delete(delete.owner(), delete.key(), delete.prefix(), by);
            case StoreOperation.DeleteOwner delete -> {
                keyed.delete(delete.owner(), "", true, by);
                for (ArchiveIdentifier archive : catalog.namesOf(delete.owner())) {
                    writer.trim(archive, new RecordPosition(Long.MAX_VALUE, 0), by);
                }
            }
            case StoreOperation.Clear _ -> {
                // The caller has already replaced the SQLite file with an empty one.
            }
            case StoreOperation.Append _, StoreOperation.Import _, StoreOperation.Put _, StoreOperation.Notice _ -> {}
        }
    }

    /**
     * Reads the operations after {@code after} and up to {@code last} that this replica still holds, for copying
     * elsewhere. The batch ends early at about {@code maxBytes}, or before the first operation that this replica has
     * missed.
     */
    public OperationBatch scan(long after, long last, int maxBytes) throws SQLException {
        if (damaged) {
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "the store of this node is damaged");
        }
        long through = Math.min(last, progress.availableThrough(after));
        if (through <= after && last > after) {
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "this node lacks operation " + (after + 1));
        }
        List<SequencedOperation> operations = new ArrayList<>();
        long[] bytes = {0};
        database.visit(
                SCAN,
                row -> {
                    SequencedOperation operation = StoreOperationRowReader.verified(row);
                    if (!operations.isEmpty()
                            && operation.sequence() <= operations.getLast().sequence()) {
                        throw new StoreDamageException("record " + operation.sequence() + " is out of order");
                    }
                    operations.add(operation);
                    bytes[0] += operation.body().length;
                    return bytes[0] < maxBytes;
                },
                after,
                through);
        long end = bytes[0] < maxBytes ? through : operations.getLast().sequence();
        return new OperationBatch(
                operations, end, Math.max(progress.head, progress.sourceHead), progress.forgottenThrough);
    }

    public ArchiveExporter exporter() {
        return exporter;
    }

    public ArchivePage query(ArchiveQuery query) throws SQLException {
        if (damaged) {
            structure.checkArchive(query.archive());
        }
        return reader.query(query);
    }

    /**
     * Reads one page of key-value records. The page's version is always 0; the caller supplies the real version from
     * the replicated tables.
     */
    public KeyValueQueryResult read(KeyValueQuery query) throws SQLException {
        if (damaged) {
            structure.checkOwner(query.owner());
        }
        return keyed.read(query);
    }

    /** Returns the names of the archives after the given one, ordered by owner and name. */
    public List<ArchiveIdentifier> archivesAfter(ArchiveIdentifier after, int max) throws SQLException {
        return catalog.namesAfter(after, max);
    }

    /** Returns whether an archive has a record with this ID. */
    public boolean contains(ArchiveIdentifier name, String id) throws SQLException {
        if (damaged) {
            structure.checkArchive(name);
        }
        ArchiveCatalog.Counters archive = catalog.find(name);
        return archive != null && reader.find(archive, id) != null;
    }

    /**
     * Returns the amount of data of one owner, or of all owners if {@code owner} is null. The latter scans the tables
     * of archives and owners.
     */
    public StorageUsageTotals totals(@Nullable String owner) throws SQLException {
        catalog.save();
        String filter = owner == null ? "?1 = ''" : "owner = ?1";
        StorageUsageTotals totals = database.first(
                "SELECT * FROM (SELECT count(*), sum(records), sum(bytes) FROM archives WHERE detached = 0 AND "
                        + filter + "), (SELECT sum(records), sum(bytes) FROM owners WHERE owner <> ?2 AND " + filter
                        + ")",
                row -> new StorageUsageTotals(
                        row.getLong(1), row.getLong(2), row.getLong(3), row.getLong(4), row.getLong(5)),
                owner == null ? "" : owner,
                Store.LINK_INDEX_OWNER);
        return totals == null ? StorageUsageTotals.NONE : totals;
    }

    /** Returns the number of stored records whose sequence numbers are above {@code sequence}. */
    public long countAfter(long sequence) throws SQLException {
        return database.number(
                "SELECT (SELECT count(*) FROM records WHERE sequence > ?1) + (SELECT count(*) FROM keyed WHERE sequence > ?1)",
                sequence);
    }

    /**
     * Purges one batch of entries older than {@code before} from the list of past deletions. A node that missed one of
     * these deletions must then copy the whole store to catch up.
     */
    public void forgetDeletions(long before) throws SQLException {
        long[] found = {0};
        database.visit("SELECT sequence, time FROM deletions ORDER BY sequence LIMIT " + FORGET_BATCH, row -> {
            boolean old = row.getLong(2) < before;
            found[0] = old ? row.getLong(1) : found[0];
            return old;
        });
        long last = found[0];
        if (last > 0 && isComplete()) {
            database.update("DELETE FROM deletions WHERE sequence <= ?", last);
            progress.forgottenThrough = Math.max(progress.forgottenThrough, last);
            changed = true;
            deleted = true;
        }
    }

    public boolean hasBackgroundWork() {
        return needsRedo() || writer.hasDetached() || freePages > MAX_FREE_PAGES;
    }

    private boolean needsRedo() {
        return progress.redoAfter != ReplicaProgress.NO_REDO && progress.firstGap() == null;
    }

    /**
     * Does a few milliseconds of one background task. In order of priority, the tasks are: applying deletions again
     * after missed records were fetched from another node, removing the records of deleted archives, and shrinking the
     * file.
     */
    public void backgroundStep() throws SQLException {
        if (needsRedo()) {
            List<SequencedOperation> deletions = database.list(
                    "SELECT " + StoreOperationRowReader.COLUMNS
                            + " FROM deletions WHERE sequence > ? ORDER BY sequence LIMIT " + REDO_BATCH,
                    StoreOperationRowReader::verified,
                    progress.redoAfter);
            for (SequencedOperation deletion : deletions) {
                delete(deletion.decode(), deletion.sequence(), true);
            }
            progress.redoAfter = deletions.size() < REDO_BATCH
                    ? ReplicaProgress.NO_REDO
                    : deletions.get(REDO_BATCH - 1).sequence();
            changed = true;
        } else if (writer.hasDetached()) {
            boolean purged = writer.purgeDetached();
            changed |= purged;
            deleted |= purged;
        } else if (freePages > MAX_FREE_PAGES) {
            database.execute("PRAGMA incremental_vacuum(" + VACUUM_PAGES + ")");
            freePages -= VACUUM_PAGES;
            changed = true;
            deleted = true;
        }
    }

    /** Uses a larger page cache until the next commit of a change. */
    public void enlargeCache() throws SQLException {
        database.useBulkCache(true);
    }

    /** Makes all changes durable. Afterwards, no file contains the content of deleted records. */
    public void commit() throws SQLException {
        if (!changed) {
            return;
        }
        catalog.save();
        progress.save();
        database.commit();
        database.useBulkCache(false);
        changed = false;
        deleted = false;
        measure();
    }

    private void measure() throws SQLException {
        freePages = database.number("PRAGMA freelist_count");
        usedBytes = (database.number("PRAGMA page_count") - freePages) * SqliteDatabase.PAGE_BYTES;
    }

    /** Closes the file and discards the changes since the last commit. */
    @Override
    public void close() throws SQLException {
        database.close();
    }
}
