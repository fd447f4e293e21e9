package org.trestle.feature.roster;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.protocol.stanza.Presence;

/**
 * Cancels the subscriptions, requests and pre-approvals of deleted accounts and call bridges in the rosters of other
 * users. The roster items themselves remain, because they belong to these users.
 */
public record SubscriptionCleaner(Tables tables, Executor executor) {

    /**
     * For up to this many deleted names, a roster row is searched for the names as raw bytes before it is decoded. For
     * more names, decoding every row is cheaper.
     */
    private static final int MAX_SEARCHED_NAMES = 8;

    /**
     * Cancels all subscriptions with the deleted accounts and call bridges.
     *
     * @param names the names of the deleted accounts and call bridges. A roster row that contains none of these strings
     *     may be skipped, so every JID that {@code deleted} matches must contain one of them.
     * @param deleted tests whether a bare JID belongs to a deleted account or call bridge; it is evaluated again each
     *     time a row is read
     */
    public CompletionStage<Void> removeDeleted(Collection<String> names, Predicate<String> deleted) {
        List<String> encoded = names.stream()
                .map(name -> octets(name.getBytes(StandardCharsets.UTF_8)))
                .toList();
        CompletionStage<Void> steps = CompletableFuture.completedFuture(null);
        for (Row row : tables.rows(RosterStore.TABLE)) {
            boolean candidate =
                    names.size() > MAX_SEARCHED_NAMES || encoded.stream().anyMatch(octets(row.value())::contains);
            if (candidate && cleaned(row, deleted) != null) {
                steps = steps.thenComposeAsync(done -> clean(row.key(), deleted), executor);
            }
        }
        return steps;
    }

    private static String octets(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** Cancels the subscriptions with one deleted contact per commit, until none is left. */
    private CompletionStage<Void> clean(String account, Predicate<String> deleted) {
        return OptimisticUpdate.commit(
                        change -> tables.commit(change).thenApplyAsync(outcome -> outcome, executor),
                        () -> plan(account, deleted),
                        () -> new ClusterUnavailableException(
                                "the roster of " + account + " changes too often to be updated; try again"))
                .thenComposeAsync(
                        changed -> changed ? clean(account, deleted) : CompletableFuture.completedFuture(null),
                        executor);
    }

    private Plan<Boolean> plan(String account, Predicate<String> deleted) {
        Row row = tables.get(RosterStore.TABLE, account);
        Roster cleaned = row == null ? null : cleaned(row, deleted);
        return row == null || cleaned == null
                ? new Plan<>(null, false)
                : new Plan<>(
                        Change.of()
                                .put(RosterStore.TABLE, account, RosterCodec.encode(cleaned), row.version())
                                .build(),
                        true);
    }

    /**
     * Finds the first deleted contact that still has a subscription, request or pre-approval, and returns the roster
     * with these cancelled. Returns null if there is no such contact.
     */
    private static @Nullable Roster cleaned(Row row, Predicate<String> deleted) {
        Roster roster;
        try {
            roster = RosterCodec.decode(row.value()).withoutNotices();
        } catch (UnreadableDataException unreadable) {
            return null; // An unreadable roster is treated as empty everywhere, so it has no subscriptions.
        }
        for (Contact contact : roster.contacts()) {
            if ((contact.state() != SubscriptionState.NONE || contact.approved())
                    && deleted.test(contact.jid().bare().toString())) {
                Roster next = roster.with(contact.approved(false));
                for (Presence.Type type : List.of(Presence.Type.UNSUBSCRIBE, Presence.Type.UNSUBSCRIBED)) {
                    next = SubscriptionTransitions.received(
                                    next, contact.jid(), type, SubscriptionStanzaPayload.NOTHING)
                            .roster();
                }
                return next;
            }
        }
        return null;
    }
}
