package org.trestle.base.time;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.trestle.base.error.FailureCauses;

/** Repeats an asynchronous operation that has failed. The first attempt runs on the caller's thread, and the others on the timer's. */
public final class Retry {
    /** The usual pause before a commit or a request to another node is repeated. An election takes less time. */
    public static final Duration PAUSE = Duration.ofSeconds(1);

    private Retry() {}

    /** Returns a stage that completes after the pause. */
    public static CompletionStage<Void> pause(Timers timers, Duration pause) {
        CompletableFuture<Void> over = new CompletableFuture<>();
        timers.after(pause, () -> over.complete(null));
        return over;
    }

    /** Makes attempts with the usual pause between them, until one succeeds or they are no longer needed. */
    public static void whileNeeded(Timers timers, BooleanSupplier needed, Supplier<CompletionStage<?>> attempt) {
        if (needed.getAsBoolean()) {
            attempt.get().whenComplete((done, failure) -> {
                if (failure != null) {
                    timers.after(PAUSE, () -> whileNeeded(timers, needed, attempt));
                }
            });
        }
    }

    /** Retries after a pause for as long as {@code retryable} accepts the failure and the timeout has not expired. */
    public static <T> CompletionStage<T> within(
            Timers timers,
            Duration pause,
            Duration timeout,
            Supplier<CompletionStage<T>> attempt,
            Predicate<Throwable> retryable) {
        long deadline = timers.nanos() + timeout.toNanos();
        return when(timers, pause, attempt, failure -> retryable.test(failure) && timers.nanos() - deadline < 0);
    }

    /** Retries after a pause for as long as {@code retryable} accepts the cause of the failure. */
    public static <T> CompletionStage<T> when(
            Timers timers, Duration pause, Supplier<CompletionStage<T>> attempt, Predicate<Throwable> retryable) {
        return attempt.get()
                .exceptionallyCompose(failure -> retryable.test(FailureCauses.cause(failure))
                        ? pause(timers, pause).thenCompose(over -> when(timers, pause, attempt, retryable))
                        : CompletableFuture.failedStage(FailureCauses.cause(failure)));
    }
}
