package org.trestle.cluster.api;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.cluster.budget.Resource;

/**
 * Replicated tables: domains, call bridges, users, settings. Writes go through the leader and are answered after a quorum
 * has them on disk and this node has applied them; reads are local, lock-free, and see every write that this node has
 * answered. Any thread.
 */
public interface Tables {

    /** The result of a change: applied as a whole, or refused as a whole because {@code conflict} was not as expected. */
    record Outcome(boolean applied, @Nullable String conflict, long index) {}

    /** Commits a change. Fails with {@link ClusterUnavailableException} when no quorum answers in time. */
    CompletionStage<Outcome> commit(Change change);

    /**
     * Commits a change that takes effect only if the current epoch of {@code node} still lasts at its log index. A change that was
     * delayed by a partition therefore cannot follow the changes of the node that took over. Below feature level 5 this is the same as
     * {@link #commit}.
     */
    default CompletionStage<Outcome> commitInEpoch(NodeId node, Change change) {
        return commit(change);
    }

    /** Runs {@code committing}, whose changes travel together: one entry of the log costs much more than a change. */
    void together(Runnable committing);

    @Nullable
    Row get(String table, String key);

    /** All rows of a table, ordered by key: a consistent copy. */
    List<Row> rows(String table);

    /** The rows whose key begins with {@code prefix}, ordered by key: a consistent copy, at the cost of these rows only. */
    List<Row> rows(String table, String prefix);

    /** The names of the tables that have a row. */
    Set<String> names();

    /**
     * Returns the size and limit of one share of the replicated state, such as {@link Resource#STATE_ROOMS}. The limit is 0
     * while it is not known.
     */
    default StateUse.Part use(Resource share) {
        return new StateUse.Part(share.id(), 0, 0);
    }

    /**
     * Returns whether a consumer with this priority may add to a share of the replicated state. A negative answer counts as
     * a refusal and raises the alarm of the share.
     */
    default boolean admits(Resource share, Priority priority) {
        return true;
    }

    /** All tables at one place in the log. */
    TablesImage image();

    /**
     * Puts a piece of a change aside that is too big for one entry of the log. It has no effect until {@link #commitStaged},
     * which all members of the cluster have to know.
     *
     * @param name the same for all pieces of one change, and for no other one
     * @param number from 0, in order
     */
    CompletionStage<Void> stage(String name, int number, Change piece);

    /**
     * Commits all pieces of a change in one entry; refused when they are not all there, because somebody else's change was
     * committed so meanwhile. What was put aside is gone afterwards, applied or not.
     */
    CompletionStage<Outcome> commitStaged(String name, int pieces);

    /**
     * Calls {@code listener} with (before, after) for every change of a row of the table, in log order, on the thread that
     * applies the log: it must not block. A snapshot that arrives from the leader is told as the differences it makes.
     */
    Subscription watch(String table, BiConsumer<@Nullable Row, @Nullable Row> listener);

    /**
     * Runs {@code task} on the thread that applies the log each time that the changes which it has brought together have all been
     * told: what they lead to can be done for all of them at once.
     */
    Subscription onSettled(Runnable task);

    /** Completes when this node has applied everything that was committed anywhere before the call. */
    CompletionStage<Void> barrier();

    /**
     * Completes when every member that can be reached has applied what this node has applied; after a bounded wait in any
     * case, for a member that died a moment ago must not hold anybody up.
     */
    CompletionStage<Void> everywhere();
}
