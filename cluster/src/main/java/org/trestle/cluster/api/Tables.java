package org.trestle.cluster.api;

import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Priority;

/**
 * The replicated tables: domains, call bridges, users and settings. Writes go through the leader and complete after a
 * quorum has them on disk and this node has applied them. Reads are local and lock-free, and see every write that has
 * completed on this node. During a decision, all reads other than {@link #names} and {@link #image} are added to its
 * {@link ReadSet}. Thread-safe.
 */
public interface Tables {
    /**
     * The argument of {@link #awaitAppliedEverywhere(Predicate)} for a change that must take effect on every node before
     * the caller continues, such as a revocation.
     */
    Predicate<NodeId> ALL_SLOW_MEMBERS = member -> true;

    /**
     * The result of a change, which is either applied or, if the row {@code conflict} was not as expected, rejected as
     * a whole.
     */
    record Outcome(boolean applied, @Nullable String conflict, long index) {}

    /** Commits a change. Fails with {@link ClusterUnavailableException} when no quorum answers in time. */
    CompletionStage<Outcome> commit(Change change);

    /**
     * Commits a change that takes effect only if {@code node} is still in its current epoch when the change is applied.
     * A change that was delayed by a partition therefore cannot overwrite the changes of the node that took over.
     */
    CompletionStage<Outcome> commitInEpoch(NodeId node, Change change);

    /** Like {@link #commitInEpoch}, but also fails if the session has left the node. Requires feature level 10. */
    CompletionStage<Outcome> commitForSession(NodeId node, String account, String session, Change change);

    /**
     * Makes the commits of the calling thread depend on the current epoch of {@code node}, until that thread closes the result. Once
     * the epoch has ended, they fail with {@link ClusterUnavailableException}, even if the node is serving again.
     */
    ListenerRegistration bindToEpoch(NodeId node);

    /**
     * Runs {@code committing} and combines the changes that this task commits into as few log entries as possible. An
     * additional log entry costs much more than an additional change within an entry.
     */
    void batch(Runnable committing);

    /** Asks that the changes submitted so far do not wait for further ones to fill their log entry. Their order is unchanged. */
    default void expedite() {}

    @Nullable
    Row get(String table, String key);

    /** Returns a consistent copy of all rows of a table, ordered by key. */
    List<Row> rows(String table);

    /**
     * Returns a consistent copy of the rows whose key starts with {@code prefix}, ordered by key, without scanning
     * other rows.
     */
    List<Row> rows(String table, String prefix);

    /**
     * Iterates over a snapshot of a table in key order, without its first {@code offset} rows. It copies nothing, and skips
     * those rows in logarithmic time.
     */
    Iterator<Row> rowsFrom(String table, int offset);

    /** Returns the number of rows of a table, in constant time. */
    int size(String table);

    /** Returns whether a table has fewer than {@code limit} rows. A decision depends only on this answer, not on the size. */
    default boolean hasFewerRows(String table, int limit) {
        boolean fewer = ReadSet.untracked(() -> size(table)) < limit;
        ReadSet.require(
                fewer
                        ? Precondition.Count.atMost(table, "", limit - 1L)
                        : Precondition.Count.atLeast(table, "", limit));
        return fewer;
    }

    /** Returns the names of the non-empty tables. */
    Set<String> names();

    /**
     * Returns the size and limit of one share of the replicated state. A share is the memory quota for one kind of
     * content, such as {@link StateBudgets#STATE_ROOMS}. The limit is 0 while it is not known.
     */
    default ReplicatedStateMemoryUsage.Part use(LimitedResource share) {
        return new ReplicatedStateMemoryUsage.Part(share.id(), 0, 0);
    }

    /**
     * Returns whether a client with this priority may add data to a share (memory quota) of the replicated state. A
     * negative answer counts as a refusal and raises the alarm for that share.
     */
    default boolean admits(LimitedResource share, Priority priority) {
        return true;
    }

    /** Returns a snapshot of all tables at one log index. */
    TablesSnapshot image();

    /** Returns the tables that this release declares. */
    TableCatalog catalog();

    /**
     * Stages one piece of a change that is too large for one log entry. It has no effect until {@link #commitStaged},
     * which all members must support.
     *
     * @param name identifies the change; the same for all its pieces
     * @param number consecutive, starting at 0
     */
    CompletionStage<Void> stage(String name, int number, Change piece);

    /**
     * Commits, in one log entry, all pieces of a change that were uploaded with {@link #stage}. The commit is rejected
     * if pieces are missing. That happens if another staged change was committed in the meantime, because every such
     * commit, successful or not, deletes all staged pieces.
     */
    CompletionStage<Outcome> commitStaged(String name, int pieces);

    /**
     * Calls {@code listener} with (before, after) for every changed row of the table, in log order, on the apply
     * thread. The listener must not block. A snapshot from the leader is reported as its differences from the previous
     * state.
     */
    ListenerRegistration watch(String table, BiConsumer<@Nullable Row, @Nullable Row> listener);

    /**
     * Runs {@code task} on the apply thread after each batch of log entries, once the table listeners have seen all its
     * changes. A listener can thus collect the changes of a batch and process them together.
     */
    ListenerRegistration onBatchApplied(Runnable task);

    /** Completes when this node has applied everything that was committed anywhere before the call. */
    CompletionStage<Void> barrier();

    /**
     * Completes when every reachable member has applied what the caller can have read here, which in a listener includes the entry
     * that it reports. The wait is bounded, so that a member that has just died does not block the caller. Members that keep applying entries late are not awaited.
     */
    CompletionStage<Void> awaitAppliedEverywhere();

    /**
     * Like {@link #awaitAppliedEverywhere()}, but also waits for the slow or silent members that match {@code evenIfSlow}, which is
     * called on any thread.
     */
    default CompletionStage<Void> awaitAppliedEverywhere(Predicate<NodeId> evenIfSlow) {
        return awaitAppliedEverywhere();
    }

    /**
     * Like {@link #awaitAppliedEverywhere(Predicate)} for the entries up to {@code index}, but without a time limit for the members
     * that match {@code isRequired} and still answer.
     */
    default CompletionStage<Void> awaitAppliedBy(long index, Predicate<NodeId> isRequired) {
        return awaitAppliedEverywhere(isRequired);
    }

    /**
     * Returns the result of a commit, but keeps waiting if the commit times out after it was sent. A failure then means
     * that nothing was written, unless this node's log was closed. The wait lasts as long as the node has no quorum.
     */
    CompletionStage<Outcome> awaitOutcome(CompletionStage<Outcome> commit);
}
