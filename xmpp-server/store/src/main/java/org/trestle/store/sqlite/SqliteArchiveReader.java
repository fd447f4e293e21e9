package org.trestle.store.sqlite;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;
import org.trestle.store.codec.SequencedOperation;
import org.trestle.store.sqlite.ArchiveCatalog.Counters;

/** Answers archive queries. A page is one range of an index, so its cost does not depend on the size of the store. */
final class SqliteArchiveReader {
    private static final String RANGE =
            " e.archive = ? AND (e.time, e.sequence) > (?, ?) AND (e.time, e.sequence) < (?, ?)";

    private static final String FIND_IMPORTED =
            "SELECT time, sequence FROM imported_ids WHERE archive = ?1 AND id = ?2";
    private static final String FIND_GENERATED_OR_IMPORTED =
            "SELECT time, sequence FROM generated_ids WHERE archive = ?1 AND id = ?2 UNION ALL " + FIND_IMPORTED;

    /** A range of record positions. Both bounds are exclusive. */
    private record Range(RecordPosition after, RecordPosition before) {
        Range narrow(@Nullable RecordPosition lower, @Nullable RecordPosition upper) {
            return new Range(
                    lower != null && lower.compareTo(after) > 0 ? lower : after,
                    upper != null && upper.compareTo(before) < 0 ? upper : before);
        }

        boolean contains(RecordPosition position) {
            return position.compareTo(after) > 0 && position.compareTo(before) < 0;
        }

        static Range only(RecordPosition position) {
            return new Range(
                    new RecordPosition(position.time(), position.sequence() - 1),
                    new RecordPosition(position.time(), position.sequence() + 1));
        }
    }

    private final SqliteDatabase database;
    private final ArchiveCatalog catalog;
    private final RecordIds ids;

    SqliteArchiveReader(SqliteDatabase database, ArchiveCatalog catalog, RecordIds ids) {
        this.database = database;
        this.catalog = catalog;
        this.ids = ids;
    }

    /** Returns the hash of a peer's bare JID, or 0 if there is no peer. */
    long peerHash(String peer) {
        int slash = peer.indexOf('/');
        return peer.isEmpty() ? 0 : ids.hash(peer, slash < 0 ? peer.length() : slash) | 1;
    }

    /** Returns the hash of a peer's full JID, or 0 if the JID is bare. */
    long addressHash(String peer) {
        return peer.indexOf('/') < 0 ? 0 : ids.hash(peer, peer.length()) | 1;
    }

    /** Returns the position of the record with this ID, or null if the archive lacks it. */
    @Nullable
    RecordPosition find(Counters archive, String id) throws SQLException {
        RecordPosition position = ids.position(archive.name, id);
        if (position != null
                && database.number(
                                "SELECT 1 FROM entries WHERE archive = ? AND time = ? AND sequence = ?",
                                archive.id,
                                position.time(),
                                position.sequence())
                        == 1) {
            return position;
        }
        return findImported(archive, id);
    }

    /** Returns the position of the record that was imported with this ID, or null if the archive lacks it. */
    @Nullable
    RecordPosition findImported(Counters archive, String id) throws SQLException {
        return database.first(
                database.hasSchema(StoreSchema.COMPACT_INDEXES) ? FIND_GENERATED_OR_IMPORTED : FIND_IMPORTED,
                SqliteArchiveReader::position,
                archive.id,
                id);
    }

    /** Returns the position of the record that had this ID in an archive, if any archive still has the record. */
    @Nullable
    RecordPosition findUnlisted(ArchiveIdentifier archive, String id) throws SQLException {
        RecordPosition position = ids.position(archive, id);
        return position == null
                ? null
                : database.first(
                        "SELECT time, sequence FROM records WHERE sequence = ? AND time = ?",
                        SqliteArchiveReader::position,
                        position.sequence(),
                        position.time());
    }

    static RecordPosition position(ResultSet row) throws SQLException {
        return new RecordPosition(row.getLong(1), row.getLong(2));
    }

    private @Nullable RecordPosition require(@Nullable Counters archive, @Nullable String id) throws SQLException {
        RecordPosition position = id == null || archive == null ? null : find(archive, id);
        if (id != null && position == null) {
            throw StoreException.unknownId();
        }
        return position;
    }

