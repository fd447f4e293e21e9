package org.trestle.feature.muc.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.AffiliationAnnouncements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.ReplicatedRoomEventBatch;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomEvent.Reason;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.protocol.jid.BareJid;

/**
 * Applies a change to one room on behalf of the server, and updates the affected occupants. An occupant who is no
 * longer allowed in the room is removed, and an occupant whose affiliation has changed gets the matching role. As after
 * an owner's change, the occupants get the {@link AffiliationAnnouncements}, and former members lose their nicknames. It uses
 * only the replicated tables, so it also works on a node where XMPP is disabled.
 */
public final class RoomUpdate {

    /**
     * The maximum estimated size of one log entry. The first entry updates the room and as many occupants as fit; the
     * remaining occupants are updated in further entries.
     */
    private static final int MAX_CHANGE_BYTES = 256 << 10;

    private static final int OCCUPANT_OVERHEAD_BYTES = 200;
    private static final int MAX_ANNOUNCEMENT_BYTES = 64 << 10;
    private static final int ANNOUNCEMENT_OVERHEAD_BYTES = 100;
    private static final byte[] EMPTY = new byte[0];

    private final Tables tables;
    private final Executor executor;
    private final String address;
    private final BiFunction<Room, Change.Builder, Room> edit;
    private final Set<String> updatedSessions = new HashSet<>();
    private final Set<String> announcedAccounts = new HashSet<>();

    /** The state that the room had before the edit. This field is null until the edit has been committed. */
    private @Nullable Room original;

    private RoomUpdate(Tables tables, Executor executor, String address, BiFunction<Room, Change.Builder, Room> edit) {
        this.tables = tables;
        this.executor = executor;
        this.address = address;
        this.edit = edit;
    }

    /**
     * Applies {@code edit} to the current room, and repeats it after a conflicting write. Does nothing if the room does
     * not exist. An empty room that the edit makes temporary is deleted.
     */
    public static CompletionStage<Void> apply(
            Tables tables, Executor executor, String address, UnaryOperator<Room> edit) {
        return applyWithRows(tables, executor, address, (room, change) -> edit.apply(room));
    }

    /** Like {@link #apply}, for an edit that adds writes of its own, which are committed together with the room. */
    public static CompletionStage<Void> applyWithRows(
            Tables tables, Executor executor, String address, BiFunction<Room, Change.Builder, Room> edit) {
        return new RoomUpdate(tables, executor, address, edit).step();
    }

    /** Returns the same room with {@code persistent} turned off. */
    public static Room temporary(Room room) {
        return room.with(room.config().temporary());
    }

    /** What one log entry has done: the room before the edit, the sessions whose occupants it has updated, and the users it has announced. */
    private record Progress(Room before, List<String> sessions, List<String> announced) {}

    private CompletionStage<Void> step() {
        return OptimisticUpdate.commit(
                        change -> tables.commit(change).thenApplyAsync(outcome -> outcome, executor),
                        this::plan,
                        () -> new ClusterUnavailableException(
                                "the room " + address + " changes too often to be updated; try again"))
                .thenCompose(progress -> {
                    if (progress.isEmpty()) {
                        return CompletableFuture.completedFuture(null);
                    }
                    original = progress.get().before();
                    updatedSessions.addAll(progress.get().sessions());
                    announcedAccounts.addAll(progress.get().announced());
                    return step();
                });
    }

    private Plan<Optional<Progress>> plan() {
        Row row = tables.get(RoomStore.ROOMS, address);
        if (row == null) {
            return new Plan<>(null, Optional.empty());
        }
        Room current = Room.decode(row);
        Room before = original == null ? current : original;
        Change.Builder change = Change.of();
        Room after = original == null ? edit.apply(current, change) : current;
        // The next step updates the occupants who join before this one is applied.
        List<Row> occupants = ReadSet.untracked(() -> tables.rows(RoomStore.OCCUPANTS, address + "/"));
        if (occupants.isEmpty()) {
            ReadSet.require(Precondition.Count.atMost(RoomStore.OCCUPANTS, address + "/", 0));
        }
        List<RoomEvent> events = new ArrayList<>();
        byte[] encoded = after.encode();
        boolean edited = !Arrays.equals(encoded, current.encode())
                || !change.build().ops().isEmpty();
        if (occupants.isEmpty()
                && current.config().persistent()
                && !after.config().persistent()) {
            change.delete(RoomStore.ROOMS, address, row.version());
        } else if (edited) {
            change.put(RoomStore.ROOMS, address, encoded, row.version());
        }
        List<String> sessions = updateOccupants(change, events, occupants, before, after, edited ? encoded.length : 0);
        // Announcements wait until all occupants have been updated, so that a removed one learns nothing.
        List<String> announced = sessions.isEmpty() && (!edited || encoded.length < MAX_CHANGE_BYTES / 2)
                ? nextAnnouncements(occupants, before, after)
                : List.of();
        if (!edited && sessions.isEmpty() && announced.isEmpty()) {
            return new Plan<>(null, Optional.empty());
        }
        events.addAll(AffiliationAnnouncements.of(after, announced));
        if (edited) {
            new ReservedNicknames(tables).releaseFormerMembers(change, BareJid.of(address), current, after);
        } else if (sessions.isEmpty()) {
            change.put(
                    RoomStore.ROOMS, address, encoded, row.version()); // The announcements must not outlive the room.
        }
        if (!occupants.isEmpty()) {
            announceConfiguration(events, current, after);
            change.put(
                    RoomStore.EVENTS,
                    address + "/" + RoomStore.TRANSIENT_SUFFIX,
                    new ReplicatedRoomEventBatch(events, RoomEventSourceStanza.NONE).encode());
        }
        return new Plan<>(change.build(), Optional.of(new Progress(before, sessions, announced)));
    }

