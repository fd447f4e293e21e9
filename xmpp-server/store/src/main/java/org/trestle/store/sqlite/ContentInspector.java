package org.trestle.store.sqlite;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.trestle.base.crypto.Digests;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.KeyValueRecord;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.RecordPosition;
import org.trestle.store.codec.SequencedOperation;
import org.trestle.store.codec.StoreEncoder;

/**
 * Computes the digests that the nodes compare. On the way it verifies the checksum of each record, and that every index
 * lists the record; otherwise it throws {@link StoreDamageException}. {@link StructureInspector} checks the opposite
 * direction, from the indexes to the records.
 */
public final class ContentInspector {

    private static final int MAX_RANGE_ROWS = 500;
    private static final int MAX_RANGE_BYTES = 512 << 10;
    private static final int MAX_RANGE_OWNERS = 2_000;
    private static final String IN_RANGE = " WHERE sequence > ?1 AND sequence <= ?2";

    /** A statement costs more than a lookup, so the statement that reads the records also looks for them in the index of times. */
    private static final String HAS_TIME_ENTRY = ", EXISTS (SELECT 1 FROM records t INDEXED BY records_by_time"
            + " WHERE t.time = records.time AND t.sequence = records.sequence)";

    /**
     * Finds an entry, which may have the peer 0 if {@code ?6} is set, and returns whether the index of peers is right about it. Reading that
     * index's last column makes SQLite check the size of its row, which a search does not.
     */
    private static final String FIND_ENTRY = """
            SELECT e.peer = 0 OR (
                SELECT typeof(address) = 'integer' FROM entries INDEXED BY entries_by_peer
                WHERE archive = ?1 AND time = ?2 AND sequence = ?3 AND peer = ?4 AND address = ?5 AND peer <> 0)
            FROM entries e WHERE archive = ?1 AND time = ?2 AND sequence = ?3 AND +address = ?5 AND (+peer = ?4 OR (?6 AND +peer = 0))
            """;

    private final SqliteDatabase database;
    private final ArchiveCatalog catalog;
    private final SqliteArchiveReader reader;
    private final ArchiveWriter writer;

    ContentInspector(
            SqliteDatabase database, ArchiveCatalog catalog, SqliteArchiveReader reader, ArchiveWriter writer) {
        this.writer = writer;
        this.database = database;
        this.catalog = catalog;
        this.reader = reader;
    }

    /** Returns the next range of records, which ends at the sequence number {@code last} at the latest. */
    public DigestRange.Records nextRecords(long after, long last, Depth depth) throws SQLException {
        int maxRows = depth == Depth.RECORDS ? 4 * MAX_RANGE_ROWS : MAX_RANGE_ROWS;
        long[] end = {last};
        long[] used = {0, 0};
        database.visit(
                "SELECT sequence, length(body) FROM records" + IN_RANGE + " UNION ALL SELECT sequence, size FROM keyed"
                        + IN_RANGE + " ORDER BY 1",
                row -> {
                    used[0]++;
                    used[1] += row.getLong(2);
                    boolean full = used[0] >= maxRows || used[1] >= MAX_RANGE_BYTES;
                    end[0] = full ? row.getLong(1) : last;
                    return !full;
                },
                after,
                last);
        if (end[0] <= after) {
            throw new StoreDamageException("record " + end[0] + " is out of order");
        }
        return new DigestRange.Records(after, end[0]);
    }

    /** Returns the next range of owners. */
    public DigestRange.Counters nextCounters(String after) throws SQLException {
        String through = database.first(
                "SELECT owner FROM archives WHERE detached = 0 AND owner > ?1 UNION ALL "
                        + "SELECT owner FROM owners WHERE owner > ?1 ORDER BY 1 LIMIT 1 OFFSET " + MAX_RANGE_OWNERS,
                row -> row.getString(1),
                after);
        if (after.equals(through)) {
            throw new StoreDamageException("the owners are out of order");
        }
        return new DigestRange.Counters(after, through);
    }

    /** How much a digest verifies. On an intact file, both depths yield the same digest. */
    public enum Depth {
        /** What an {@link ArchiveExporter} reads. That excludes the indexes of the archives, which take most of the time. */
        RECORDS,
        RECORDS_AND_INDEXES
    }

    public RangeDigest digest(DigestRange range, Depth depth) throws SQLException {
        // Only the indexes can tell whether a record belongs to a deleted archive.
        boolean usesIndexes = depth == Depth.RECORDS_AND_INDEXES || writer.hasDetached();
        Accumulator digest = new Accumulator();
        switch (range) {
            case DigestRange.Records records -> {
                String select = "SELECT " + StoreOperationRowReader.COLUMNS;
                database.visit(
                        select + (usesIndexes ? HAS_TIME_ENTRY : "") + " FROM records" + IN_RANGE
                                + " ORDER BY sequence",
                        row -> addArchived(row, usesIndexes, digest),
                        records.after(),
                        records.through());
                database.visit(
                        select + ", owner, key, size, cost FROM keyed" + IN_RANGE + " ORDER BY sequence",
                        row -> addKeyed(row, digest),
                        records.after(),
                        records.through());
            }
            case DigestRange.Counters counters -> {
                catalog.save();
                addCounters(
                        "SELECT owner, name, records FROM archives WHERE detached = 0 AND %s ORDER BY owner, name",
                        counters, digest);
                addCounters("SELECT owner, bytes, records FROM owners WHERE %s ORDER BY owner", counters, digest);
            }
        }
        return digest.result();
    }

