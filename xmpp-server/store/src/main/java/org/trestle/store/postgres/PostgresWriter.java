package org.trestle.store.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;
import org.trestle.store.codec.SequencedOperation;

/** Applies a batch of operations to the database, in the caller's transaction. */
final class PostgresWriter {
    /**
     * The bytes that each record adds to its archive's size in addition to its payload. The nodes' SQLite stores use
     * the same value.
     */
    static final int RECORD_OVERHEAD_BYTES = 128;

    private static final String SIZE = "length(payload) + " + RECORD_OVERHEAD_BYTES;

    private final SqlSession sql;
    private final PostgresReader reader;
    private final Duration deletionTimeout;

    // These fields collect consecutive inserts, which flush() writes in one batch.
    private final List<@Nullable Object[]> rows = new ArrayList<>();
    private final Map<ArchiveIdentifier, Growth> growth = new HashMap<>();
    private final Set<ImportedId> imported = new LinkedHashSet<>();

    private record Growth(UUID id, long records, long bytes) {}

    private record ImportedId(UUID archive, String id) {}

    PostgresWriter(SqlSession sql, RecordIds ids, Duration deletionTimeout) {
        this.deletionTimeout = deletionTimeout;
        this.sql = sql;
        this.reader = new PostgresReader(sql, ids);
    }

    void apply(List<SequencedOperation> operations) throws SQLException {
        for (SequencedOperation stored : operations) {
            StoreOperation operation = stored.decode();
            switch (operation) {
                case StoreOperation.Append append ->
                    append.entries().forEach(entry -> add(stored, entry, null, append.payload()));
                case StoreOperation.Import record ->
                    record.listings().forEach(listing -> add(stored, listing.entry(), listing.id(), record.payload()));
                case StoreOperation.Put _, StoreOperation.Delete _, StoreOperation.Evict _ -> {}
                case StoreOperation.Replace _,
                        StoreOperation.Remove _,
                        StoreOperation.Trim _,
                        StoreOperation.Expire _,
                        StoreOperation.DeleteOwner _,
                        StoreOperation.Clear _,
                        StoreOperation.Notice _ -> {
                    flush();
                    sql.timeout(deletionTimeout);
                    change(operation);
                    sql.timeout(PostgresDatabase.RESPONSE_TIMEOUT);
                }
            }
        }
        flush();
    }

    private void add(SequencedOperation stored, ArchiveEntry entry, @Nullable String importedId, byte[] payload) {
        Growth before = growth.computeIfAbsent(entry.archive(), name -> new Growth(PostgresSchema.id(name), 0, 0));
        growth.put(
                entry.archive(),
                new Growth(before.id(), before.records() + 1, before.bytes() + payload.length + RECORD_OVERHEAD_BYTES));
        if (importedId != null) {
            imported.add(new ImportedId(before.id(), importedId));
        }
        rows.add(new @Nullable Object[] {
            before.id(),
            stored.time(),
            stored.sequence(),
            reader.barePeerHash(entry.peer()),
            importedId == null ? null : reader.idHash(importedId),
            entry.peer().getBytes(UTF_8),
            importedId == null ? null : importedId.getBytes(UTF_8),
            payload
        });
    }

    private void flush() throws SQLException {
        if (rows.isEmpty()) {
            return;
        }
        if (!imported.isEmpty()) {
            // Delete any existing records with the imported IDs first, because an import replaces the record with the
            // same ID.
            delete(
                    "(archive, imported_id_hash, imported_id) IN (SELECT * FROM unnest(?::text[]::uuid[], ?::bigint[], ?::bytea[]))",
                    imported.stream().map(each -> each.archive().toString()).toArray(String[]::new),
                    imported.stream()
                            .mapToLong(each -> reader.idHash(each.id()))
                            .toArray(),
                    imported.stream().map(each -> each.id().getBytes(UTF_8)).toArray(byte[][]::new));
        }
        sql.batch("INSERT INTO trestle_records VALUES (?, ?, ?, ?, ?::bigint, ?, ?::bytea, ?)", rows);
        List<@Nullable Object[]> archives = new ArrayList<>();
        growth.forEach((name, added) ->
                archives.add(new Object[] {added.id(), name.owner(), name.name(), added.records(), added.bytes()}));
        sql.batch(
                "INSERT INTO trestle_archives AS a VALUES (?, ?, ?, ?, ?) ON CONFLICT (id) "
                        + "DO UPDATE SET records = a.records + excluded.records, bytes = a.bytes + excluded.bytes",
                archives);
        rows.clear();
        growth.clear();
        imported.clear();
    }

