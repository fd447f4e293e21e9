package org.trestle.admin.web.api;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * Runs console commands for HTTP requests on two bounded thread pools. Read-only commands have their own pool, so they
 * stay responsive while modifying commands run for minutes. When a pool's queue is full, the result fails with
 * {@link RejectedExecutionException}.
 */
public final class WebCommandExecutor implements AutoCloseable {
    private static final int MAX_QUEUED_COMMANDS = 64;

    private final ExecutorService readPool;
    private final ExecutorService writePool;

    /** @param maxThreads the maximum number of concurrent commands in each pool */
    public WebCommandExecutor(int maxThreads) {
        this.readPool = BoundedExecutors.create("web-look", maxThreads, MAX_QUEUED_COMMANDS);
        this.writePool = BoundedExecutors.create("web-change", maxThreads, MAX_QUEUED_COMMANDS);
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