    ArchivePage query(ArchiveQuery query) throws SQLException {
        Counters archive = catalog.find(query.archive());
        Range filter = new Range(new RecordPosition(query.start(), 0), new RecordPosition(query.end(), Long.MAX_VALUE))
                .narrow(require(archive, query.afterId()), require(archive, query.beforeId()));
        Range page = filter.narrow(require(archive, query.pageAfter()), require(archive, query.pageBefore()));
        NavigableSet<RecordPosition> selected = new TreeSet<>();
        for (String id : query.ids()) {
            selected.add(require(archive, id));
        }
        if (archive == null) {
            return new ArchivePage(List.of(), true, 0);
        }
        PageReader reader = new PageReader(archive, query);
        long total = 0;
        if (query.ids().isEmpty()) {
            reader.read(page);
            if (reader.complete
                    && !query.isFiltered()
                    && page.equals(filter)
                    && reader.records.size() != archive.records) {
                throw new StoreDamageException("archive " + archive.id + " lists " + reader.records.size() + " of "
                        + archive.records + " records");
            }
            total = !query.isFiltered()
                    ? archive.records
                    : query.counted() ? reader.count(filter) : ArchivePage.NOT_COUNTED;
        }
        for (RecordPosition position : query.fromEnd() ? selected.descendingSet() : selected) {
            if (page.contains(position)) {
                reader.read(Range.only(position));
            }
            total += filter.contains(position) ? reader.count(Range.only(position)) : 0;
        }
        if (query.fromEnd()) {
            Collections.reverse(reader.records);
        }
        return new ArchivePage(reader.records, reader.complete, total);
    }

    /** Collects the records of one page in the direction of paging. */
    private final class PageReader {
        private final Counters archive;
        private final ArchiveQuery query;
        private final List<ArchiveRecord> records = new ArrayList<>();
        private final String peer;
        private boolean complete = true;
        private long bytes;

        PageReader(Counters archive, ArchiveQuery query) {
            this.archive = archive;
            this.query = query;
            this.peer = query.peer() == null ? "" : query.peer();
        }

        void read(Range range) throws SQLException {
            database.visit(
                    "SELECT e.sequence, e.time, r.checksum, r.body FROM " + entries()
                            + " LEFT JOIN records r ON r.sequence = e.sequence WHERE" + condition()
                            + (query.fromEnd()
                                    ? " ORDER BY e.time DESC, e.sequence DESC"
                                    : " ORDER BY e.time, e.sequence"),
                    this::add,
                    arguments(range));
        }

        long count(Range range) throws SQLException {
            long count = database.number(
                    "SELECT count(*) FROM (SELECT 1 FROM " + entries() + " WHERE" + condition() + " LIMIT "
                            + (ArchivePage.MAX_COUNTED_RECORDS + 1) + ")",
                    arguments(range));
            return count > ArchivePage.MAX_COUNTED_RECORDS ? ArchivePage.NOT_COUNTED : count;
        }

        private boolean add(ResultSet row) throws SQLException {
            if (records.size() >= query.max() || bytes > ArchivePage.MAX_BYTES) {
                complete = false;
                return false;
            }
            ArchiveRecord record = record(archive.name, StoreOperationRowReader.verified(row));
            bytes += record.payload().length;
            return records.add(record);
        }

        private String entries() {
            return peer.isEmpty() || PeerIndex.isIncomplete(archive.name, peer)
                    ? "entries e"
                    : "entries e INDEXED BY entries_by_peer";
        }

        private String condition() {
            if (peer.isEmpty()) {
                return RANGE;
            }
            String samePeer = PeerIndex.isIncomplete(archive.name, peer)
                    ? "(+e.peer = ?6 OR (+e.peer = 0 AND e.address <> 0))"
                    : "e.peer <> 0 AND e.peer = ?6";
            return RANGE + " AND " + samePeer + " AND (?7 = 0 OR e.address = ?7)";
        }

        private Object[] arguments(Range range) {
            List<Object> arguments = new ArrayList<>(List.of(
                    archive.id,
                    range.after.time(),
                    range.after.sequence(),
                    range.before.time(),
                    range.before.sequence()));
            if (!peer.isEmpty()) {
                arguments.add(peerHash(peer));
                arguments.add(addressHash(peer));
            }
            return arguments.toArray();
        }
    }

    private ArchiveRecord record(ArchiveIdentifier archive, SequencedOperation stored) throws SQLException {
        StoreOperation operation = stored.decode();
        if (operation instanceof StoreOperation.Import imported) {
            StoreOperation.Listing listing = imported.listingIn(archive);
            if (listing != null) {
                return new ArchiveRecord(
                        listing.id(), stored.time(), listing.entry().peer(), imported.payload());
            }
        }
        if (operation instanceof StoreOperation.Append append) {
            for (ArchiveEntry entry : append.entries()) {
                if (entry.archive().equals(archive)) {
                    String id = ids.id(archive, new RecordPosition(stored.time(), stored.sequence()));
                    return new ArchiveRecord(id, stored.time(), entry.peer(), append.payload());
                }
            }
        }
        // The index lists a record that does not belong to this archive. Report corruption instead of returning it,
        // because it may be another user's message.
        throw new StoreDamageException(
                "record " + stored.sequence() + " is listed in an archive that it does not belong to");
    }
}
