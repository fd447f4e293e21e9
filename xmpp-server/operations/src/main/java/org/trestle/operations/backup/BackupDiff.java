package org.trestle.operations.backup;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.BackupRule;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.PubSubNodeHolders;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Computes the writes that make the replicated tables equal to a backup. The tables and the backup are each read once,
 * in the same order, so they need not fit in memory. Only the rooms, and the names of the accounts that only
 * one side has, are held in memory.
 */
final class BackupDiff {
    private final TablesSnapshot now;
    private final boolean running;
    private final Predicate<String> guests;
    private final WriteSink sink;

    /** The accounts that are absent from the backup and are deleted. */
    private final Set<String> deletedAccounts = new HashSet<>();

    /** The accounts that a rollback brings back. They get exactly their saved rows. */
    private final Set<String> restoredAccounts = new HashSet<>();

    /** The guest accounts that are absent from the backup but are kept. */
    private final Set<String> keptAccounts = new HashSet<>();

    private final BackupRules rules;
    private final BackupRule.@Nullable RoomComparison rooms;
    private List<Change.Op> occupiedRooms = List.of();
    private boolean tracksDeletions;

    /** Receives each write that is needed to make the tables match the backup. */
    @FunctionalInterface
    interface WriteSink {
        void accept(Change.Op op) throws ConsoleException, IOException;
    }

    /**
     * Creates a comparison of the current tables with a backup.
     *
     * @param running whether the cluster is serving clients; if so, its current offline messages and guest accounts are
     *     kept
     * @param guests tests whether an account is a guest account, which expires automatically
     */
    BackupDiff(BackupRules rules, TablesSnapshot now, boolean running, Predicate<String> guests, WriteSink sink) {
        this.rules = rules;
        this.rooms = rules.newRoomComparison();
        this.now = now;
        this.running = running;
        this.guests = guests;
        this.sink = sink;
    }

    void find(BackupReader backup) throws ConsoleException, IOException {
        Set<String> left = new TreeSet<>(now.names());
        left.removeIf(table -> !BackupTables.isSaved(now.catalog(), table) || rules.isRoomTable(table));
        while (!backup.table().isEmpty()) {
            left.remove(backup.table());
            tracksDeletions |= backup.table().equals(DeletedAccountTombstones.MIGRATIONS);
            if (!BackupTables.isSaved(now.catalog(), backup.table())) {
                // Read past this table without restoring it. Backups from earlier releases contain tables of transient
                // state, such as room occupants, which must not be restored.
                readTable(backup, row -> {});
            } else if (rooms != null && rules.isRoomTable(backup.table())) {
                readTable(backup, rooms::add);
            } else {
                table(backup, now.rows(backup.table()));
            }
        }
        for (String table : left) {
            for (Iterator<Row> rows = now.rows(table); rows.hasNext(); ) {
                missing(rows.next());
            }
        }
        if (rooms == null) {
            return;
        }
        BackupRule.RoomComparison.Plan plan = rooms.plan(now);
        for (Change.Op op : plan.writes()) {
            sink.accept(op);
        }
        occupiedRooms = plan.occupiedRooms();
    }

    /**
     * Returns the writes that affect rooms that currently have occupants. These writes are handled separately:
     * {@link #find} only collects them, and {@link #restoreOccupiedRooms} applies them.
     */
    List<Change.Op> occupiedRooms() {
        return occupiedRooms;
    }

    void restoreOccupiedRooms(Tables tables) throws ConsoleException {
        for (Change.Op room : occupiedRooms) {
            Await.done(Objects.requireNonNull(rooms).restoreOccupied(tables, room.key()), Await.CHANGE_TIMEOUT);
        }
    }

    /**
     * Returns whether the backup comes from a cluster that removes the room affiliations of deleted accounts. An older
     * backup may still contain such affiliations.
     */
    boolean tracksDeletions() {
        return tracksDeletions;
    }

    private static void readTable(BackupReader backup, Consumer<Row> rows) throws IOException {
        for (Row row = backup.next(); row != null; row = backup.next()) {
            rows.accept(row);
        }
    }

    private void table(BackupReader backup, Iterator<Row> rows) throws ConsoleException, IOException {
        Row here = next(rows);
        for (Row saved = backup.next(); saved != null; saved = backup.next()) {
            while (here != null && here.key().compareTo(saved.key()) < 0) {
                missing(here);
                here = next(rows);
            }
            if (here == null || !here.key().equals(saved.key())) {
                added(saved);
                continue;
            }
            if (!Arrays.equals(here.value(), saved.value())
                    && (!isPreserved(saved.table())
                            || restoredAccounts.contains(BackupTables.owner(saved.table(), saved.key())))) {
                BackupRule.Uploads uploads = rules.uploads();
                put(uploads != null && isKeptUpload(saved) ? uploads.withSavedOwner(here, saved) : saved);
            }
            here = next(rows);
        }
        for (; here != null; here = next(rows)) {
            missing(here);
        }
    }

    private static @Nullable Row next(Iterator<Row> rows) {
        return rows.hasNext() ? rows.next() : null;
    }

    private boolean isPreserved(String table) {
        return running && BackupTables.isPreservedOnRollback(now.catalog(), table);
    }

    /** Uploads outlast their account, so an account that a rollback brings back may have some already. */
    private boolean isKeptUpload(Row row) {
        return running && row.table().equals(BackupTables.UPLOADS);
    }

    /** Handles a row that exists now but is not in the backup. */
    private void missing(Row row) throws ConsoleException, IOException {
        String owner = BackupTables.owner(row);
        if (row.table().equals(BackupTables.ACCOUNTS)) {
            (running && guests.test(owner) ? keptAccounts : deletedAccounts).add(owner);
        }
        if (!keptAccounts.contains(owner)
                && (!isPreserved(row.table())
                        || deletedAccounts.contains(owner)
                        || (restoredAccounts.contains(owner) && !isKeptUpload(row)))) {
            sink.accept(new Change.Op(row.table(), row.key(), new byte[0], true, Change.ANY));
            if (running && BackupTables.holdsNames(row.table())) {
                sink.accept(DeletedAccountTombstones.tombstone(row.key()));
            }
        }
    }

    /** Handles a row that exists only in the backup. */
    private void added(Row saved) throws ConsoleException, IOException {
        String owner = BackupTables.owner(saved);
        if (running && saved.table().equals(BackupTables.ACCOUNTS)) {
            restoredAccounts.add(owner);
        }
        if (isKeptUpload(saved) && !restoredAccounts.contains(owner)) {
            return;
        }
        // An owner without a localpart is a gateway. Its deleted rows stay deleted, like those of an existing
        // account, and so does a node without a creator. A pool that returns gets its addresses back.
        if (!isPreserved(saved.table())
                || (owner.contains("@")
                        && now.get(BackupTables.ACCOUNTS, owner) == null
                        && !PubSubNodeHolders.contains(owner))
                || (PoolBackup.isAddressTable(saved.table()) && !PoolBackup.belongsToPool(now, saved))) {
            put(saved);
        }
        if (running
                && BackupTables.holdsNames(saved.table())
                && now.get(DeletedAccountTombstones.TABLE, saved.key()) != null) {
            // This deleted account or call bridge is being restored, so delete its tombstone. The tombstone would
            // otherwise trigger a cleanup that removes the restored room affiliations.
            sink.accept(new Change.Op(DeletedAccountTombstones.TABLE, saved.key(), new byte[0], true, Change.ANY));
        }
    }

    private void put(Row saved) throws ConsoleException, IOException {
        sink.accept(new Change.Op(saved.table(), saved.key(), saved.value(), false, Change.ANY));
    }
}
