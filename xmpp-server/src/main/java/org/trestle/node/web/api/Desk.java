package org.trestle.node.web.api;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.trestle.node.console.Verb;

/**
 * Runs commands, which may block, on bounded thread pools. Modifying commands can take minutes, so read-only commands
 * have a separate pool and can report progress meanwhile. When a queue is full, the result fails with
 * {@link RejectedExecutionException}.
 */
public final class Desk implements AutoCloseable {
    private static final int WAITING = 64;
    private static final long IDLE_SECONDS = 60;

    private final ThreadPoolExecutor looks;
    private final ThreadPoolExecutor changes;

    /** @param most the maximum number of concurrent commands in each pool */
    public Desk(int most) {
        this.looks = threads("web-look-", most);
        this.changes = threads("web-change-", most);
    }

    private static ThreadPoolExecutor threads(String name, int most) {
        AtomicInteger count = new AtomicInteger();
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                most, most, IDLE_SECONDS, TimeUnit.SECONDS, new ArrayBlockingQueue<>(WAITING), task -> {
                    Thread thread = new Thread(task, name + count.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                });
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    /** Runs the task in the pool for its kind of command. */
    public <T> CompletionStage<T> run(Verb.Right kind, Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, kind == Verb.Right.LOOK ? looks : changes);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(full);
        }
    }

    @Override
    public void close() {
        looks.shutdownNow();
        changes.shutdownNow();
    }
}
