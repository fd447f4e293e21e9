package org.trestle.operations.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.trestle.auth.accounts.SavedAccountRows;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;

/**
 * The protections that a backup lacks, because its release omitted a table that backups now contain. A change that begins to
 * save such a table adds the consequence here.
 */
final class OlderBackupGaps {
    private static final String FIRST_COMPLETE_VERSION = "1.6.0";

    private final String version;
    private final boolean isOlder;
    private final Set<String> pools = new TreeSet<>();
    private final Set<String> guests = new TreeSet<>();

    /** @param version the release that wrote the backup */
    OlderBackupGaps(String version) {
        this.version = version;
        this.isOlder = BackupVersionCheck.isNewer(FIRST_COMPLETE_VERSION, version);
    }

    /** Notes a row of the backup. */
    void add(Row row) {
        if (isOlder && row.table().equals(PoolBackup.POOLS)) {
            pools.add(row.key());
        } else if (isOlder
                && row.table().equals(SavedAccountRows.STATUS_TABLE)
                && SavedAccountRows.status(row).isGuest()) {
            guests.add(row.key());
        }
    }

    /** Describes what a restored cluster lacks. */
    List<String> describe() {
        return describe(pools, guests);
    }

    /** Describes what a rollback lacks. The pools and guests that still exist keep their rows. */
    List<String> describeForRollback(TablesSnapshot now) {
        return describe(
                select(pools, name -> !PoolBackup.isPool(now, name)),
                select(guests, guest -> now.get(BackupTables.ACCOUNTS, guest) == null));
    }

    private static Set<String> select(Set<String> names, Predicate<String> filter) {
        return names.stream().filter(filter).collect(Collectors.toCollection(TreeSet::new));
    }

    private List<String> describe(Set<String> affectedPools, Set<String> affectedGuests) {
        String lacks = "this backup of Trestle " + version + " lacks ";
        List<String> lines = new ArrayList<>();
        if (!affectedPools.isEmpty()) {
            lines.add(lacks + "the homes and the settings of the rooms of the pool " + String.join(", ", affectedPools)
                    + ", so a room can open on another instance without its password and bans; before users connect,"
                    + " copy the rooms into the storage of every instance");
        }
        if (!affectedGuests.isEmpty()) {
            lines.add(lacks + "the calls to which its guests were admitted (" + RollbackPreview.list(affectedGuests)
                    + "), so they can reach every call bridge until they expire; delete them with \"xmpp user del\"");
        }
        return lines;
    }
}