    private void change(StoreOperation operation) throws SQLException {
        switch (operation) {
            case StoreOperation.Replace replace -> replace(replace);
            case StoreOperation.Remove remove -> {
                RecordPosition position = reader.find(remove.archive(), remove.id());
                if (position != null) {
                    delete(
                            "archive = ? AND time = ? AND sequence = ?",
                            PostgresSchema.id(remove.archive()),
                            position.time(),
                            position.sequence());
                }
            }
            case StoreOperation.Trim trim ->
                delete(
                        "archive = ? AND (time, sequence) <= (?, ?)",
                        PostgresSchema.id(trim.archive()),
                        trim.time(),
                        trim.sequence());
            case StoreOperation.Expire expire -> delete("time < ?", expire.before());
            case StoreOperation.DeleteOwner delete -> {
                for (UUID archive : sql.list(
                        "DELETE FROM trestle_archives WHERE owner = ? RETURNING id",
                        row -> row.getObject(1, UUID.class),
                        delete.owner())) {
                    sql.update("DELETE FROM trestle_records WHERE archive = ?", archive);
                }
            }
            case StoreOperation.Clear _ -> sql.update("TRUNCATE trestle_records, trestle_archives");
            case StoreOperation.Append _,
                    StoreOperation.Import _,
                    StoreOperation.Put _,
                    StoreOperation.Delete _,
                    StoreOperation.Evict _,
                    StoreOperation.Notice _ -> {}
        }
    }

    /** Replaces a payload in all archives that share the record. */
    private void replace(StoreOperation.Replace replace) throws SQLException {
        RecordPosition position = reader.find(replace.archive(), replace.id());
        if (position != null) {
            sql.update(
                    "UPDATE trestle_archives a SET bytes = bytes + ? - length(payload) FROM trestle_records WHERE archive = a.id AND time = ? AND sequence = ?",
                    replace.payload().length,
                    position.time(),
                    position.sequence());
            sql.update(
                    "UPDATE trestle_records SET payload = ? WHERE time = ? AND sequence = ?",
                    replace.payload(),
                    position.time(),
                    position.sequence());
        }
    }

    /** Deletes records, updates the sizes of their archives, and deletes the archives that become empty. */
    private void delete(String condition, Object... arguments) throws SQLException {
        sql.update("""
                WITH gone AS (DELETE FROM trestle_records WHERE %s RETURNING archive, %s AS bytes),
                sums AS (SELECT archive, count(*) AS records, sum(bytes) AS bytes FROM gone GROUP BY archive),
                emptied AS (DELETE FROM trestle_archives a USING sums WHERE a.id = archive AND a.records <= sums.records)
                UPDATE trestle_archives a SET records = a.records - sums.records, bytes = a.bytes - sums.bytes
                FROM sums WHERE a.id = archive AND a.records > sums.records""".formatted(condition, SIZE), arguments);
    }

    /**
     * Returns the deletions that enforce the retention period or the archive size quota. Together they remove at most
     * about {@code maxRecords} records.
     */
    static List<StoreOperation> overdueDeletions(SqlSession sql, long before, long maxArchiveBytes, int maxRecords)
            throws SQLException {
        Long last = sql.first(
                "SELECT max(time) FROM (SELECT time FROM trestle_records WHERE time < ? ORDER BY time LIMIT ?) oldest HAVING count(*) > 0",
                row -> row.getLong(1),
                before,
                maxRecords);
        if (last != null) {
            return List.of(new StoreOperation.Expire(last + 1));
        }
        List<StoreOperation> trims = new ArrayList<>();
        List<Map.Entry<ArchiveIdentifier, Long>> oversized = sql.list(
                "SELECT owner, name, bytes FROM trestle_archives WHERE bytes > ? ORDER BY bytes DESC LIMIT 10",
                row -> Map.entry(
                        new ArchiveIdentifier(row.getString(1), row.getString(2)), row.getLong(3) - maxArchiveBytes),
                maxArchiveBytes);
        for (Map.Entry<ArchiveIdentifier, Long> archive : oversized) {
            trims.addAll(sql.list(
                    """
                    SELECT time, sequence FROM (
                        SELECT time, sequence, sum(size) OVER (ORDER BY time, sequence) - size AS freed FROM (
                            SELECT time, sequence, %s AS size FROM trestle_records WHERE archive = ?
                            ORDER BY time, sequence LIMIT ?) oldest) running
                    WHERE freed < ? ORDER BY time DESC, sequence DESC LIMIT 1""".formatted(SIZE),
                    row -> new StoreOperation.Trim(archive.getKey(), row.getLong(1), row.getLong(2)),
                    PostgresSchema.id(archive.getKey()),
                    maxRecords / oversized.size(),
                    archive.getValue()));
        }
        return trims;
    }
}
