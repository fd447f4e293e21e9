package org.trestle.feature.muc.store;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.ReplicatedRoomEventBatch;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomEvent.Left;
import org.trestle.feature.muc.model.RoomEvent.Reason;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;

/**
 * Deletes the rows of a room in batches, each of which fits into one log entry. The first batch deletes the room's main
 * row, which ends the room. {@code RoomCleanup} then deletes any remaining rows in further batches.
 */
public final class BatchedRoomDeleter {
    // The following size limits apply to one log command that deletes a room's occupants and other rows. They leave
    // enough space in the command for one oversized occupant, and for the event that announces the room's destruction.
    private static final int MAX_OCCUPANT_BATCH_BYTES = 160 << 10;
    private static final int MAX_ROW_BATCH_BYTES = 96 << 10;

    private static final int OPERATION_OVERHEAD_BYTES = 48;

    private BatchedRoomDeleter() {}

    public static Element notice(@Nullable String reason, @Nullable BareJid alternate) {
        Element.Builder notice = Element.of("destroy", MucElements.USER)
                .attribute("jid", alternate == null ? null : alternate.toString());
        if (reason != null) {
            notice.child("reason", reason);
        }
        return notice.build();
    }

    /**
     * Returns the history rows of a room, and its rows in the tables whose names start with
     * {@link RoomStore#TABLE_PREFIX}. A deletion does not depend on them, because later batches delete what it has missed.
     */
    public static List<Row> dependentRows(Tables tables, String room) {
        return ReadSet.untracked(() -> readDependentRows(tables, room));
    }

    private static List<Row> readDependentRows(Tables tables, String room) {
        List<Row> rows = historyRows(tables, room);
        for (String table : tables.names()) {
            if (table.startsWith(RoomStore.TABLE_PREFIX)) {
                rows.addAll(rows(tables, table, room));
            }
        }
        return rows;
    }

    private static List<Row> historyRows(Tables tables, String room) {
        List<Row> rows = new ArrayList<>(tables.rows(RoomStore.EVENTS, room + "/"));
        rows.removeIf(row -> RoomStore.isTransient(row.key()));
        return rows;
    }

    /** Returns the changes that delete the history which a room sends on joining. */
    public static List<Change> history(Tables tables, String room) {
        List<Change> changes = new ArrayList<>();
        for (List<Row> left = historyRows(tables, room); !left.isEmpty(); ) {
            Change.Builder change = Change.of();
            left = left.subList(deleteRows(change, left), left.size());
            changes.add(change.build());
        }
        return changes;
    }

    /** Returns the rows of one room in one table. */
    public static List<Row> rows(Tables tables, String table, String room) {
        List<Row> rows = new ArrayList<>(tables.rows(table, room + "/"));
        Row own = tables.get(table, room);
        if (own != null) {
            rows.add(own);
        }
        return rows;
    }

    /**
     * Adds deletions to {@code change} for as many rows from the start of the list as fit into one log entry, and
     * returns their number.
     */
    public static int deleteRows(Change.Builder change, List<Row> rows) {
        int bytes = 0;
        int count = 0;
        for (; count < rows.size() && bytes < MAX_ROW_BATCH_BYTES; count++) {
            Row row = rows.get(count);
            change.delete(row.table(), row.key());
            bytes += OPERATION_OVERHEAD_BYTES + utf8Bytes(row.key());
        }
        return count;
    }

    /**
     * Adds writes to {@code change} that remove occupants from a destroyed room. It takes occupants from the start of
     * the collection until the log entry is full. Each removed occupant receives only its own unavailable presence,
     * which contains the XML in {@code notice}.
     */
    public static void evict(Change.Builder change, String room, Collection<Occupant> occupants, String notice) {
        List<RoomEvent> events = new ArrayList<>();
        int bytes = 0;
        for (Iterator<Occupant> all = occupants.iterator(); all.hasNext() && bytes < MAX_OCCUPANT_BATCH_BYTES; ) {
            Occupant occupant = all.next().with(new byte[0]);
            String key = room + "/" + occupant.keySuffix();
            Left departure =
                    new Left(occupant, true, Affiliation.NONE, List.of(), Reason.NONE, "", new byte[0], notice);
            change.delete(RoomStore.OCCUPANTS, key, occupant.version());
            events.add(departure);
            bytes += OPERATION_OVERHEAD_BYTES
                    + utf8Bytes(key)
                    + new ReplicatedRoomEventBatch(List.of(departure), RoomEventSourceStanza.NONE).encode().length;
        }
        change.put(
                RoomStore.EVENTS,
                room + "/" + RoomStore.TRANSIENT_SUFFIX,
                new ReplicatedRoomEventBatch(events, RoomEventSourceStanza.NONE).encode());
    }

    /** Returns the occupants. Later batches remove those who have joined while a deletion was in flight. */
    public static List<Occupant> occupants(Tables tables, String room) {
        String prefix = room + "/";
        return ReadSet.untracked(() -> tables.rows(RoomStore.OCCUPANTS, prefix)).stream()
                .map(row -> Occupant.decode(row.key().substring(prefix.length()), row))
                .toList();
    }

    /**
     * Returns the next change that deletes leftover rows of a destroyed room, or null if none are left. The change is
     * rejected at commit if a new room has since been created at the same address.
     */
    public static @Nullable Change remains(Tables tables, String room, String notice) {
        List<Occupant> occupants = occupants(tables, room);
        List<Row> rows = dependentRows(tables, room);
        Row events = tables.get(RoomStore.EVENTS, room + "/" + RoomStore.TRANSIENT_SUFFIX);
        if (occupants.isEmpty() && rows.isEmpty() && events == null) {
            return null;
        }
        Change.Builder change = Change.of().delete(RoomStore.ROOMS, room, Change.ABSENT);
        deleteRows(change, rows);
        if (!occupants.isEmpty()) {
            evict(change, room, occupants, notice);
        } else if (events != null) {
            change.delete(events.table(), events.key());
        }
        return change.build();
    }

    private static int utf8Bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }
}
