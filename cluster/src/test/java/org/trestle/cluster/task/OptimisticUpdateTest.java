package org.trestle.cluster.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Tables.Outcome;
import org.trestle.cluster.task.OptimisticUpdate.Plan;

final class OptimisticUpdateTest {
    private final Exception exhausted = new Exception("busy");
    private final List<String> committed = new ArrayList<>();
    private int plans;

    private static CompletionStage<Outcome> outcome(boolean applied) {
        return CompletableFuture.completedFuture(new Outcome(applied, null, 1));
    }

    private Plan<Integer> plan() {
        plans++;
        return new Plan<>(Change.of().delete("table", "key" + plans).build(), plans);
    }

    private int update(IntFunction<CompletionStage<Outcome>> outcomes, OptimisticUpdate.Planner<Integer> planner) {
        return OptimisticUpdate.commit(
                        change -> {
                            committed.add(change.ops().get(0).key());
                            return outcomes.apply(committed.size());
                        },
                        planner,
                        () -> exhausted)
                .toCompletableFuture()
                .join();
    }

    private Throwable failure(
            IntFunction<CompletionStage<Outcome>> outcomes, OptimisticUpdate.Planner<Integer> planner) {
        return assertThrows(CompletionException.class, () -> update(outcomes, planner))
                .getCause();
    }

    @Test
    void everyAttemptIsPlannedAgainAndUsesTheCallersCommit() {
        assertEquals(3, update(number -> outcome(number == 3), this::plan));
        assertEquals(List.of("key1", "key2", "key3"), committed);
    }

    @Test
    void endlessConflictsFail() {
        assertSame(exhausted, failure(number -> outcome(false), this::plan));
        assertEquals(OptimisticUpdate.MAX_ATTEMPTS, committed.size());
    }

    @Test
    void aCommitThatFailsInALaterEpochIsNotRetried() {
        Exception fenced = new ClusterUnavailableException("the epoch has ended");
        assertSame(
                fenced,
                failure(number -> number == 1 ? outcome(false) : CompletableFuture.failedFuture(fenced), this::plan));
        assertEquals(2, committed.size());
    }

    @Test
    void aPlanWithoutAChangeOrARefusalCommitsNothing() {
        assertEquals(7, update(number -> outcome(true), () -> new Plan<>(null, 7)));
        Exception refused = new Exception("too long");
        assertSame(refused, failure(number -> outcome(true), () -> {
            throw refused;
        }));
        assertEquals(List.of(), committed);
    }
}
