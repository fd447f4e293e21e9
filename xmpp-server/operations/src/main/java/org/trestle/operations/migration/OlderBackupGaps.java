package org.trestle.operations.migration;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.trestle.auth.accounts.SavedAccountRows;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;

/**
 * The protections that a backup lacks, because its release omitted a table that backups now contain. A change that begins to
 * save such a table adds the consequence here.
 */
public final class OlderBackupGaps {
    /** The releases before 1.6.0. */
    private static final Pattern INCOMPLETE_VERSIONS = Pattern.compile("(0\\.\\d+|1\\.[0-5])\\.\\d.*");

    private static final String POOLS = "callbridge-pools";
    private static final String CALL_BRIDGES = "callbridges";
    private static final String ACCOUNTS = "users";

    private final String version;
    private final boolean isOlder;
    private final Function<Set<String>, String> abbreviate;
    private final Set<String> pools = new TreeSet<>();
    private final Set<String> guests = new TreeSet<>();

    /**
     * @param version the release that wrote the backup
     * @param abbreviate lists the first few of many names
     */
    public OlderBackupGaps(String version, Function<Set<String>, String> abbreviate) {
        this.version = version;
        this.isOlder = INCOMPLETE_VERSIONS.matcher(version).matches();
        this.abbreviate = abbreviate;
    }

    /** Notes a row of the backup. */
    public void add(Row row) {
        if (isOlder && row.table().equals(POOLS)) {
            pools.add(row.key());
        } else if (isOlder
                && row.table().equals(SavedAccountRows.STATUS_TABLE)
                && SavedAccountRows.status(row).isGuest()) {
            guests.add(row.key());
        }
    }

    /** Describes what a restored cluster lacks. */
    public List<String> describe() {
        return describe(pools, guests);
    }

    /** Describes what a rollback lacks. The pools and guests that still exist keep their rows. */
    public List<String> describeForRollback(TablesSnapshot now) {
        return describe(
                select(pools, name -> now.get(POOLS, name) == null || now.get(CALL_BRIDGES, name) == null),
                select(guests, guest -> now.get(ACCOUNTS, guest) == null));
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
            lines.add(lacks + "the calls to which its guests were admitted (" + abbreviate.apply(affectedGuests)
                    + "), so they can reach every call bridge until they expire; delete them with \"xmpp user del\"");
        }
        return lines;
    }
}
