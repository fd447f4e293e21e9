package org.trestle.admin.web.api;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * Runs console commands for HTTP requests on two bounded thread pools. Read-only commands have their own pool, so they
 * stay responsive while modifying commands run for minutes. When a pool's queue is full, the result fails with
 * {@link RejectedExecutionException}.
 */
public final class WebCommandExecutor implements AutoCloseable {
    private static final int MAX_QUEUED_COMMANDS = 64;
    private static final long IDLE_SECONDS = 60;

    private final ThreadPoolExecutor readPool;
    private final ThreadPoolExecutor writePool;

    /** @param maxThreads the maximum number of concurrent commands in each pool */
    public WebCommandExecutor(int maxThreads) {
        this.readPool = threads("web-look-", maxThreads);
        this.writePool = threads("web-change-", maxThreads);
    }

    private static ThreadPoolExecutor threads(String name, int maxThreads) {
        AtomicInteger count = new AtomicInteger();
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                maxThreads,
                maxThreads,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(MAX_QUEUED_COMMANDS),
                task -> {
                    Thread thread = new Thread(task, name + count.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                });
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    /** Runs the task in the pool for its kind of command. */
    public <T> CompletionStage<T> run(ConsoleCommand.Permission kind, Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, kind == ConsoleCommand.Permission.LOOK ? readPool : writePool);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(full);
        }
    }

    @Override
    public void close() {
        readPool.shutdownNow();
        writePool.shutdownNow();
    }
}
