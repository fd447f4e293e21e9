package org.trestle.store.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreException;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;
import org.trestle.store.replica.LimitExcess;
import org.trestle.store.sqlite.StorageUsageTotals;

/** Answers archive queries from the database. A page is one range of an index, so its cost does not depend on the size of the tables. */
final class PostgresReader {
    private final SqlSession sql;
    private final RecordIds ids;

    PostgresReader(SqlSession sql, RecordIds ids) {
        this.sql = sql;
        this.ids = ids;
    }

    long barePeerHash(String peer) {
        int slash = peer.indexOf('/');
        return ids.hash(peer, slash < 0 ? peer.length() : slash);
    }

    long idHash(String importedId) {
        return ids.hash(importedId, importedId.length());
    }

    /** Returns the position of the record with this ID, or null if the archive lacks it. */
    @Nullable
    RecordPosition find(ArchiveIdentifier name, String id) throws SQLException {
        UUID archive = PostgresSchema.id(name);
        RecordPosition position = ids.position(name, id);
        if (position != null
                && sql.number(
                                "SELECT 1 FROM trestle_records WHERE archive = ? AND time = ? AND sequence = ?",
                                archive,
                                position.time(),
                                position.sequence())
                        == 1) {
            return position;
        }
        return sql.first(
                "SELECT time, sequence FROM trestle_records WHERE archive = ? AND imported_id_hash = ? AND imported_id = ?",
                row -> new RecordPosition(row.getLong(1), row.getLong(2)),
                archive,
                idHash(id),
                id.getBytes(UTF_8));
    }

    private RecordPosition require(ArchiveIdentifier archive, String id) throws SQLException {
        RecordPosition position = find(archive, id);
        if (position == null) {
            throw StoreException.unknownId();
        }
        return position;
    }

    /** A WHERE clause with its arguments. */
    private final class Condition {
        private final ArchiveIdentifier archive;
        private final StringBuilder text = new StringBuilder(" FROM trestle_records WHERE archive = ?");
        private final List<Object> arguments = new ArrayList<>();

        Condition(ArchiveIdentifier archive) {
            this.archive = archive;
            arguments.add(PostgresSchema.id(archive));
        }

        void and(String term, Object... values) {
            text.append(" AND ").append(term);
            arguments.addAll(Arrays.asList(values));
        }

        void between(@Nullable String afterId, @Nullable String beforeId) throws SQLException {
            if (afterId != null) {
                RecordPosition after = require(archive, afterId);
                and("(time, sequence) > (?, ?)", after.time(), after.sequence());
            }
            if (beforeId != null) {
                RecordPosition before = require(archive, beforeId);
                and("(time, sequence) < (?, ?)", before.time(), before.sequence());
            }
        }
    }

    private Condition filters(ArchiveQuery query) throws SQLException {
        Condition where = new Condition(query.archive());
        if (query.start() > 0 || query.end() < Long.MAX_VALUE) {
            where.and("time BETWEEN ? AND ?", query.start(), query.end());
        }
        where.between(query.afterId(), query.beforeId());
        String peer = query.peer();
        if (peer != null && !peer.isEmpty()) {
            where.and("bare_peer_hash = ?", barePeerHash(peer));
            if (peer.indexOf('/') >= 0) {
                where.and("peer = ?", (Object) peer.getBytes(UTF_8));
            }
        }
        if (!query.ids().isEmpty()) {
            long[] times = new long[query.ids().size()];
            long[] sequences = new long[times.length];
            for (int i = 0; i < times.length; i++) {
                RecordPosition position = require(query.archive(), query.ids().get(i));
                times[i] = position.time();
                sequences[i] = position.sequence();
            }
            where.and("(time, sequence) IN (SELECT * FROM unnest(?::bigint[], ?::bigint[]))", times, sequences);
        }
        return where;
    }

