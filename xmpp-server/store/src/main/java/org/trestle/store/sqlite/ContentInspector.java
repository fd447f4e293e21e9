package org.trestle.store.sqlite;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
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
    private static final String SAME_ENTRY =
            " WHERE archive = ? AND time = ? AND sequence = ? AND peer = ? AND address = ?";

    private final SqliteDatabase database;
    private final ArchiveCatalog catalog;
    private final SqliteArchiveReader reader;

    ContentInspector(SqliteDatabase database, ArchiveCatalog catalog, SqliteArchiveReader reader) {
        this.database = database;
        this.catalog = catalog;
        this.reader = reader;
    }

    /** Returns the next range of records, which ends at the sequence number {@code last} at the latest. */
    public DigestRange.Records nextRecords(long after, long last) throws SQLException {
        long[] end = {last};
        long[] used = {0, 0};
        database.visit(
                "SELECT sequence, length(body) FROM records" + IN_RANGE + " UNION ALL SELECT sequence, size FROM keyed"
                        + IN_RANGE + " ORDER BY 1",
                row -> {
                    used[0]++;
                    used[1] += row.getLong(2);
                    boolean full = used[0] >= MAX_RANGE_ROWS || used[1] >= MAX_RANGE_BYTES;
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

    public RangeDigest digest(DigestRange range) throws SQLException {
        Accumulator digest = new Accumulator();
        if (range instanceof DigestRange.Records records) {
            String select = "SELECT " + StoreOperationRowReader.COLUMNS;
            database.visit(
                    select + " FROM records" + IN_RANGE + " ORDER BY sequence",
                    row -> addArchived(StoreOperationRowReader.verified(row), digest),
                    records.after(),
                    records.through());
            database.visit(
                    select + ", owner, key, size, cost FROM keyed" + IN_RANGE + " ORDER BY sequence",
                    row -> addKeyed(row, digest),
                    records.after(),
                    records.through());
        } else if (range instanceof DigestRange.Counters counters) {
            catalog.save();
            addCounters(
                    "SELECT owner, name, records FROM archives WHERE detached = 0 AND %s ORDER BY owner, name",
                    counters, digest);
            addCounters("SELECT owner, bytes, records FROM owners WHERE %s ORDER BY owner", counters, digest);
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

    private boolean addArchived(SequencedOperation stored, Accumulator digest) throws SQLException {
        StoreOperation operation = stored.decode();
        require(
                stored,
                "SELECT 1 FROM records INDEXED BY records_by_time WHERE time = ? AND sequence = ?",
                stored.time(),
                stored.sequence());
        List<ArchiveEntry> visible = new ArrayList<>();
        for (ArchiveEntry entry : ArchiveWriter.entries(operation)) {
            if (isVisible(stored, entry, importedId(operation, entry))) {
                visible.add(entry);
            }
        }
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

    /** Returns the ID with which a record was imported into an archive, or an empty string. */
    private static String importedId(StoreOperation operation, ArchiveEntry entry) {
        StoreOperation.Listing listing =
                operation instanceof StoreOperation.Import imported ? imported.listingIn(entry.archive()) : null;
        return listing == null ? "" : listing.id();
    }

    /** Returns false if the entry's archive has been deleted. Each node purges such entries at its own pace. */
    private boolean isVisible(SequencedOperation stored, ArchiveEntry entry, String importedId) throws SQLException {
        ArchiveCatalog.Counters archive = catalog.find(entry.archive());
        long peer = reader.peerHash(entry.peer());
        long address = reader.addressHash(entry.peer());
        boolean isOmitted = PeerIndex.omits(entry) && hasEntry(archive, stored, 0, address);
        if (archive == null || (!isOmitted && !hasEntry(archive, stored, peer, address))) {
            require(
                    stored,
                    "SELECT 1 FROM archives a CROSS JOIN entries e WHERE a.detached > 0 AND a.owner = ? AND a.name = ? "
                            + "AND e.archive = a.id AND e.time = ? AND e.sequence = ?",
                    entry.archive().owner(),
                    entry.archive().name(),
                    stored.time(),
                    stored.sequence());
            return false;
        }
        if (peer != 0 && !isOmitted) {
            // Reading the last column makes SQLite check the size of the index entry, which a search does not.
            require(
                    stored,
                    "SELECT typeof(address) = 'integer' FROM entries INDEXED BY entries_by_peer" + SAME_ENTRY
                            + " AND peer <> 0",
                    archive.id,
                    stored.time(),
                    stored.sequence(),
                    peer,
                    address);
        }
        RecordPosition position = new RecordPosition(stored.time(), stored.sequence());
        if (!importedId.isEmpty() && !position.equals(reader.findImported(archive, importedId))) {
            throw new StoreDamageException("an index lacks record " + stored.sequence());
        }
        return true;
    }

    private boolean hasEntry(
            ArchiveCatalog.@Nullable Counters archive, SequencedOperation stored, long peer, long address)
            throws SQLException {
        String lookup = "SELECT 1 FROM entries" + SAME_ENTRY;
        return archive != null
                && database.number(lookup, archive.id, stored.time(), stored.sequence(), peer, address) == 1;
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
        require(
                stored,
                "SELECT 1 FROM keyed WHERE owner = ? AND key = ? AND +sequence = ?",
                put.owner(),
                row.getBytes(6),
                stored.sequence());
        return digest.add(
                1,
                new StoreEncoder(stored.body().length + 32)
                        .number(stored.sequence())
                        .number(stored.time())
                        .bytes(stored.body()));
    }

    private void require(SequencedOperation stored, String lookup, Object... arguments) throws SQLException {
        if (database.number(lookup, arguments) == 0) {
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
