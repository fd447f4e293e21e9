package org.trestle.xmpp.endpoint.batch;

import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.trestle.base.time.Timers;

/**
 * Combines the archived messages and room messages of one event loop into one log entry, because each entry costs a
 * disk flush. The commits of a loop are submitted in the order in which they were added. If no batch was submitted
 * recently, a message is submitted at the end of the current iteration of the loop.
 */
public final class CommitBatcher {
    /** The kinds of message, which differ in how long they wait for others. */
    public enum Kind {
        /**
         * An archived message. A batch is full with 32 of them. Reading from a sender is paused at twice that number of
         * commits in flight, so a fast sender can fill a batch without being paused.
         */
        ARCHIVED(5, 1),
        /** A room message. Waiting for more than eight would slow down a sender that waits for its own echo. */
        ROOM(3, 4),
        /** A message of a large room waits longer, because each batch costs one socket write per occupant. */
        LARGE_ROOM(20, 4);

        private final int periodMillis;
        private final int weight;

        Kind(int periodMillis, int weight) {
            this.periodMillis = periodMillis;
            this.weight = weight;
        }
    }

    private static final int FULL_BATCH_WEIGHT = 32;

    private final LoopBatcher submissions;

    /** @param inOneEntry runs a task, and combines all changes that the task commits into one log entry */
    public CommitBatcher(Timers timers, Consumer<Runnable> inOneEntry) {
        submissions = new LoopBatcher(timers, FULL_BATCH_WEIGHT, inOneEntry);
    }

    /**
     * Adds a commit to the next batch of an event loop. Must be called on that loop.
     *
     * @return the result of {@code submit}, or the exception that it has thrown; completes on the loop
     */
    public <T> CompletableFuture<T> add(EventLoop loop, Kind kind, Supplier<? extends CompletionStage<T>> submit) {
        CompletableFuture<T> result = new CompletableFuture<>();
        submissions.add(loop, () -> submit(loop, submit, result), kind.weight);
        submissions.schedule(loop, kind.periodMillis);
        return result;
    }

    private static <T> void submit(
            EventLoop loop, Supplier<? extends CompletionStage<T>> submit, CompletableFuture<T> result) {
        CompletionStage<T> submitted;
        try {
            submitted = submit.get();
        } catch (RuntimeException refused) {
            submitted = CompletableFuture.failedFuture(refused);
        }
        // If the loop has shut down, the result never completes. Its senders' streams have closed by then.
        submitted.whenCompleteAsync(
                (outcome, failure) -> {
                    if (failure == null) {
                        result.complete(outcome);
                    } else {
                        result.completeExceptionally(failure);
                    }
                },
                loop);
    }

    /** Submits the loop's queued commits now, so that the caller's next commit follows them. Runs on that loop. */
    public void flush(EventLoop loop) {
        submissions.flush(loop);
    }
}
