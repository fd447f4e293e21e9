package org.trestle.cluster.membership;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.MembershipException;

/** Runs the steps of a procedure in sequence on the file I/O thread and reports their progress to the operator. */
final class MembershipStepRunner {

    /** An asynchronous step. The returned stage must complete before the next step begins. */
    interface Step {
        CompletionStage<?> run() throws IOException, MembershipException;
    }

    /** A synchronous step. */
    interface Work {
        void run() throws IOException, MembershipException;
    }

    private final Executor files;
    private final CrashPoint crashes;
    private final Consumer<String> progress;
    private CompletionStage<?> last = CompletableFuture.completedFuture("");

    MembershipStepRunner(Executor files, CrashPoint crashes, Consumer<String> progress) {
        this.files = files;
        this.crashes = crashes;
        this.progress = progress;
    }

    /** Adds a step that changes state. {@code message} is shown when it begins, unless it is empty. */
    MembershipStepRunner then(String name, String message, Step step) {
        last = last.thenComposeAsync(
                done -> {
                    crashes.before(name);
                    if (!message.isEmpty()) {
                        progress.accept(message);
                    }
                    return begin(step);
                },
                files);
        return this;
    }

    /** Adds a synchronous step, such as a file operation. */
    MembershipStepRunner work(String name, String message, Work work) {
        return then(name, message, () -> {
            work.run();
            return CompletableFuture.completedFuture("");
        });
    }

    CompletionStage<Void> end() {
        return last.thenAccept(done -> {});
    }

    private static CompletionStage<?> begin(Step step) {
        try {
            return step.run();
        } catch (IOException failure) {
            return CompletableFuture.failedFuture(new MembershipException("disk error: " + failure.getMessage()
                    + ". Nothing is lost; fix the disk problem and repeat the command."));
        } catch (MembershipException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    static <T> CompletionStage<T> refuse(String message) {
        return CompletableFuture.failedFuture(new MembershipException(message));
    }

    /** Completes when the condition holds, and fails if it does not within the timeout. */
    static CompletionStage<Void> poll(Timers timers, Duration pause, Duration timeout, BooleanSupplier condition) {
        return Retry.within(
                timers,
                pause,
                timeout,
                () -> condition.getAsBoolean()
                        ? CompletableFuture.<Void>completedStage(null)
                        : CompletableFuture.<Void>failedStage(
                                new RetryLaterException("no progress for " + timeout.toSeconds() + " s")),
                failure -> true);
    }
}
