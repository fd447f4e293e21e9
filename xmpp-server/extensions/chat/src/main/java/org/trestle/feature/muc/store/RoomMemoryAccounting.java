package org.trestle.feature.muc.store;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator.Charge;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator.Kind;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator.Payer;
import org.trestle.protocol.jid.Jid;

/**
 * Sums the memory that the rows of rooms occupy, by room, by quota owner (payer) and by memory pool. Each node derives
 * the sums from the replicated tables, and adds the changes that it has submitted but not yet applied. Thread-safe.
 */
public final class RoomMemoryAccounting {
    /**
     * The current usage of one memory quota. {@code historyBytes} is the size of the history messages, and
     * {@code bytes} is the size of all other rows.
     */
    record Usage(long bytes, long historyBytes, int rooms, int persistentRooms) {
        static final Usage NONE = new Usage(0, 0, 0, 0);

        Usage plus(Charge charge, int sign) {
            Kind kind = charge.kind();
            long amount = sign * charge.bytes();
            return new Usage(
                    bytes + (kind == Kind.HISTORY ? 0 : amount),
                    historyBytes + (kind == Kind.HISTORY ? amount : 0),
                    rooms + (kind == Kind.TEMPORARY_ROOM || kind == Kind.PERSISTENT_ROOM ? sign : 0),
                    persistentRooms + (kind == Kind.PERSISTENT_ROOM ? sign : 0));
        }
    }

    public record RowId(String table, String key) {}

    /**
     * The memory accounting for the rows of one room address. Rows can remain after the room has ended, until the
     * cleanup removes them.
     */
    private static final class Entry {
        final Map<RowId, Charge> rows = new HashMap<>();
        Payer payer;
        boolean meeting;
        long historyBytes;

        Entry(Payer payer, boolean meeting) {
            this.payer = payer;
            this.meeting = meeting;
        }
    }

    /** Guards all memory totals of this class. Callers also hold this lock to make several calls atomic. */
    final Object lock = new Object();

    private final Tables tables;
    private final RoomStore store;
    private final RoomMemoryQuotaCalculator costModel;
    private final Map<String, Entry> rooms = new HashMap<>();
    private final Map<Payer, Usage> payers = new HashMap<>();
    private final Map<RoomMemoryPool, Long> pools = new EnumMap<>(RoomMemoryPool.class);

    public RoomMemoryAccounting(Tables tables, RoomStore store, RoomMemoryQuotaCalculator costModel) {
        this.tables = tables;
        this.store = store;
        this.costModel = costModel;
    }

    /**
     * Starts watching the replicated tables. Must be called after {@link RoomStore#follow}, because this class reads
     * the rooms that {@link RoomStore} has decoded.
     */
    public ListenerRegistration follow() {
        List<ListenerRegistration> watches = new ArrayList<>();
        for (String table : tables.catalog().names()) {
            if (RoomStore.isRoomTable(table)) {
                watches.add(tables.watch(table, (before, after) -> {
                    Row row = after == null ? before : after;
                    if (row != null) {
                        changed(new RowId(table, row.key()));
                    }
                }));
                tables.rows(table).forEach(row -> changed(new RowId(table, row.key())));
            }
        }
        return () -> watches.forEach(ListenerRegistration::close);
    }

    private void changed(RowId id) {
        synchronized (lock) {
            String address = RoomStore.roomOf(id.key());
            Entry entry =
                    rooms.computeIfAbsent(address, absent -> new Entry(payerOf(address), costModel.isMeeting(address)));
            if (id.table().equals(RoomStore.ROOMS) || id.table().equals(RoomMemoryQuotaCalculator.CREATORS)) {
                review(address);
            }
            update(address, entry, id);
            if (entry.rows.isEmpty()) {
                rooms.remove(address);
            }
        }
    }

    /**
     * Recomputes the memory accounting for all rows of a room, if it is out of date. That is the case if the room now
     * counts against a different quota, or if it has become or ceased to be a Jitsi meeting.
     */
    public void review(String address) {
        synchronized (lock) {
            Entry entry = rooms.get(address);
            if (entry == null || tables.get(RoomStore.ROOMS, address) == null) {
                return;
            }
            Payer payer = payerOf(address);
            boolean meeting = costModel.isMeeting(address);
            if (!payer.equals(entry.payer) || meeting != entry.meeting) {
                entry.payer = payer;
                entry.meeting = meeting;
                List<RowId> ids = new ArrayList<>(entry.rows.keySet());
                // Occupants are updated first, because each history row counts against the same quota as the occupant
                // who wrote it.
                ids.sort(Comparator.comparing(id -> !id.table().equals(RoomStore.OCCUPANTS)));
                ids.forEach(id -> update(address, entry, id));
            }
        }
    }