    /** Returns the users whose affiliations the next log entry announces. A temporary room may be a meeting, which has no announcements. */
    private List<String> nextAnnouncements(List<Row> rows, Room before, Room after) {
        List<String> accounts = new ArrayList<>();
        if (rows.isEmpty() || !after.config().persistent() || !after.config().nonAnonymous()) {
            return accounts;
        }
        List<Occupant> occupants = rows.stream()
                .map(row -> Occupant.decode(row.key().substring(address.length() + 1), row))
                .toList();
        int bytes = 0;
        for (String account : AffiliationAnnouncements.absentWithNewAffiliation(before, after, occupants)) {
            if (bytes < MAX_ANNOUNCEMENT_BYTES && !announcedAccounts.contains(account)) {
                accounts.add(account);
                bytes += ANNOUNCEMENT_OVERHEAD_BYTES + 3 * account.length();
            }
        }
        return accounts;
    }

    /**
     * Removes the occupants that the edited room no longer admits, and updates the role of those whose affiliation has
     * changed. The writes are added to {@code change} and the notifications to {@code events}. Stops when the change
     * reaches its size limit.
     *
     * @param usedBytes the size of the change before this call
     * @return the session IDs of the occupants that were removed or updated
     */
    private List<String> updateOccupants(
            Change.Builder change, List<RoomEvent> events, List<Row> rows, Room before, Room after, int usedBytes) {
        List<String> sessions = new ArrayList<>();
        int bytes = usedBytes;
        for (Row row : rows) {
            Occupant occupant = Occupant.decode(row.key().substring(address.length() + 1), row);
            Affiliation affiliation = after.affiliation(occupant.jid());
            boolean removed = !after.admits(occupant.jid()) || lacksPassword(before, after, affiliation);
            if (updatedSessions.contains(occupant.session())
                    || (!removed && affiliation == before.affiliation(occupant.jid()))) {
                continue;
            }
            bytes += OCCUPANT_OVERHEAD_BYTES + 6 * row.key().length() + row.value().length;
            if (bytes > MAX_CHANGE_BYTES) {
                break;
            }
            sessions.add(occupant.session());
            if (removed) {
                change.delete(row.table(), row.key(), row.version());
                List<Integer> codes = List.of(affiliation == Affiliation.OUTCAST ? 301 : 321);
                events.add(new RoomEvent.Left(
                        occupant.with(EMPTY), !occupant.primary(), affiliation, codes, Reason.NONE, "", EMPTY, ""));
            } else {
                Role role = affiliation.defaultRole(after.config().moderated());
                change.put(row.table(), row.key(), occupant.with(role).encode(), row.version());
                if (occupant.primary()) {
                    events.add(new RoomEvent.PresenceChanged(occupant.nick(), List.of(), Reason.NONE));
                }
            }
        }
        return sessions;
    }

    /**
     * Returns whether an occupant must be removed because it has never given the room's password. This happens when an
     * edit replaces the room with a different, password-protected room at the same address. Owners are exempt.
     */
    private static boolean lacksPassword(Room before, Room after, Affiliation affiliation) {
        return !before.salt().equals(after.salt())
                && !after.config().password().isEmpty()
                && affiliation != Affiliation.OWNER;
    }

    /** Adds the events that notify the occupants of a configuration change (XEP-0045 10.2.1). */
    private static void announceConfiguration(List<RoomEvent> events, Room before, Room after) {
        if (before.config().nonAnonymous() != after.config().nonAnonymous()) {
            events.add(new RoomEvent.Reconfigured(List.of(104, after.config().nonAnonymous() ? 172 : 173)));
        } else if (!before.config().equals(after.config()) || !before.privacy().equals(after.privacy())) {
            events.add(new RoomEvent.Reconfigured(List.of(104)));
        }
    }
}
