package org.trestle.store.sqlite;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.store.ArchiveIdentifier;

/** The table of archives with their sizes. Recently used rows are cached, and their counters are written back lazily. */
final class ArchiveCatalog {
    private static final int MAX_CACHED_ARCHIVES = 8_192;
    private static final String SELECT = "SELECT id, owner, name, records, bytes, last_sequence FROM archives ";

    /** One archive's row in the table of archives: its name, its number of records and its size. */
    static final class Counters {
        final long id;
        final ArchiveIdentifier name;
        long records;
        long bytes;
        long lastSequence;
        private boolean changed;

        private Counters(ResultSet row) throws SQLException {
            id = row.getLong(1);
            name = new ArchiveIdentifier(row.getString(2), row.getString(3));
            records = row.getLong(4);
            bytes = row.getLong(5);
            lastSequence = row.getLong(6);
        }

        void add(int recordCount, long byteCount) {
            records += recordCount;
            bytes += byteCount;
            changed = true;
        }
    }

    private final SqliteDatabase database;
    private final BoundedMap<ArchiveIdentifier, Counters> cache = BoundedMap.lru(MAX_CACHED_ARCHIVES);

    /** The last name that has no archive. An import or a restore asks for it once for each of its records. */
    private @Nullable ArchiveIdentifier lastAbsent;

    ArchiveCatalog(SqliteDatabase database) {
        this.database = database;
    }

    @Nullable
    Counters find(ArchiveIdentifier name) throws SQLException {
        Counters archive = cache.get(name);
        if (archive == null && !name.equals(lastAbsent)) {
            archive = database.first(
                    SELECT + "WHERE detached = 0 AND owner = ? AND name = ?", Counters::new, name.owner(), name.name());
            if (archive != null) {
                cache(name, archive);
            } else {
                lastAbsent = name;
            }
        }
        return archive;
    }

    Counters findOrCreate(ArchiveIdentifier name) throws SQLException {
        Counters archive = find(name);
        if (archive == null) {
            database.update("INSERT INTO archives VALUES (NULL, ?, ?, 0, 0, 0, 0)", name.owner(), name.name());
            lastAbsent = null;
            archive = find(name);
        }
        if (archive == null) {
            throw new StoreDamageException("the index of the archives lacks a row that was just inserted");
        }
        return archive;
    }

    List<ArchiveIdentifier> namesOf(String owner) throws SQLException {
        return database.list(
                "SELECT name FROM archives WHERE detached = 0 AND owner = ?",
                row -> new ArchiveIdentifier(owner, row.getString(1)),
                owner);
    }

    List<ArchiveIdentifier> namesAfter(ArchiveIdentifier after, int max) throws SQLException {
        return database.list(
                "SELECT owner, name FROM archives WHERE detached = 0 AND (owner, name) > (?, ?) ORDER BY owner, name LIMIT ?",
                row -> new ArchiveIdentifier(row.getString(1), row.getString(2)),
                after.owner(),
                after.name(),
                max);
    }

    /**
     * Returns the archives that are larger than {@code bytes}, largest first. It scans the whole table. The results
     * bypass the cache and must not be modified.
     */
    List<Counters> largerThan(long bytes, int max) throws SQLException {
        save();
        return database.list(
                SELECT + "NOT INDEXED WHERE detached = 0 AND bytes > ? ORDER BY bytes DESC LIMIT ?",
                Counters::new,
                bytes,
                max);
    }

    long bytesAbove(long maxBytes) throws SQLException {
        save();
        return database.number("SELECT sum(bytes - ?1) FROM archives WHERE detached = 0 AND bytes > ?1", maxBytes);
    }

    long countEntriesBefore(long time) throws SQLException {
        return database.number(
                "SELECT count(*) FROM archives a CROSS JOIN entries e WHERE a.detached = 0 AND e.archive = a.id AND e.time < ?",
                time);
    }

    /**
     * Marks an archive as deleted, so that no operation sees it and its name can be reused at once. Its records are
     * removed later in the background.
     */
    void detach(Counters archive) throws SQLException {
        cache.remove(archive.name);
        database.update("UPDATE archives SET detached = id WHERE id = ?", archive.id);
    }

    @Nullable
    Counters anyDetached() throws SQLException {
        return database.first(SELECT + "WHERE detached > 0 LIMIT 1", Counters::new);
    }

    /** Deletes the row of an archive that has no entries. */
    void delete(Counters archive) throws SQLException {
        cache.remove(archive.name, archive);
        database.update("DELETE FROM archives WHERE id = ?", archive.id);
    }

    void save() throws SQLException {
        for (Counters archive : cache.values()) {
            save(archive);
        }
    }

    private void save(Counters archive) throws SQLException {
        if (archive.changed) {
            archive.changed = false;
            database.update(
                    "UPDATE archives SET records = ?, bytes = ?, last_sequence = ? WHERE id = ?",
                    archive.records,
                    archive.bytes,
                    archive.lastSequence,
                    archive.id);
        }
    }

    private void cache(ArchiveIdentifier name, Counters archive) throws SQLException {
        Counters evicted = cache.nextEviction();
        if (evicted != null) {
            save(evicted);
        }
        cache.put(name, archive);
    }
}
