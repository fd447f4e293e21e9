package org.trestle.feature.groups;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.muc.store.RoomUpdate;
import org.trestle.protocol.jid.BareJid;

/** Gives groups affiliations with rooms, and keeps the rooms in line with the members of those groups. Thread-safe. */
final class RoomGroupSync {
    private final Tables tables;
    private final Executor executor;

    /** The rooms that could not hold all members of their groups in the latest run. */
    private final Set<String> overfull = new ConcurrentSkipListSet<>();

    /** @param executor reads memberships and rooms, so it must not be an event loop */
    RoomGroupSync(Tables tables, Executor executor) {
        this.tables = tables;
        this.executor = executor;
    }

    /** Returns the affiliations of a group by room. */
    Map<String, Affiliation> roomsOf(Group group) {
        Map<String, Affiliation> rooms = new TreeMap<>();
        for (Row row : tables.rows(RoomGroups.TABLE)) {
            Affiliation affiliation = RoomGroups.decode(row).groups().get(group.id());
            if (affiliation != null) {
                rooms.put(row.key(), affiliation);
            }
        }
        return rooms;
    }

    /** Stores a new room unless its address is in use. Its memory counts against the quota of no account. */
    CompletionStage<Tables.Outcome> create(BareJid address, Room room) {
        Change.Builder change = Change.of().put(RoomStore.ROOMS, address.toString(), room.encode(), Change.ABSENT);
        RoomMemoryQuotaCalculator.setCreator(change, address, address);
        return tables.commit(change.build());
    }

    /** Sets the affiliation of a group with an existing room; {@link Affiliation#NONE} removes it. */
    CompletionStage<Void> set(String room, Group group, Affiliation affiliation) {
        return update(
                room,
                new GroupSnapshot(tables),
                groups -> groups.compute(
                        group.id(), (id, before) -> affiliation == Affiliation.NONE ? null : affiliation));
    }

    /** Updates all rooms that have groups. It must not be called on an event loop. */
    CompletionStage<Void> run() {
        GroupSnapshot snapshot = new GroupSnapshot(tables);
        overfull.removeIf(room -> tables.get(RoomGroups.TABLE, room) == null);
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        for (Row row : tables.rows(RoomGroups.TABLE)) {
            steps = steps.thenComposeAsync(done -> update(row.key(), snapshot, groups -> {}), executor);
        }
        return steps;
    }

    /** Describes the rooms that have no space for the members of their groups, or returns null. */
    @Nullable
    String problem() {
        return overfull.isEmpty()
                ? null
                : "the members of their groups do not fit into the " + Room.MAX_AFFILIATIONS + " affiliations of "
                        + String.join(", ", overfull);
    }

    private CompletionStage<Void> update(
            String address, GroupSnapshot snapshot, Consumer<Map<String, Affiliation>> edit) {
        return RoomUpdate.applyWithRows(tables, executor, address, (room, change) -> {
            Row row = tables.get(RoomGroups.TABLE, address);
            RoomGroups wanted = RoomGroups.decode(row);
            edit.accept(wanted.groups());
            // The snapshot may be older than a group that has just been given an affiliation.
            boolean isStale = wanted.groups().keySet().stream()
                    .anyMatch(id -> !snapshot.exists(id) && tables.get(GroupStore.TABLE, id) != null);
            RoomGroups.Applied applied = wanted.applyTo(room, isStale ? new GroupSnapshot(tables) : snapshot);
            overfull.remove(address);
            if (applied.room().affiliations().size()
                    > Math.max(Room.MAX_AFFILIATIONS, room.affiliations().size())) {
                overfull.add(address);
                applied = withoutNewcomers(room, applied);
            }
            long version = row == null ? Change.ABSENT : row.version();
            if (!applied.record().equals(RoomGroups.decode(row))) {
                if (applied.record().groups().isEmpty()) {
                    change.delete(RoomGroups.TABLE, address, version);
                } else {
                    change.put(RoomGroups.TABLE, address, applied.record().encode(), version);
                }
            }
            return applied.room();
        });
    }

    /** Omits the accounts that would be added to a full room. Former members still lose their affiliations. */
    private static RoomGroups.Applied withoutNewcomers(Room before, RoomGroups.Applied applied) {
        Set<String> newcomers = new HashSet<>(applied.room().affiliations().keySet());
        newcomers.removeAll(before.affiliations().keySet());
        Map<String, RoomGroups.Grant> grants = new TreeMap<>(applied.record().grants());
        grants.keySet().removeAll(newcomers);
        return new RoomGroups.Applied(
                applied.room().with(newcomers, Affiliation.NONE),
                new RoomGroups(applied.record().groups(), grants));
    }
}