    private void addCounters(String select, DigestRange.Counters range, Accumulator digest) throws SQLException {
        SqliteDatabase.RowVisitor add = row -> digest.add(
                row.getLong(3),
                new StoreEncoder(128)
                        .optionalText(row.getString(1))
                        .optionalText(row.getString(2))
                        .number(row.getLong(3)));
        String through = range.through();
        if (through == null) {
            database.visit(select.formatted("owner > ?"), add, range.after());
        } else {
            database.visit(select.formatted("owner > ? AND owner <= ?"), add, range.after(), through);
        }
    }

    private boolean addArchived(ResultSet row, boolean usesIndexes, Accumulator digest) throws SQLException {
        SequencedOperation stored = StoreOperationRowReader.verified(row);
        require(stored, !usesIndexes || row.getBoolean(5));
        StoreOperation operation = stored.decode();
        List<ArchiveEntry> visible = usesIndexes ? visibleEntries(stored, operation) : ArchiveWriter.entries(operation);
        if (visible.isEmpty()) {
            return true;
        }
        StoreEncoder content = new StoreEncoder(stored.body().length + 32);
        return digest.add(
                visible.size(),
                content.number(stored.sequence())
                        .number(stored.time())
                        .list(
                                visible,
                                entry -> content.archive(entry.archive())
                                        .text(entry.peer())
                                        .text(importedId(operation, entry)))
                        .bytes(ArchiveWriter.payload(operation)));
    }

    private List<ArchiveEntry> visibleEntries(SequencedOperation stored, StoreOperation operation) throws SQLException {
        List<ArchiveEntry> visible = new ArrayList<>();
        for (ArchiveEntry entry : ArchiveWriter.entries(operation)) {
            if (isVisible(stored, entry, importedId(operation, entry))) {
                visible.add(entry);
            }
        }
        return visible;
    }

    /** Returns the ID with which a record was imported into an archive, or an empty string. */
    private static String importedId(StoreOperation operation, ArchiveEntry entry) {
        StoreOperation.Listing listing =
                operation instanceof StoreOperation.Import imported ? imported.listingIn(entry.archive()) : null;
        return listing == null ? "" : listing.id();
    }

    /** Returns false if the entry's archive has been deleted. Each node purges such entries at its own pace. */
    private boolean isVisible(SequencedOperation stored, ArchiveEntry entry, String importedId) throws SQLException {
        ArchiveCatalog.Counters archive = catalog.find(entry.archive());
        RecordPosition position = new RecordPosition(stored.time(), stored.sequence());
        Boolean isIndexed = archive == null
                ? null
                : database.first(
                        FIND_ENTRY,
                        row -> row.getBoolean(1),
                        archive.id,
                        stored.time(),
                        stored.sequence(),
                        reader.peerHash(entry.peer()),
                        reader.addressHash(entry.peer()),
                        PeerIndex.omits(entry));
        if (archive == null || isIndexed == null) {
            writer.requireDetached(entry.archive(), position);
            return false;
        }
        require(
                stored,
                isIndexed && (importedId.isEmpty() || position.equals(reader.findImported(archive, importedId))));
        return true;
    }

    private boolean addKeyed(ResultSet row, Accumulator digest) throws SQLException {
        SequencedOperation stored = StoreOperationRowReader.verified(row);
        if (!(stored.decode() instanceof StoreOperation.Put put
                && put.owner().equals(row.getString(5))
                && put.key().equals(row.getString(6))
                && put.value().length == row.getLong(7)
                && KeyValueRecord.cost(put.key(), put.value().length) == row.getLong(8))) {
            throw new StoreDamageException("record " + stored.sequence() + " is listed with a wrong key or size");
        }
        long indexed = database.number(
                "SELECT 1 FROM keyed WHERE owner = ? AND key = ? AND +sequence = ?",
                put.owner(),
                row.getBytes(6),
                stored.sequence());
        require(stored, indexed == 1);
        return digest.add(
                1,
                new StoreEncoder(stored.body().length + 32)
                        .number(stored.sequence())
                        .number(stored.time())
                        .bytes(stored.body()));
    }

    private static void require(SequencedOperation stored, boolean isIndexed) throws StoreDamageException {
        if (!isIndexed) {
            throw new StoreDamageException("an index lacks record " + stored.sequence());
        }
    }

    private static final class Accumulator {
        private final MessageDigest hash;
        private long records;

        Accumulator() {
            hash = Digests.sha256();
        }

        /** Returns true, which tells {@link SqliteDatabase#visit} to continue. */
        boolean add(long count, StoreEncoder content) {
            records += count;
            hash.update(content.toBytes());
            return true;
        }

        RangeDigest result() {
            return new RangeDigest(records, ByteBuffer.wrap(hash.digest()).getLong());
        }
    }
}
