package org.trestle.feature.muc.maintenance;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.muc.store.RoomUpdate;
import org.trestle.protocol.jid.BareJid;

/**
 * Removes the affiliations and reserved nicknames of deleted accounts and call bridges from all rooms. Bans remain, so
 * that a user cannot escape a ban by deleting the account and registering it again.
 *
 * <p>A new account with the same name may be created while the cleanup runs, and must keep what it is granted. The
 * caller's predicate, which tests whether a bare JID has been deleted, is therefore evaluated again after each row is
 * read, and each write succeeds only if that row is unchanged.
 */
public record AffiliationCleaner(Tables tables, Executor executor) {
    /** Removes the affiliation and the reserved nickname of one account from one room. */
    CompletionStage<Void> remove(String address, String jid) {
        // A room from an earlier release has no recorded creator, and would count as anonymous without its owner.
        CompletionStage<Void> charged = RoomMemoryQuotaCalculator.creator(tables, address, null) == null
                ? chargeToItself(address)
                : CompletableFuture.completedFuture(null);
        return charged.thenComposeAsync(
                        done -> RoomUpdate.apply(tables, executor, address, room -> without(room, jid::equals)),
                        executor)
                .thenCompose(done -> {
                    Row nickname = tables.get(ReservedNicknames.TABLE, address + "/" + jid);
                    return nickname == null ? CompletableFuture.completedFuture(null) : releaseNickname(nickname);
                });
    }

    /**
     * Removes the affiliations and reserved nicknames of the JIDs that {@code deleted} matches. A persistent room stays
     * persistent even without an owner, because it has other users' messages.
     */
    public CompletionStage<Void> removeDeleted(Predicate<String> deleted) {
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        for (Row row : tables.rows(RoomStore.ROOMS)) {
            Room stored = Room.decode(row);
            String creator = RoomMemoryQuotaCalculator.creator(tables, row.key(), stored);
            if (stored.config().persistent()
                    && creator != null
                    && !creator.equals(row.key())
                    && deleted.test(creator)) {
                steps = steps.thenComposeAsync(done -> chargeToItself(row.key()), executor);
            }
            if (!holders(stored, deleted).isEmpty()) {
                steps = steps.thenComposeAsync(
                        done -> RoomUpdate.apply(tables, executor, row.key(), room -> without(room, deleted)),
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
     * Records the room's own JID as its creator, because the creator's account has been deleted. The room's memory then
     * counts against no account's quota, not even that of a new account with the same name. The entry also prevents
     * {@link RoomCleanup} from treating the room as created by an anonymous user.
     */
    private CompletionStage<Void> chargeToItself(String address) {
        Change.Builder change = Change.of().require(new Precondition.Exists(RoomStore.ROOMS, address));
        BareJid room = BareJid.of(address);
        RoomMemoryQuotaCalculator.setCreator(change, room, room);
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

    private static Room without(Room before, Predicate<String> deleted) {
        Room room = before.with(holders(before, deleted), Affiliation.NONE);
        if (room.equals(before) || room.affiliations().containsValue(Affiliation.OWNER)) {
            return room;
        }
        // The room has lost its last owner, so promote an administrator. This discloses little, because administrators
        // already see real JIDs and manage the members. A member is never promoted, because members may have registered
        // themselves.
        for (Map.Entry<String, Affiliation> each : room.affiliations().entrySet()) {
            if (each.getValue() == Affiliation.ADMIN) {
                return room.with(each.getKey(), Affiliation.OWNER);
            }
        }
        return room;
    }
}
