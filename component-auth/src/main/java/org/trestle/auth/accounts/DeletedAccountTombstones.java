package org.trestle.auth.accounts;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;

/**
 * Prevents a new account or call bridge from inheriting the grants of a deleted one with the same name. Grants are the
 * rights that are stored outside the account's own rows, such as room affiliations and subscriptions in other users'
 * rosters.
 *
 * <p>A deletion writes a tombstone in the same log entry. Any node can then remove the grants and the tombstone.
 * Creating a name first finishes this cleanup, and then commits only if there is no tombstone, so no race or node
 * failure can let old grants survive. The key of a tombstone is a bare JID, or the name of a call bridge. Thread-safe.
 */
public final class DeletedAccountTombstones {
    public static final String TABLE = ".deleted-names";

    /** The table of completed data migrations. */
    public static final String MIGRATIONS = ".migrations";

    /**
     * The key of a marker row in {@link #MIGRATIONS}. The marker guarantees that a tombstone exists for every deleted
     * account or call bridge that still has rights, such as room affiliations.
     *
     * <p>Earlier releases wrote no tombstones, so without the marker any name may have leftover rights. The cleanup
     * then runs for every account or call bridge that is created.
     */
    public static final String TRACKED = "deleted-names";

    private static final String DOMAINS = "domains";
    private static final String CALL_BRIDGES = "callbridges";
    private static final String GATEWAYS = "components";
    private static final int MAX_BATCH_NAMES = 200;

    /**
     * Removes one kind of grant (a right such as a room affiliation) that deleted accounts have left behind. It runs on
     * the executor of {@link DeletedAccountTombstones}, and several nodes may run it at the same time.
     */
    @FunctionalInterface
    public interface Cleaner {
        /**
         * Removes the rights, such as room affiliations, that were granted to deleted accounts and call bridges.
         *
         * @param names the deleted accounts and call bridges
         * @param deleted tests whether a bare JID belongs to one of them and has not been created again
         */
        CompletionStage<Void> clean(Collection<String> names, Predicate<String> deleted);
    }

    private final Tables tables;
    private final Executor executor;
    private final List<Cleaner> cleaners;

    /**
     * Creates an instance without any {@link Cleaner}, for tables in which a deleted account leaves no rights behind.
     */
    public DeletedAccountTombstones(Tables tables) {
        this(tables, Runnable::run, List.of());
    }

    public DeletedAccountTombstones(Tables tables, Executor executor, List<Cleaner> cleaners) {
        this.tables = tables;
        this.executor = executor;
        this.cleaners = List.copyOf(cleaners);
    }

    /** Returns the write that marks a name as deleted. */
    public static Change.Op tombstone(String name) {
        return new Change.Op(TABLE, name, new byte[0], false, Change.ANY);
    }

    /**
     * Commits {@code deletion}, which deletes accounts or call bridges, and writes a tombstone for each of their
     * {@code names} in the same change.
     */
    public static CompletionStage<Tables.Outcome> commitDeletion(
            Tables tables, Change deletion, Collection<String> names) {
        List<Change.Op> ops = new ArrayList<>(deletion.ops());
        names.forEach(name -> ops.add(tombstone(name)));
        return tables.commit(new Change(ops).withPreconditions(deletion.preconditions()))
                .exceptionallyCompose(failure -> {
                    if (!(FailureCauses.cause(failure) instanceof StateFullException)) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    // The replicated state has no room for the tombstones, but the deletion must still succeed.
                    // Commit it without them, and delete the TRACKED marker to record that tombstones are missing.
                    // All rooms will then be searched for rights that deleted accounts have left behind.
                    List<Change.Op> untracked = new ArrayList<>(deletion.ops());
                    untracked.add(new Change.Op(MIGRATIONS, TRACKED, new byte[0], true, Change.ANY));
                    return tables.commit(new Change(untracked).withPreconditions(deletion.preconditions()));
                });
    }

    /**
     * Adds a condition to {@code creation}, the change that creates an account or call bridge: the change fails if
     * {@code name} still has a tombstone. Call {@link #prepare} first.
     */
    public static Change.Builder requireClean(Change.Builder creation, String name) {
        return creation.delete(TABLE, name, Change.ABSENT);
    }

    /**
     * Commits the change that creates a call bridge or gateway. It first removes the rights of each deleted one that had one
     * of its addresses, whether under the same name or not.
     */
    public CompletionStage<Tables.Outcome> commitComponent(Change.Builder creation, String name) {
        List<String> domains = tables.rows(DOMAINS).stream().map(Row::key).toList();
        List<String> names = Stream.concat(
                        ComponentAddresses.all(name, domains).stream(),
                        Stream.ofNullable(ComponentAddresses.nameOf(name, any -> false, domains::contains)))
                .filter(other -> !other.equals(name))
                .toList();
        requireClean(creation, name);
        names.forEach(other -> requireClean(creation, other));
        Change change = creation.build();
        Stream<String> deleted = names.stream().filter(other -> tables.get(TABLE, other) != null);
        return prepare(Stream.concat(Stream.of(name), deleted).toList()).thenCompose(clean -> tables.commit(change));
    }

