package org.trestle.feature.muc.maintenance;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.cluster.state.StateHeapEstimator;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.store.BatchedRoomDeleter;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;

/**
 * Lists, describes and destroys rooms for operators. It uses only the replicated tables, so it also works on a node where
 * XMPP is disabled. {@link #list} reads every row of every room and must not run on an event loop.
 */
public record OperatorRoomAdministration(Tables tables) {
    /**
     * The summary of one room in an operator's listing.
     *
     * @param bytes the size of the room's rows in the replicated state
     * @param creator the user whose quota the room counts against; null if there is none
     */
    public record Summary(
            String address,
            String name,
            long bytes,
            int occupants,
            boolean persistent,
            @Nullable String creator) {}

    /** The bytes and rows of one room in one table. */
    public record Part(String table, int rows, long bytes) {}

    public record Member(String jid, String affiliation) {}

    public record Details(
            Summary summary,
            String name,
            boolean listed,
            boolean membersOnly,
            boolean passwordProtected,
            int maxOccupants,
            List<Part> parts,
            List<Member> affiliations,
            List<Occupant> occupants) {}

    /** Returns the rooms of one domain, or of all if it is null, the largest first. */
    public List<Summary> list(@Nullable String domain) {
        TablesSnapshot image = tables.image();
        Map<String, Long> bytes = new HashMap<>();
        Map<String, Integer> occupants = new HashMap<>();
        for (String table : image.names()) {
            if (RoomStore.isRoomTable(table)) {
                image.rows(table).forEachRemaining(row -> {
                    String address = RoomStore.roomOf(row.key());
                    bytes.merge(address, StateHeapEstimator.of(row), Long::sum);
                    occupants.merge(address, table.equals(RoomStore.OCCUPANTS) ? 1 : 0, Integer::sum);
                });
            }
        }
        List<Summary> rooms = new ArrayList<>();
        image.rows(RoomStore.ROOMS).forEachRemaining(row -> {
            String address = row.key();
            if (domain == null || address.endsWith("@" + domain)) {
                rooms.add(summary(
                        address,
                        Room.decode(row),
                        bytes.getOrDefault(address, 0L),
                        occupants.getOrDefault(address, 0)));
            }
        });
        rooms.sort(Comparator.comparingLong(Summary::bytes).reversed().thenComparing(Summary::address));
        return rooms;
    }

    /** One page of a list of rooms. {@code total} counts the rooms on all pages. */
    public record Page(List<Summary> rooms, int offset, int total) {}

    /**
     * Returns one page of the rooms, sorted by address. Only the rows of the rooms on this page are read, but a filter
     * is applied to the addresses of all rooms.
     *
     * @param filter selects rooms by their address; null selects all
     */
    public Page byAddress(@Nullable Predicate<String> filter, int offset, int limit) {
        List<Summary> rooms = new ArrayList<>();
        int position = filter == null ? offset : 0;
        Iterator<Row> rows = tables.rowsFrom(RoomStore.ROOMS, position);
        while (rows.hasNext() && (filter != null || rooms.size() < limit)) {
            Row row = rows.next();
            if ((filter == null || filter.test(row.key())) && position++ >= offset && rooms.size() < limit) {
                String address = row.key();
                long bytes = parts(address).stream().mapToLong(Part::bytes).sum();
                int occupants = tables.rows(RoomStore.OCCUPANTS, address + "/").size();
                rooms.add(summary(address, Room.decode(row), bytes, occupants));
            }
        }
        return new Page(rooms, offset, filter == null ? tables.size(RoomStore.ROOMS) : position);
    }

    private Summary summary(String address, Room room, long bytes, int occupants) {
        String creator = RoomMemoryQuotaCalculator.creator(tables, address, room);
        return new Summary(
                address,
                room.config().name(),
                bytes,
                occupants,
                room.config().persistent(),
                address.equals(creator) ? null : creator);
    }

    private List<Part> parts(String address) {
        List<Part> parts = new ArrayList<>();
        for (String table : tables.names()) {
            if (RoomStore.isRoomTable(table)) {
                List<Row> rows = BatchedRoomDeleter.rows(tables, table, address);
                if (!rows.isEmpty()) {
                    parts.add(new Part(
                            table,
                            rows.size(),
                            rows.stream().mapToLong(StateHeapEstimator::of).sum()));
                }
            }
        }
        return parts;
    }

    /** Returns the details of a room, or null if there is no such room. */
    public @Nullable Details describe(BareJid jid) {
        String address = jid.toString();
        Row row = tables.get(RoomStore.ROOMS, address);
        if (row == null) {
            return null;
        }
        List<Part> parts = parts(address);
        Room room = Room.decode(row);
        RoomConfig config = room.config();
        List<Occupant> occupants = BatchedRoomDeleter.occupants(tables, address);
        int limit = RoomLimits.maxOccupants(tables);
        return new Details(
                summary(address, room, parts.stream().mapToLong(Part::bytes).sum(), occupants.size()),
                config.name(),
                config.listed(),
                config.membersOnly(),
                !config.password().isEmpty(),
                config.maxOccupants() > 0 ? Math.min(config.maxOccupants(), limit) : limit,
                parts,
                room.affiliations().entrySet().stream()
                        .map(each -> new Member(each.getKey(), each.getValue().value()))
                        .toList(),
                occupants);
    }

    /**
     * Returns the next change in the stepwise destruction of a room, or null when no rows of the room remain. The
     * caller commits each change and calls this method again, also if the commit was rejected.
     *
     * @param identity the result of {@link #identity}, which keeps a newer room at the same address from being
     *     destroyed
     */
    public @Nullable Change nextDestructionStep(BareJid jid, String identity, @Nullable String reason) {
        String address = jid.toString();
        String notice = BatchedRoomDeleter.notice(reason, null).toString();
        Row row = tables.get(RoomStore.ROOMS, address);
        if (row == null) {
            return BatchedRoomDeleter.remains(tables, address, notice);
        }
        if (!Room.decode(row).identity().equals(identity)) {
            return null;
        }
        Change.Builder change = Change.of().delete(RoomStore.ROOMS, address, row.version());
        BatchedRoomDeleter.deleteRows(change, BatchedRoomDeleter.dependentRows(tables, address));
        BatchedRoomDeleter.evict(change, address, BatchedRoomDeleter.occupants(tables, address), notice);
        return change.build();
    }

    /** Returns a value that distinguishes the room from later rooms at its address, or null if there is no such room. */
    public @Nullable String identity(BareJid jid) {
        Row row = tables.get(RoomStore.ROOMS, jid.toString());
        return row == null ? null : Room.decode(row).identity();
    }

    /** Returns the number of occupants that a room may have. */
    public int maxOccupants() {
        return RoomLimits.maxOccupants(tables);
    }

    /** Returns the number of persistent rooms that an account may create. */
    public int maxPersistentRooms() {
        return RoomLimits.maxPersistentRooms(tables);
    }
}
