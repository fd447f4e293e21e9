package org.trestle.xmpp.feature.mam;

import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Batches the archived messages of one event loop into one log entry, because each entry costs a disk flush. If no
 * batch was submitted recently, a message is submitted at the end of the current event loop iteration. Otherwise it
 * waits until {@link #PERIOD_MILLIS} has passed or the batch is full. Confined to the event loop.
 */
final class ArchiveBatcher {
    private static final long PERIOD_MILLIS = 5;

    /**
     * A batch is submitted immediately, without waiting for {@link #PERIOD_MILLIS}, once it has this many messages.
     * Reading from a sender is paused at twice this number of commits in flight, so a fast sender can fill a batch
     * without being paused.
     */
    private static final int FULL_BATCH_MESSAGES = 32;

    private static final class Commit {
        final Supplier<CompletionStage<?>> submit;
        final Consumer<Throwable> onFailure;
        volatile @Nullable Throwable failure;

        Commit(Supplier<CompletionStage<?>> submit, Consumer<Throwable> onFailure) {
            this.submit = submit;
            this.onFailure = onFailure;
        }
    }

    private final EventLoop loop;
    private final Consumer<Runnable> inOneEntry;
    private List<Commit> commits = new ArrayList<>();
    private CompletableFuture<Void> done = new CompletableFuture<>();
    private boolean periodRunning;
    private boolean flushQueued;

    /** @param inOneEntry runs a task, and combines all changes that the task commits into one log entry */
    ArchiveBatcher(EventLoop loop, Consumer<Runnable> inOneEntry) {
        this.loop = loop;
        this.inOneEntry = inOneEntry;
    }

    /**
     * Adds a commit to the next batch. Commits are submitted in the order in which they are added.
     *
     * @return a future that completes on the event loop when all commits of the batch have succeeded or failed
     */
    CompletableFuture<Void> add(Supplier<CompletionStage<?>> submit, Consumer<Throwable> onFailure) {
        CompletableFuture<Void> batch = done;
        commits.add(new Commit(submit, onFailure));
        if (!flushQueued && (!periodRunning || commits.size() >= FULL_BATCH_MESSAGES)) {
            flushQueued = true;
            loop.execute(() -> {
                flushQueued = false;
                flush();
            });
        }
        return batch;
    }

    private void flush() {
        if (commits.isEmpty()) {
            return;
        }
        List<Commit> batch = commits;
        CompletableFuture<Void> batchDone = done;
        commits = new ArrayList<>();
        done = new CompletableFuture<>();
        AtomicInteger left = new AtomicInteger(batch.size());
        inOneEntry.accept(() -> {
            for (Commit commit : batch) {
                commit.submit.get().whenComplete((result, failure) -> {
                    if (failure != null) {
                        commit.failure = failure;
                    }
                    if (left.decrementAndGet() == 0) {
                        complete(batch, batchDone);
                    }
                });
            }
        });
        if (!periodRunning && !loop.isShuttingDown()) {
            periodRunning = true;
            loop.schedule(this::endPeriod, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void endPeriod() {
        periodRunning = false;
        flush();
    }

    private void complete(List<Commit> batch, CompletableFuture<Void> batchDone) {
        try {
            loop.execute(() -> {
                for (Commit commit : batch) {
                    Throwable failure = commit.failure;
                    if (failure != null) {
                        commit.onFailure.accept(failure);
                    }
                }
                batchDone.complete(null);
            });
        } catch (RejectedExecutionException stopped) {
            // The node is shutting down, so there is nobody to notify: the senders' streams have closed without
            // acknowledging these messages.
        }
    }
}