    private Payer payerOf(String address) {
        return costModel.ofRoom(address, store.room(address));
    }

    /**
     * Recomputes the estimated memory usage of one row, and updates the totals. The row is read from the table again,
     * because the initial scan and change notifications may arrive in any order.
     */
    private void update(String address, Entry entry, RowId id) {
        Row row = tables.get(id.table(), id.key());
        Charge now = row == null ? null : price(address, entry, row);
        Charge before = now == null ? entry.rows.remove(id) : entry.rows.put(id, now);
        if (before != null) {
            add(before, -1);
            entry.historyBytes -= before.kind() == Kind.HISTORY ? before.bytes() : 0;
        }
        if (now != null) {
            add(now, 1);
            entry.historyBytes += now.kind() == Kind.HISTORY ? now.bytes() : 0;
        }
    }

    private Charge price(String address, Entry entry, Row row) {
        return switch (row.table()) {
            case RoomStore.OCCUPANTS ->
                costModel.occupant(row.key(), row.value(), costModel.ofUser(address, Occupant.decodeJid(row.value())));
            case RoomStore.EVENTS ->
                RoomStore.isTransient(row.key())
                        ? new Charge(entry.payer, Kind.OTHER, 0)
                        : RoomMemoryQuotaCalculator.history(row.key(), row.value().length, author(address, entry, row));
            case RoomStore.ROOMS -> {
                Room room = store.room(address);
                yield RoomMemoryQuotaCalculator.room(
                        row.key(), row.value(), room != null && room.config().persistent(), entry.payer);
            }
            default -> RoomMemoryQuotaCalculator.other(row.key(), row.value(), entry.payer);
        };
    }

    private Payer author(String address, Entry entry, Row message) {
        HistoryEntry stored = HistoryEntry.decode(message.value());
        Occupant occupant = store.occupant(address, stored.message().session());
        Charge occupantCharge = occupant == null
                ? null
                : entry.rows.get(new RowId(RoomStore.OCCUPANTS, address + "/" + occupant.keySuffix()));
        if (occupantCharge != null) {
            // The sender is still in the room, so charge the message to the same quota as the sender's occupant row.
            // This is the common case, and avoids parsing a JID for each message.
            return occupantCharge.payer();
        }
        Jid sender = stored.sender().isEmpty() ? null : Jid.parse(stored.sender());
        return sender == null ? entry.payer : costModel.ofUser(address, sender);
    }

    /** Adds a row's memory to the totals if {@code sign} is 1, and subtracts it if {@code sign} is -1. */
    void add(Charge charge, int sign) {
        synchronized (lock) {
            pools.merge(charge.payer().pool(), sign * charge.bytes(), Long::sum);
            Usage now = usage(charge.payer()).plus(charge, sign);
            if (now.equals(Usage.NONE)) {
                payers.remove(charge.payer());
            } else {
                payers.put(charge.payer(), now);
            }
        }
    }

    public long used(RoomMemoryPool pool) {
        synchronized (lock) {
            return pools.getOrDefault(pool, 0L);
        }
    }

    Usage usage(Payer payer) {
        synchronized (lock) {
            return payers.getOrDefault(payer, Usage.NONE);
        }
    }

    @Nullable
    Charge charge(String table, String key) {
        synchronized (lock) {
            Entry entry = rooms.get(RoomStore.roomOf(key));
            return entry == null ? null : entry.rows.get(new RowId(table, key));
        }
    }

    Payer payer(String room) {
        synchronized (lock) {
            Entry entry = rooms.get(room);
            return entry == null ? payerOf(room) : entry.payer;
        }
    }

    long historyBytes(String room) {
        synchronized (lock) {
            Entry entry = rooms.get(room);
            return entry == null ? 0 : entry.historyBytes;
        }
    }

    /** Returns every address that has a row in any table of rooms. */
    public List<String> addresses() {
        synchronized (lock) {
            return new ArrayList<>(rooms.keySet());
        }
    }

    /** Returns all rows that count against this memory pool, each with its estimated memory usage. */
    public Map<RowId, Charge> charges(RoomMemoryPool pool) {
        synchronized (lock) {
            Map<RowId, Charge> charges = new HashMap<>();
            for (Entry entry : rooms.values()) {
                entry.rows.forEach((id, charge) -> {
                    if (charge.payer().pool() == pool) {
                        charges.put(id, charge);
                    }
                });
            }
            return charges;
        }
    }
}
