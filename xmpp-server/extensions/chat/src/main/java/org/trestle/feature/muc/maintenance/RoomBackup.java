package org.trestle.feature.muc.maintenance;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.BackupRule;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.muc.store.RoomUpdate;

/**
 * Saves persistent rooms in a backup and restores them. A rollback to a backup does not restore temporary rooms,
 * meetings or occupants. A room that still exists also keeps its current subject and history.
 */
public final class RoomBackup implements BackupRule.RoomComparison {
    private static final String ROOMS = RoomStore.ROOMS;

    private final Map<String, Row> savedRooms = new HashMap<>();
    private final Map<String, List<Row>> savedDetails = new HashMap<>();

    /** Whether each key of the table begins with the JID of a room. */
    public static boolean isRoomTable(String table) {
        return table.equals(ROOMS)
                || table.equals(RoomStore.EVENTS)
                || table.equals(RoomStore.OCCUPANTS)
                || table.startsWith(RoomStore.TABLE_PREFIX);
    }

    /** Returns the rows of a room table that belong in a backup. */
    static Iterator<Row> rowsToSave(TablesSnapshot tables, String table) {
        Set<String> persistent = persistentRooms(tables);
        List<Row> rows = new ArrayList<>();
        tables.rows(table).forEachRemaining(row -> {
            if (persistent.contains(address(row)) && !isTransient(row)) {
                rows.add(row);
            }
        });
        return rows.iterator();
    }

    /** Returns the JIDs of the rooms that end with their last occupant. */
    public static Stream<String> temporaryRooms(Tables tables) {
        return tables.rows(ROOMS).stream()
                .filter(row -> !Room.decode(row).config().persistent())
                .map(Row::key);
    }

    private static Set<String> persistentRooms(TablesSnapshot tables) {
        Set<String> persistent = new TreeSet<>();
        tables.rows(ROOMS).forEachRemaining(row -> {
            if (Room.decode(row).config().persistent()) {
                persistent.add(row.key());
            }
        });
        return persistent;
    }

    private static String address(Row row) {
        int slash = row.key().indexOf('/');
        return slash < 0 ? row.key() : row.key().substring(0, slash);
    }

    /** Whether the row holds the latest events of a room, and no message of its history. */
    static boolean isTransient(Row row) {
        return row.table().equals(RoomStore.EVENTS) && row.key().endsWith("/" + RoomStore.TRANSIENT_SUFFIX);
    }

    /**
     * Adds a row from a backup to the set of rows to restore. Temporary rooms, which backups of earlier releases
     * contain, are skipped.
     */
    @Override
    public void add(Row saved) {
        if (!saved.table().equals(ROOMS)) {
            if (!isTransient(saved)) {
                savedDetails
                        .computeIfAbsent(address(saved), room -> new ArrayList<>())
                        .add(saved);
            }
        } else if (Room.decode(saved).config().persistent()) {
            savedRooms.put(saved.key(), saved);
        }
    }

    /** Compares the rooms in the backup with the current ones, and returns the writes that restore the backup. */
    @Override
    public Plan plan(TablesSnapshot now) {
        Set<String> addresses = persistentRooms(now);
        addresses.addAll(savedRooms.keySet());
        Set<String> occupied = new HashSet<>();
        now.rows(RoomStore.OCCUPANTS).forEachRemaining(row -> occupied.add(address(row)));
        Map<String, List<Row>> details = new HashMap<>();
        for (String table : now.names()) {
            if (isRoomTable(table) && !table.equals(ROOMS) && now.catalog().kindOf(table) != TableKind.LIVE_STATE) {
                now.rows(table)
                        .forEachRemaining(row -> details.computeIfAbsent(address(row), room -> new ArrayList<>())
                                .add(row));
            }
        }
        Plan plan = new Plan(new ArrayList<>(), new ArrayList<>());
        for (String address : addresses) {
            Row row = now.get(ROOMS, address);
            planRoom(
                    now.catalog(),
                    plan,
                    address,
                    row == null ? null : Room.decode(row),
                    row != null && occupied.contains(address),
                    details.getOrDefault(address, List.of()));
        }
        return plan;
    }

    private void planRoom(
            TableCatalog catalog,
            Plan plan,
            String address,
            @Nullable Room current,
            boolean occupied,
            List<Row> details) {
        List<Change.Op> roomWrites = occupied ? plan.occupiedRooms() : plan.writes();
        Row saved = savedRooms.get(address);
        if (saved == null) {
            roomWrites.add(delete(ROOMS, address));
            if (!occupied) {
                details.forEach(row -> plan.writes().add(delete(row.table(), row.key())));
            }
            return;
        }
        Room target = current == null ? Room.decode(saved) : rolledBack(address, current);
        byte[] encoded = target.encode();
        if (current == null || !Arrays.equals(encoded, current.encode())) {
            roomWrites.add(new Change.Op(ROOMS, address, encoded, false, Change.ANY));
        }
        // Equal salts mean that the saved room and the current one are the same room, not two successive rooms at one
        // address. The restored room must not inherit the history of a different room.
        boolean sameRoom = current != null && current.salt().equals(target.salt());
        Map<String, Row> surplus = new TreeMap<>();
        for (Row row : details) {
            if (isConfiguration(catalog, row) || !(sameRoom || (occupied && isTransient(row)))) {
                surplus.put(row.table() + " " + row.key(), row);
            }
        }
        for (Row row : savedDetails.getOrDefault(address, List.of())) {
            if (isConfiguration(catalog, row) || !(sameRoom || occupied)) {
                byte[] value = row.table().equals(RoomStore.EVENTS) ? withoutSession(row.value()) : row.value();
                Row present = surplus.remove(row.table() + " " + row.key());
                if (present == null || !Arrays.equals(present.value(), value)) {
                    plan.writes().add(new Change.Op(row.table(), row.key(), value, false, Change.ANY));
                }
            }
        }
        surplus.values().forEach(row -> plan.writes().add(delete(row.table(), row.key())));
    }

    private static boolean isConfiguration(TableCatalog catalog, Row row) {
        return catalog.kindOf(row.table()) == TableKind.CONFIGURATION;
    }

    private static Change.Op delete(String table, String key) {
        return new Change.Op(table, key, new byte[0], true, Change.ANY);
    }

    /**
     * Removes the sender's session from a history row that is being restored. Nodes treat every write of a history row
     * as a new message. Without a session, the restored message is neither broadcast again nor bounced.
     */
    static byte[] withoutSession(byte[] historyRow) {
        return HistoryEntry.decode(historyRow).withoutSession().encode();
    }

    /**
     * Returns the state that an existing room has after the rollback. If the backup does not contain the room, the room
     * is made temporary, so that it is deleted when its occupants have left.
     */
    private Room rolledBack(String address, Room current) {
        Row row = savedRooms.get(address);
        if (row == null) {
            return current.config().persistent() ? RoomUpdate.temporary(current) : current;
        }
        Room saved = Room.decode(row);
        Room.Subject subject = current.subject();
        return subject != null && saved.salt().equals(current.salt()) ? saved.with(subject) : saved;
    }

    /**
     * Rolls back one room of {@link Plan#occupiedRooms}. The effects of the restored settings on the room's occupants
     * are committed in the same log entry.
     */
    @Override
    public CompletionStage<Void> restoreOccupied(Tables tables, String address) {
        return RoomUpdate.apply(tables, Runnable::run, address, current -> rolledBack(address, current));
    }
}
