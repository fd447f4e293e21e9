package org.trestle.store.sqlite;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;

/**
 * Finds the rows that a damaged page has lost, which no checksum can reveal. It compares the indexes and counters with
 * the rows that they describe, in short steps between which the file may change. Damage is reported with
 * {@link StoreDamageException}.
 */
public final class StructureInspector {

    private static final int ROWS_PER_STEP = 1_000;

    /** Counting rows in an index is much cheaper than reading them, so a step may count more of them. */
    private static final int COUNTED_ROWS_PER_STEP = 50_000;

    /** The tables, in the order of inspection. The names are sent between nodes, so they must not change. */
    public enum Table {
        ENTRIES,
        ARCHIVES,
        OWNERS,
        DELETIONS
    }

    /** The key after which the inspection continues. Each table uses the components that make up its key. */
    public record Cursor(Table table, long archive, long time, long sequence, String owner) {

        public static final Cursor START = startOf(Table.ENTRIES);

        private static Cursor startOf(Table table) {
            return new Cursor(table, 0, 0, 0, "");
        }

        public StoreEncoder write(StoreEncoder out) {
            return out.text(table.name())
                    .number(archive)
                    .number(time)
                    .number(sequence)
                    .text(owner);
        }

        public static Cursor read(StoreDecoder in) {
            return new Cursor(Table.valueOf(in.text()), in.number(), in.number(), in.number(), in.text());
        }
    }

    private record ArchiveRow(long id, ArchiveIdentifier name, long records) {}

    private final SqliteDatabase database;
    private final ArchiveCatalog catalog;

    StructureInspector(SqliteDatabase database, ArchiveCatalog catalog) {
        this.database = database;
        this.catalog = catalog;
    }

    /** Inspects the next rows. Returns where to continue, or an empty result at the end. */
    public Optional<Cursor> step(Cursor after) throws SQLException {
        return switch (after.table()) {
            case ENTRIES -> Optional.of(entries(after));
            case ARCHIVES -> Optional.of(archives(after.archive()));
            case OWNERS -> Optional.of(owners(after.owner()));
            case DELETIONS -> deletions(after.sequence());
        };
    }

    private Cursor entries(Cursor after) throws SQLException {
        long[] last = {after.archive(), after.time(), after.sequence()};
        int[] rows = {0};
        database.visit(
                "SELECT e.archive, e.time, e.sequence, r.time IS e.time, a.id IS NOT NULL FROM entries e "
                        + "LEFT JOIN records r ON r.sequence = e.sequence LEFT JOIN archives a ON a.id = e.archive "
                        + "WHERE (e.archive, e.time, e.sequence) > (?, ?, ?) ORDER BY 1, 2, 3",
                row -> {
                    long[] key = {row.getLong(1), row.getLong(2), row.getLong(3)};
                    if (!row.getBoolean(4)) {
                        throw new StoreDamageException("record " + key[2] + " is missing");
                    }
                    if (!row.getBoolean(5) || Arrays.compare(key, last) <= 0) {
                        throw new StoreDamageException("record " + key[2] + " is listed in a wrong archive");
                    }
                    System.arraycopy(key, 0, last, 0, key.length);
                    return ++rows[0] < ROWS_PER_STEP;
                },
                last[0],
                last[1],
                last[2]);
        return rows[0] < ROWS_PER_STEP
                ? Cursor.startOf(Table.ARCHIVES)
                : new Cursor(Table.ENTRIES, last[0], last[1], last[2], "");
    }

    private Cursor archives(long after) throws SQLException {
        catalog.save();
        List<ArchiveRow> archives = database.list(
                "SELECT id, owner, name, records FROM archives NOT INDEXED WHERE id > ? AND detached = 0 "
                        + "ORDER BY id LIMIT " + ROWS_PER_STEP,
                row -> new ArchiveRow(
                        row.getLong(1), new ArchiveIdentifier(row.getString(2), row.getString(3)), row.getLong(4)),
                after);
        long last = after;
        long counted = 0;
        for (ArchiveRow archive : archives) {
            long indexed = database.number(
                    "SELECT id FROM archives WHERE detached = 0 AND owner = ? AND name = ?",
                    archive.name().owner(),
                    archive.name().name());
            if (indexed != archive.id() || archive.id() <= last) {
                throw new StoreDamageException("an index lacks archive " + archive.id());
            }
            requireCount(archive.id(), archive.records());
            last = archive.id();
            counted += archive.records();
            if (counted >= COUNTED_ROWS_PER_STEP) {
                break;
            }
        }
        return archives.isEmpty() ? Cursor.startOf(Table.OWNERS) : new Cursor(Table.ARCHIVES, last, 0, 0, "");
    }