    ArchivePage query(ArchiveQuery query) throws SQLException {
        Condition where = filters(query);
        long total = ArchivePage.NOT_COUNTED;
        if (!query.isFiltered()) {
            total = sql.number("SELECT records FROM trestle_archives WHERE id = ?", PostgresSchema.id(query.archive()));
        } else if (query.counted() || !query.ids().isEmpty()) {
            long count = sql.number(
                    "SELECT count(*) FROM (SELECT 1" + where.text + " LIMIT " + (ArchivePage.MAX_COUNTED_RECORDS + 1)
                            + ") matches",
                    where.arguments.toArray());
            total = count > ArchivePage.MAX_COUNTED_RECORDS ? ArchivePage.NOT_COUNTED : count;
        }
        where.between(query.pageAfter(), query.pageBefore());
        String order = query.fromEnd() ? "ORDER BY time DESC, sequence DESC" : "ORDER BY time, sequence";
        // Fetch one row more than requested, to learn whether this page is the last. Once the page's size limit is
        // exceeded, the SQL returns the remaining rows without their payloads.
        List<Optional<ArchiveRecord>> rows = sql.list(
                "SELECT time, sequence, peer, imported_id, CASE WHEN sum(length(payload)) OVER (" + order
                        + ") - length(payload) <= " + ArchivePage.MAX_BYTES + " THEN payload END FROM (SELECT *"
                        + where.text + " " + order + " LIMIT " + (query.max() + 1) + ") page " + order,
                row -> record(query.archive(), row),
                where.arguments.toArray());
        List<ArchiveRecord> records = new ArrayList<>(
                rows.stream().flatMap(Optional::stream).limit(query.max()).toList());
        if (query.fromEnd()) {
            Collections.reverse(records);
        }
        return new ArchivePage(records, records.size() == rows.size(), total);
    }

    private Optional<ArchiveRecord> record(ArchiveIdentifier archive, ResultSet row) throws SQLException {
        RecordPosition position = new RecordPosition(row.getLong(1), row.getLong(2));
        String peer = new String(row.getBytes(3), UTF_8);
        byte[] importedId = row.getBytes(4);
        return Optional.ofNullable(row.getBytes(5))
                .map(payload -> new ArchiveRecord(
                        importedId == null ? ids.id(archive, position) : new String(importedId, UTF_8),
                        position.time(),
                        peer,
                        payload));
    }

    List<ArchiveIdentifier> archivesAfter(ArchiveIdentifier after, int max) throws SQLException {
        return sql.list(
                "SELECT owner, name FROM trestle_archives WHERE owner >= ? AND (owner, name) > (?, ?) ORDER BY owner, name LIMIT ?",
                row -> new ArchiveIdentifier(row.getString(1), row.getString(2)),
                after.owner(),
                after.owner(),
                after.name(),
                max);
    }

    /**
     * Returns the amount of data of one owner, or of all owners if {@code owner} is null. The archive totals come from
     * PostgreSQL, and the key-value totals from {@code local}.
     */
    StorageUsageTotals totals(@Nullable String owner, StorageUsageTotals local) throws SQLException {
        return sql.list(
                        "SELECT count(*), sum(records), sum(bytes) FROM trestle_archives"
                                + (owner == null ? "" : " WHERE owner = ?"),
                        row -> new StorageUsageTotals(
                                row.getLong(1),
                                row.getLong(2),
                                row.getLong(3),
                                local.keyedRecords(),
                                local.keyedBytes()),
                        Stream.ofNullable(owner).toArray())
                .get(0);
    }

    LimitExcess excess(long before, long maxArchiveBytes) throws SQLException {
        return sql.list(
                        "SELECT (SELECT count(*) FROM trestle_records WHERE time < ?), "
                                + "(SELECT sum(bytes - ?) FROM trestle_archives WHERE bytes > ?)",
                        row -> new LimitExcess(row.getLong(1), row.getLong(2)),
                        before,
                        maxArchiveBytes,
                        maxArchiveBytes)
                .get(0);
    }
}
