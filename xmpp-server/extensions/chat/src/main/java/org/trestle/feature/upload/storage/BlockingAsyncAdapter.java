package org.trestle.feature.upload.storage;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.FailureCauses;

/** Connects the blocking code of this package with event loops and with the cluster's asynchronous interfaces. */
public final class BlockingAsyncAdapter {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);
    private static final int MAX_QUEUED_TASKS = 10_000;

    private BlockingAsyncAdapter() {}

    /** Returns a bounded executor that has no threads while it is idle. */
    public static ExecutorService newExecutor(String name, int threads) {
        return BoundedExecutors.create(name, threads, MAX_QUEUED_TASKS);
    }

    /**
     * Interrupts the tasks of the executors and waits briefly until they have ended, so that no task writes to the data
     * directory after the node has released it.
     */
    public static void stop(ExecutorService... executors) {
        for (ExecutorService executor : executors) {
            executor.shutdownNow();
        }
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        try {
            for (ExecutorService executor : executors) {
                executor.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs a blocking task. The stage also fails if the executor refuses the task. */
    public static <T> CompletionStage<T> submit(Executor executor, Callable<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            executor.execute(() -> {
                try {
                    result.complete(task.call());
                } catch (Exception failure) {
                    result.completeExceptionally(failure);
                }
            });
        } catch (RejectedExecutionException busy) {
            result.completeExceptionally(new IOException("this node is busy or stopping", busy));
        }
        return result;
    }

    /** Waits for a commit or an RPC. */
    public static <T> T await(CompletionStage<T> stage) throws IOException {
        return awaitWhile(() -> true, stage);
    }

    /** Waits for an RPC, but only as long as the node that should answer it is up. */
    static <T> T awaitWhile(BooleanSupplier isUp, CompletionStage<T> stage) throws IOException {
        CountDownLatch done = new CountDownLatch(1);
        CompletableFuture<T> result = stage.toCompletableFuture();
        result.whenComplete((value, failure) -> done.countDown());
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        try {
            while (!done.await(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS) && System.nanoTime() - deadline < 0) {
                if (!isUp.getAsBoolean()) {
                    throw new IOException("the node has gone down");
                }
            }
            return result.get(0, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException failure) {
            throw new IOException(FailureCauses.describe(failure), failure);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IOException("this node is stopping", stopping);
        }
    }
}
