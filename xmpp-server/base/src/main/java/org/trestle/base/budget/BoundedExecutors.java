package org.trestle.base.budget;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Creates named executors with a bounded number of threads and waiting tasks. The build forbids the JDK's default
 * executors, which on two processors start a thread for each task.
 */
public final class BoundedExecutors {
    private static final int IDLE_SECONDS = 30;

    private BoundedExecutors() {}

    /**
     * Returns an executor that rejects a task while {@code maxQueued} tasks wait. Its daemon threads start on demand and
     * end when idle, so it need not be shut down.
     */
    public static ExecutorService create(String name, int threads, int maxQueued) {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                threads,
                threads,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(maxQueued),
                Thread.ofPlatform().name(name).daemon().factory());
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    /** Like {@link CompletableFuture#supplyAsync}, but a full queue fails the result instead of throwing. */
    public static <T> CompletableFuture<T> supply(Executor executor, Supplier<T> task) {
        try {
            return CompletableFuture.supplyAsync(task, executor);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(full);
        }
    }
}
