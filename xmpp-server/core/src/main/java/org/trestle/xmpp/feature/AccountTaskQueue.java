package org.trestle.xmpp.feature;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.protocol.jid.Jid;

/** Runs the asynchronous operations of each account one at a time, in the order of their arrival on this node. Thread-safe. */
public final class AccountTaskQueue {
    /** Starts the operations that had to wait. Each account has at most one task here for each queue. */
    private static final Executor STARTER = BoundedExecutors.create("account-tasks", 1, 1 << 20);

    private final Map<Object, CompletableFuture<?>> last = new ConcurrentHashMap<>();

    public <T> CompletionStage<T> submit(Jid account, Supplier<CompletionStage<T>> work) {
        return submit(account, STARTER, work);
    }

    /**
     * Like {@link #submit(Jid, Supplier)}, but the operations may have any key. An operation that must wait
     * for an earlier one is started on {@code executor}.
     */
    public <T> CompletionStage<T> submit(Object account, Executor executor, Supplier<CompletionStage<T>> work) {
        CompletableFuture<T> turn = new CompletableFuture<>();
        CompletableFuture<?> before = last.put(account, turn);
        Runnable begin = () -> started(work).whenComplete((result, failed) -> {
            last.remove(account, turn);
            if (failed == null) {
                turn.complete(result);
            } else {
                turn.completeExceptionally(failed);
            }
        });
        if (before == null) {
            begin.run();
        } else {
            before.whenComplete((done, failed) -> {
                try {
                    executor.execute(begin);
                } catch (RejectedExecutionException stopped) {
                    last.remove(account, turn);
                    turn.completeExceptionally(stopped);
                }
            });
        }
        return turn;
    }

    /**
     * Starts {@code work} and converts an exception that it throws into a failed stage, so that the account's later
     * operations still run.
     */
    private static <T> CompletionStage<T> started(Supplier<CompletionStage<T>> work) {
        try {
            return work.get();
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }
}
