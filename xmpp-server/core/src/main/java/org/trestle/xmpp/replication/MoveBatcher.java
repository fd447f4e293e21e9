package org.trestle.xmpp.replication;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;

/**
 * Starts the moves of a reconnect storm in batches. The handshakes finish one by one, so each move would otherwise need its own log
 * entry, its own flush on every node and its own fetch from the standby. Thread-safe.
 */
final class MoveBatcher {
    static final Duration INTERVAL = Duration.ofMillis(50);

    private final Timers timers;
    private final BooleanSupplier isStorm;
    private final Consumer<Runnable> inOneEntry;
    private final Object lock = new Object();
    private @Nullable CompletableFuture<Void> nextBatch;

    /** @param inOneEntry runs a task, and combines the commands that it submits */
    MoveBatcher(Timers timers, BooleanSupplier isStorm, Consumer<Runnable> inOneEntry) {
        this.timers = timers;
        this.isStorm = isStorm;
        this.inOneEntry = inOneEntry;
    }

    /** Completes when a move may start, which is at once unless there is a storm. */
    CompletionStage<?> awaitBatch() {
        if (!isStorm.getAsBoolean()) {
            return CompletableFuture.completedFuture(null);
        }
        synchronized (lock) {
            if (nextBatch == null) {
                CompletableFuture<Void> batch = new CompletableFuture<>();
                timers.after(INTERVAL, () -> start(batch));
                nextBatch = batch;
            }
            return nextBatch;
        }
    }

    private void start(CompletableFuture<Void> batch) {
        synchronized (lock) {
            nextBatch = null;
        }
        inOneEntry.accept(() -> batch.complete(null));
    }
}
