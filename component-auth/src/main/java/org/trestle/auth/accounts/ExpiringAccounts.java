package org.trestle.auth.accounts;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;

/**
 * Tracks expiring accounts in order of expiry, and deletes them with all their data. Every node has the same view, so
 * any node may delete them. If several do so concurrently, the first change applies. Thread-safe.
 */
public final class ExpiringAccounts implements AutoCloseable {
    /**
     * The maximum number of rows deleted in one change. It must exceed {@link AccountData#MAX_ROWS_PER_CHANGE}, because
     * the last change for a large account deletes up to that many data rows plus the account's own row.
     */
    static final int MAX_ROWS = AccountData.MAX_ROWS_PER_CHANGE + 500;

    private static final int MAX_BYTES = AccountData.MAX_CHANGE_BYTES + (64 << 10);

    private record Expiry(Instant at, String jid) implements Comparable<Expiry> {
        @Override
        public int compareTo(Expiry other) {
            int order = at.compareTo(other.at);
            return order != 0 ? order : jid.compareTo(other.jid);
        }
    }

    private final Tables tables;
    private final AccountData accountData;
    private final ConcurrentSkipListSet<Expiry> expiries = new ConcurrentSkipListSet<>();
    private final Map<String, Expiry> known = new ConcurrentHashMap<>();
    private final AtomicBoolean removing = new AtomicBoolean();
    private final ListenerRegistration subscription;

    public ExpiringAccounts(Tables tables) {
        this.tables = tables;
        this.accountData = new AccountData(tables);
        this.subscription =
                tables.watch(AccountStatus.TABLE, (before, after) -> refresh((before == null ? after : before)));
        tables.rows(AccountStatus.TABLE).forEach(this::refresh);
    }

    /** Reads the account's current status from the table, so the order of notifications does not matter. */
    private void refresh(@Nullable Row changed) {
        if (changed != null) {
            known.compute(changed.key(), (jid, former) -> {
                Instant expiry = AccountStatus.decode(tables.get(AccountStatus.TABLE, jid))
                        .expiry();
                if (former != null) {
                    expiries.remove(former);
                }
                Expiry now = expiry == null ? null : new Expiry(expiry, jid);
                if (now != null) {
                    expiries.add(now);
                }
                return now;
            });
        }
    }

    /** Returns the bare JIDs of all guests. */
    public static Stream<String> guests(Tables tables) {
        return tables.rows(AccountStatus.TABLE).stream()
                .filter(row -> AccountStatus.decode(row).isGuest())
                .map(Row::key);
    }

    /** Lets a guest account expire at once. Does nothing for a permanent account or an unknown JID. */
    public static CompletionStage<?> expireGuest(Tables tables, String jid) {
        return OptimisticUpdate.commit(
                tables::commit,
                () -> {
                    Row row = tables.get(AccountStatus.TABLE, jid);
                    if (row == null || AccountStatus.decode(row).expiry() == null) {
                        return new Plan<>(null, false);
                    }
                    byte[] expired = AccountStatus.guest(Instant.EPOCH).encode();
                    return new Plan<>(
                            Change.of()
                                    .put(AccountStatus.TABLE, jid, expired, row.version())
                                    .build(),
                            true);
                },
                () -> new AccountException(ErrorCategory.BUSY, "the account " + jid + " keeps changing; try again"));
    }

    /** Returns the number of expiring accounts. */
    public int size() {
        return known.size();
    }

    /** Returns the next expiry time, or null if there is none. */
    public @Nullable Instant next() {
        Expiry first = expiries.isEmpty() ? null : expiries.first();
        return first == null ? null : first.at;
    }

    /**
     * Deletes all expired accounts, a bounded number per change, and completes with their number. Does nothing while an
     * earlier call is in progress.
     */
    public CompletionStage<Integer> removeExpired(Instant now) {
        if (!removing.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(0);
        }
        return remove(now, 0).whenComplete((count, failed) -> removing.set(false));
    }

    private CompletionStage<Integer> remove(Instant now, int before) {
        Change.Builder change = Change.of();
        List<Row> rows = new ArrayList<>();
        List<String> accounts = new ArrayList<>();
        for (Expiry entry : expiries) {
            if (entry.at.isAfter(now)) {
                break;
            }
            List<Row> more = new ArrayList<>(rows);
            Row account = tables.get(ReplicatedAccountStore.TABLE, entry.jid);
            if (account != null) {
                more.add(account);
            }
            List<Row> owned = accountData.of(entry.jid);
            if (owned.stream()
                    .noneMatch(row -> row.table().equals(AccountStatus.TABLE)
                            && entry.at.equals(AccountStatus.decode(row).expiry()))) {
                continue; // The account has just been extended or replaced, and the index has yet to follow.
            }
            more.addAll(owned);
            if (AccountData.fitting(more, MAX_ROWS, MAX_BYTES) < more.size()) {
                if (accounts.isEmpty()) {
                    return accountData.deleteExcess(entry.jid).thenCompose(rest -> remove(now, before));
                }
                break;
            }
            rows = more;
            accounts.add(entry.jid);
        }
        if (accounts.isEmpty()) {
            return CompletableFuture.completedFuture(before);
        }
        int count = before + accounts.size();
        // Delete each status row only if its version is unchanged. If a guest's expiry was just extended, the change
        // then fails and the account survives.
        rows.forEach(row -> change.delete(
                row.table(), row.key(), row.table().equals(AccountStatus.TABLE) ? row.version() : Change.ANY));
        return DeletedAccountTombstones.commitDeletion(tables, change.build(), accounts)
                .thenCompose(
                        outcome -> outcome.applied() ? remove(now, count) : CompletableFuture.completedFuture(before));
    }

    /**
     * Deletes a bounded number of data rows whose account (guest or not) no longer exists, and completes with that
     * number. Such rows result from writes that raced with the deletion of the account. Scans all rows on the calling
     * thread, which must not be an event loop.
     */
    public CompletionStage<Integer> sweep() {
        return accountData.sweep();
    }

    @Override
    public void close() {
        subscription.close();
    }
}
