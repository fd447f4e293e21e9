package org.trestle.cluster.log;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.trestle.base.time.Timers;

/** Observes a log while something waits for its node to catch up. Thread-safe. */
public final class CatchUpMonitor {

    private static final Duration INTERVAL = Duration.ofSeconds(4);

    private final Timers timers;
    private final Supplier<CatchUpProgress> log;
    private final Consumer<String> progress;

    /** @param progress receives a line every few seconds while the node is catching up */
    public CatchUpMonitor(Timers timers, Supplier<CatchUpProgress> log, Consumer<String> progress) {
        this.timers = timers;
        this.log = log;
        this.progress = progress;
    }

    /** Reports the progress until the stage completes, and returns the stage. */
    public <T> CompletionStage<T> report(CompletionStage<T> stage) {
        CompletableFuture<T> done = stage.toCompletableFuture();
        poll(done, log.get(), timers.nanos(), idleNanos -> {});
        return done;
    }

    /** Like {@link #report}, but fails {@code result} once the node has not been catching up for the timeout. */
    public void limit(CompletableFuture<?> result, Duration timeout, Supplier<Exception> failure) {
        poll(result, log.get(), timers.nanos(), idleNanos -> {
            if (idleNanos >= timeout.toNanos()) {
                result.completeExceptionally(failure.get());
            }
        });
    }

    private void poll(CompletableFuture<?> done, CatchUpProgress earlier, long advancedAt, LongConsumer onIdle) {
        timers.after(INTERVAL, () -> {
            if (done.isDone()) {
                return;
            }
            CatchUpProgress now = log.get();
            boolean advanced = now.isCatchingUpSince(earlier);
            if (advanced) {
                progress.accept(now.describeSince(earlier));
            } else {
                onIdle.accept(timers.nanos() - advancedAt);
            }
            poll(done, now, advanced ? timers.nanos() : advancedAt, onIdle);
        });
    }
}
