package org.trestle.xmpp.feature.muc.maintenance;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.store.ReservedNicknames;
import org.trestle.xmpp.feature.muc.store.RoomCostModel;
import org.trestle.xmpp.feature.muc.store.RoomStore;
import org.trestle.xmpp.feature.muc.store.RoomUpdate;
import org.trestle.xmpp.jid.BareJid;

/**
 * Removes the affiliations and reserved nicknames of deleted accounts and call bridges from all rooms. Bans remain, so
 * that a user cannot escape a ban by deleting the account and registering it again.
 *
 * <p>Callers pass a predicate that tests whether a bare JID has been deleted. It is evaluated again after each row has
 * been read, and each write is conditional on that row, so a slow cleanup cannot remove what has been granted to a new
 * account with the same name.
 */
public record AffiliationCleaner(Tables tables, Executor executor) {
    /**
     * Removes the affiliations and reserved nicknames of the JIDs that {@code deleted} matches. A room that is left
     * without any owner, administrator or member becomes temporary.
     */
    public CompletionStage<Void> removeDeleted(Predicate<String> deleted) {
        return clean(deleted, true);
    }

    /**
     * Like {@link #removeDeleted}, for accounts that were deleted at an unknown time in the past. It makes no room
     * temporary, because the rooms may have been in use since then.
     */
    public CompletionStage<Void> removeOrphaned(Predicate<String> orphaned) {
        return clean(orphaned, false);
    }

    private CompletionStage<Void> clean(Predicate<String> deleted, boolean releaseRooms) {
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        for (Row row : tables.rows(RoomStore.ROOMS)) {
            Room stored = Room.decode(row);
            String creator = RoomCostModel.creator(tables, row.key(), stored);
            if (stored.config().persistent()
                    && creator != null
                    && !creator.equals(row.key())
                    && deleted.test(creator)) {
                steps = steps.thenComposeAsync(done -> chargeToItself(row.key()), executor);
            }
            if (!holders(stored, deleted).isEmpty()) {
                steps = steps.thenComposeAsync(
                        done -> RoomUpdate.apply(
                                tables, executor, row.key(), room -> without(room, deleted, releaseRooms)),
                        executor);
            }
        }
        for (Row row : tables.rows(ReservedNicknames.TABLE)) {
            if (deleted.test(row.key().substring(row.key().indexOf('/') + 1))) {
                steps = steps.thenComposeAsync(done -> releaseNickname(row), executor);
            }
        }
        return steps;
    }

    /**
     * Records the room itself as its creator, so that its memory counts against no account. A new account with the
     * deleted name is then not charged for the room, and {@link RoomCleanup} does not mistake it for one that an
     * anonymous user has left behind.
     */
    private CompletionStage<Void> chargeToItself(String address) {
        Change.Builder change = Change.of();
        BareJid room = BareJid.of(address);
        RoomCostModel.setCreator(change, room, room);
        return tables.commit(change.build()).thenAccept(outcome -> {});
    }

    private CompletionStage<Void> releaseNickname(Row row) {
        return tables.commit(Change.of()
                        .delete(row.table(), row.key(), row.version())
                        .build())
                .thenCompose(outcome -> outcome.applied() || tables.get(row.table(), row.key()) == null
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(new ClusterUnavailableException(
                                "a reserved nickname changed during its removal; try again")));
    }

    private static List<String> holders(Room room, Predicate<String> deleted) {
        return room.affiliations().entrySet().stream()
                .filter(each -> each.getValue() != Affiliation.OUTCAST && deleted.test(each.getKey()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private static Room without(Room before, Predicate<String> deleted, boolean releaseRooms) {
        Room room = before.with(holders(before, deleted), Affiliation.NONE);
        if (room.equals(before) || room.affiliations().containsValue(Affiliation.OWNER)) {
            return room;
        }
        // Administrators already see real JIDs and manage the members, so promoting one discloses little. Members, who
        // may have registered themselves, are never promoted.
        for (Map.Entry<String, Affiliation> each : room.affiliations().entrySet()) {
            if (each.getValue() == Affiliation.ADMIN) {
                return room.with(each.getKey(), Affiliation.OWNER);
            }
        }
        boolean abandoned = room.config().persistent() && !room.affiliations().containsValue(Affiliation.MEMBER);
        return releaseRooms && abandoned ? RoomUpdate.temporary(room) : room;
    }
}