    private void requireCount(long archive, long expected) throws SQLException {
        long listed = database.number("SELECT count(*) FROM entries WHERE archive = ?", archive);
        if (listed != expected) {
            throw new StoreDamageException("archive " + archive + " lists " + listed + " of " + expected + " records");
        }
        // The unary plus keeps SQLite from answering the first count from the index as well.
        long difference = database.number(
                "SELECT (SELECT count(*) FROM entries WHERE archive = ?1 AND +peer <> 0) - "
                        + "(SELECT count(*) FROM entries INDEXED BY entries_by_peer WHERE archive = ?1 AND peer <> 0)",
                archive);
        if (difference != 0) {
            throw new StoreDamageException("an index of archive " + archive + " does not match its records");
        }
    }

    /** Verifies that a query of this archive would see all its records. */
    void checkArchive(ArchiveIdentifier name) throws SQLException {
        ArchiveCatalog.Counters archive = catalog.find(name);
        if (archive != null) {
            requireCount(archive.id, archive.records);
            return;
        }
        long unindexed = database.number(
                "SELECT id FROM archives NOT INDEXED WHERE detached = 0 AND owner = ? AND name = ?",
                name.owner(),
                name.name());
        if (unindexed != 0) {
            throw new StoreDamageException("an index lacks archive " + unindexed);
        }
    }

    private Cursor owners(String after) throws SQLException {
        String last = after;
        for (long rows = 0; rows < ROWS_PER_STEP; ) {
            String counted = nextOwner("owners", last);
            if (!Objects.equals(counted, nextOwner("keyed", last)) || last.equals(counted)) {
                throw new StoreDamageException("the list of profiles does not match their records");
            }
            if (counted == null) {
                return Cursor.startOf(Table.DELETIONS);
            }
            rows += 1 + checkOwner(counted);
            last = counted;
        }
        return new Cursor(Table.OWNERS, 0, 0, 0, last);
    }

    private @Nullable String nextOwner(String table, String after) throws SQLException {
        return database.first(
                "SELECT owner FROM " + table + " WHERE owner > ? ORDER BY owner LIMIT 1",
                row -> row.getString(1),
                after);
    }

    /** Verifies that a query would see all keyed records of this owner, and returns their number. */
    long checkOwner(String owner) throws SQLException {
        SqliteDatabase.RowMapper<List<Long>> totals = row -> List.of(row.getLong(1), row.getLong(2));
        List<Long> expected =
                database.first("SELECT sum(records), sum(bytes) FROM owners WHERE owner = ?", totals, owner);
        List<Long> found = database.first("SELECT count(*), sum(cost) FROM keyed WHERE owner = ?", totals, owner);
        if (found == null || !found.equals(expected)) {
            throw new StoreDamageException("a profile does not have the records that were counted for it");
        }
        return found.get(0);
    }

    private Optional<Cursor> deletions(long after) throws SQLException {
        long[] last = {after};
        int[] rows = {0};
        database.visit(
                "SELECT " + StoreOperationRowReader.COLUMNS + " FROM deletions WHERE sequence > ? ORDER BY sequence",
                row -> {
                    long sequence = StoreOperationRowReader.verified(row).sequence();
                    if (sequence <= last[0]) {
                        throw new StoreDamageException("record " + sequence + " is out of order");
                    }
                    last[0] = sequence;
                    return ++rows[0] < ROWS_PER_STEP;
                },
                after);
        return rows[0] < ROWS_PER_STEP ? Optional.empty() : Optional.of(new Cursor(Table.DELETIONS, 0, 0, last[0], ""));
    }
}