    /**
     * Cleans up before accounts or call bridges with these names are created. Deleted accounts or call bridges with the
     * same names may have left rights behind, such as room affiliations. The stage completes when those rights have
     * been removed.
     */
    public CompletionStage<Void> prepare(Collection<String> names) {
        boolean tracked = isTracked();
        List<String> dirty = names.stream()
                .filter(name -> tables.get(TABLE, name) != null || !(tracked || cleaners.isEmpty() || exists(name)))
                .toList();
        return dirty.isEmpty() ? CompletableFuture.completedFuture(null) : clean(dirty, !tracked);
    }

    /**
     * Returns whether the marker row {@link #TRACKED} exists, which guarantees that every deleted name with leftover
     * rights has a tombstone.
     */
    public boolean isTracked() {
        return tables.get(MIGRATIONS, TRACKED) != null;
    }

    /**
     * Removes the leftover rights, such as room affiliations, of all deleted accounts and call bridges, until no
     * tombstone is left.
     */
    public CompletionStage<Void> cleanAll() {
        List<String> batch = new ArrayList<>();
        Iterator<Row> rows = tables.image().rows(TABLE);
        while (rows.hasNext() && batch.size() < MAX_BATCH_NAMES) {
            batch.add(rows.next().key());
        }
        return batch.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : clean(batch, false).thenComposeAsync(done -> cleanAll(), executor);
    }

    private CompletionStage<Void> clean(List<String> names, boolean untracked) {
        List<Row> tombstones = new ArrayList<>();
        for (String name : names) {
            Row tombstone = tables.get(TABLE, name);
            if (tombstone != null) {
                tombstones.add(tombstone);
            }
        }
        Set<String> batch = Set.copyOf(names);
        Predicate<String> deleted = jid -> {
            String name = jid.contains("@") && batch.contains(jid) ? jid : callBridgeOf(jid, batch::contains);
            // A rollback that turns a call bridge into a gateway, or back, leaves a tombstone for a name that still
            // exists.
            return name != null
                    && (name.contains("@") || !exists(name))
                    && (tables.get(TABLE, name) != null || (untracked && !exists(name)));
        };
        // Each node ends the sessions of a deleted account when it applies the deletion. Wait until all nodes have done
        // so and the last writes of those sessions are applied, so that the cleanup finds every right that the account
        // has acquired.
        CompletionStage<Void> steps =
                tables.awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS).thenCompose(applied -> tables.barrier());
        for (Cleaner cleaner : cleaners) {
            steps = steps.thenComposeAsync(done -> cleaner.clean(names, deleted), executor);
        }
        return steps.thenComposeAsync(
                        done -> new AccountData(tables)
                                .sweep(tombstones.stream().map(Row::key).toList()),
                        executor)
                .thenCompose(swept -> remove(tombstones));
    }

    /** Deletes the given tombstones, except those that were changed or deleted since they were read. */
    private CompletionStage<Void> remove(List<Row> tombstones) {
        List<Row> unchanged = tombstones.stream()
                .filter(row -> {
                    Row now = tables.get(TABLE, row.key());
                    return now != null && now.version() == row.version();
                })
                .toList();
        if (unchanged.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Change.Builder change = Change.of();
        unchanged.forEach(row -> change.delete(TABLE, row.key(), row.version()));
        return tables.commit(change.build()).thenCompose(outcome -> remove(unchanged));
    }

    private boolean exists(String name) {
        return name.contains("@")
                ? tables.get(ReplicatedAccountStore.TABLE, name) != null
                : tables.get(CALL_BRIDGES, name) != null || tables.get(GATEWAYS, name) != null;
    }

    /**
     * Returns the call bridge among {@code candidates} that owns a JID, or null. A call bridge {@code cb1} owns every
     * JID at {@code cb1.<domain>}, unless the server itself serves that domain, or it is the name of another component.
     */
    private @Nullable String callBridgeOf(String jid, Predicate<String> candidates) {
        String domain = jid.substring(jid.indexOf('@') + 1);
        String name = ComponentAddresses.presumedNameOf(domain, each -> exists(each) || candidates.test(each));
        return ComponentAddresses.isFullAddress(domain)
                        && candidates.test(name)
                        && tables.get(DOMAINS, domain) == null
                        && tables.get(ReplicatedAccountStore.TABLE, jid) == null
                ? name
                : null;
    }

    /**
     * Returns whether a bare JID is in a domain of this server but has no owner: it is not the address of an existing
     * account, an existing call bridge or an anonymous user.
     */
    public boolean isOrphaned(String jid) {
        int at = jid.indexOf('@');
        String domain = jid.substring(at + 1);
        if (tables.get(DOMAINS, domain) != null) {
            return at > 0 && !exists(jid) && !AnonymousUsernames.matchesFormat(jid.substring(0, at));
        }
        String name = ComponentAddresses.nameOf(domain, this::exists, each -> tables.get(DOMAINS, each) != null);
        return name != null && !exists(name) && tables.get(ReplicatedAccountStore.TABLE, jid) == null;
    }
}
