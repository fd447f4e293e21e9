package org.trestle.operations.backup;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.xmpp.handover.CallRecordStore;
import org.trestle.xmpp.placement.CallPlacementStore;

/**
 * Selects what a backup keeps of the pools: the instance that has each address, and the settings of each room. A restored
 * cluster ends the saved placements like those of a lost instance, which leaves each address on its latest owner.
 */
final class PoolBackup {
    static final String POOLS = "callbridge-pools";
    static final String CALL_BRIDGES = "callbridges";

    private static final String HOMES = "bridge-homes";

    /** Each key is the domain of an address, a space and its local part. A record adds a space, and the name of a participant. */
    private static final Set<String> ADDRESS_TABLES = Set.of(CallRecordStore.TABLE, CallPlacementStore.TABLE, HOMES);

    private PoolBackup() {}

    static boolean isAddressTable(String table) {
        return ADDRESS_TABLES.contains(table);
    }

    /** Returns whether a row of an address table belongs to a call bridge that is a pool in these tables. */
    static boolean belongsToPool(TablesSnapshot tables, Row row) {
        return isPool(
                tables,
                ComponentAddresses.presumedNameOf(
                        row.key().split(" ", 2)[0], name -> tables.get(CALL_BRIDGES, name) != null));
    }

    static boolean isPool(TablesSnapshot tables, String name) {
        return tables.get(POOLS, name) != null && tables.get(CALL_BRIDGES, name) != null;
    }

    /** Returns the rows of an address table that belong in a backup. Participants do not, because they are sessions. */
    static Iterator<Row> rowsToSave(TablesSnapshot tables, String table) {
        List<Row> rows = new ArrayList<>();
        tables.rows(table).forEachRemaining(row -> {
            if (belongsToPool(tables, row) && !isParticipant(row)) {
                rows.add(table.equals(CallRecordStore.TABLE) ? CallRecordStore.rowToSave(row) : row);
            }
        });
        return rows.iterator();
    }

    private static boolean isParticipant(Row row) {
        String[] parts = row.key().split(" ", 3);
        return parts.length == 3 && !parts[2].isEmpty();
    }

    /** Returns the warning for the writes of a rollback if they end a pool that has addresses, or else an empty list. */
    static List<String> describeEnded(TablesSnapshot now, List<Change.Op> writes) {
        List<String> ended = writes.stream()
                .filter(op -> op.delete() && op.table().equals(POOLS) && isPool(now, op.key()))
                .map(Change.Op::key)
                .toList();
        return ended.isEmpty() || now.size(HOMES) + now.size(CallPlacementStore.TABLE) == 0
                ? List.of()
                : List.of("the backup has no pool " + String.join(", ", ended)
                        + ", so the cluster forgets which instance has each of its rooms, and they could open without their passwords"
                        + " and bans; copy those that still exist into the storage of every instance");
    }
}
