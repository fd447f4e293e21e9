package org.trestle.cluster.task;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Tables;

/**
 * Commits a decision only if everything that it has read still holds ({@link ReadSet}), and otherwise repeats it.
 *
 * <p>A node has applied the conflicting change when it learns of the conflict,
 * so the next attempt starts at once, on the thread that reported it. A failed commit is never retried, because it may
 * still take effect.
 */
public final class OptimisticUpdate {
    /** Each conflict means that another writer has succeeded, so this many concurrent writers of one row all succeed. */
    public static final int MAX_ATTEMPTS = 50;

    /**
     * What one attempt has decided.
     *
     * @param change the change, with the versions of the rows that it replaces; null if there is nothing to write
     * @param result the result of the update, if the change is applied
     */
    public record Plan<T>(@Nullable Change change, T result) {}

    /** Reads the current rows and decides. It is called once for each attempt, and throws to refuse the update. */
    public interface Planner<T> {
        Plan<T> plan() throws Exception;
    }

    private OptimisticUpdate() {}

    /**
     * Plans and commits a change until it is applied.
     *
     * @param commit submits the change of every attempt. For a client's stanza, pass the session's commit, so that no retry
     *     takes effect after the session has failed over.
     * @param exhausted creates the failure after {@link #MAX_ATTEMPTS} conflicts
     */
    public static <T> CompletionStage<T> commit(
            Function<Change, CompletionStage<Tables.Outcome>> commit,
            Planner<T> planner,
            Supplier<? extends Exception> exhausted) {
        return retry(number -> attempt(commit, planner, new ReadSet(number)), Attempt::conflict, exhausted)
                .thenApply(Attempt::result);
    }

    private record Attempt<T>(boolean conflict, T result) {}

    private static <T> CompletionStage<Attempt<T>> attempt(
            Function<Change, CompletionStage<Tables.Outcome>> commit, Planner<T> planner, ReadSet reads) {
        Plan<T> plan;
        try {
            plan = reads.track(planner::plan);
        } catch (Exception refused) {
            return CompletableFuture.failedFuture(refused);
        }
        Change change = plan.change();
        return change == null
                ? CompletableFuture.completedFuture(new Attempt<>(false, plan.result()))
                : commit.apply(reads.guard(change))
                        .thenApply(outcome -> new Attempt<>(!outcome.applied(), plan.result()));
    }

    /**
     * Repeats an attempt until its result is not a conflict. This form is for attempts that read asynchronously or submit
     * their change themselves. Each of them needs its own {@link ReadSet}.
     *
     * @param attempt receives the number of the attempt, starting at 1
     * @param exhausted creates the failure after {@link #MAX_ATTEMPTS} conflicts
     */
    public static <T> CompletionStage<T> retry(
            IntFunction<CompletionStage<T>> attempt, Predicate<T> isConflict, Supplier<? extends Exception> exhausted) {
        return retry(attempt, isConflict, exhausted, 1);
    }

    private static <T> CompletionStage<T> retry(
            IntFunction<CompletionStage<T>> attempt,
            Predicate<T> isConflict,
            Supplier<? extends Exception> exhausted,
            int number) {
        return attempt.apply(number).thenCompose(result -> {
            if (!isConflict.test(result)) {
                return CompletableFuture.completedFuture(result);
            }
            return number < MAX_ATTEMPTS
                    ? retry(attempt, isConflict, exhausted, number + 1)
                    : CompletableFuture.failedFuture(exhausted.get());
        });
    }
}
