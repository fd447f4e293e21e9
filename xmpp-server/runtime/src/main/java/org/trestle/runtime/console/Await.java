package org.trestle.runtime.console;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.trestle.base.error.CategorizedFailure;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.shell.ConsoleException;

/** Blocks a console thread until an asynchronous operation completes, and converts failures to operator messages. */
public final class Await {
    /**
     * How long a command waits for one change of the replicated state. The commit normally fails earlier, because its
     * own timeout is much shorter.
     */
    public static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(30);

    /** The timeout for a membership change, which may have to copy the whole state to a new member. */
    public static final Duration MEMBERSHIP_TIMEOUT = Duration.ofMinutes(5);

    private static final int MAX_CONCURRENT_CHANGES = 64;

    private Await() {}

    /** Makes a change for each item, several at a time, and waits for all of them. */
    public static <T> void each(List<T> items, Function<T, CompletionStage<?>> change) throws ConsoleException {
        for (List<T> batch : Lists.partition(items, MAX_CONCURRENT_CHANGES)) {
            done(
                    CompletableFuture.allOf(batch.stream()
                            .map(item -> change.apply(item).toCompletableFuture())
                            .toArray(CompletableFuture<?>[]::new)),
                    CHANGE_TIMEOUT);
        }
    }

    /**
     * Waits until every reachable node has applied a change, because the operator's next command may go to any of them.
     */
    public static <T> T appliedEverywhere(Cluster cluster, CompletionStage<T> stage) throws ConsoleException {
        T result = done(stage, CHANGE_TIMEOUT);
        appliedEverywhere(cluster);
        return result;
    }

    /**
     * Waits, for a bounded time, until the other reachable nodes have applied everything that this node has applied.
     */
    public static void appliedEverywhere(Cluster cluster) throws ConsoleException {
        done(
                cluster.tables().awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS).exceptionally(lost -> null),
                CHANGE_TIMEOUT);
    }

    public static <T> T membership(CompletionStage<T> stage) throws ConsoleException {
        return done(stage, MEMBERSHIP_TIMEOUT);
    }

    /** Starts a membership change, shows its progress, and waits for as long as it keeps reporting progress. */
    public static <T> T membership(ConsoleRequest request, Function<Consumer<String>, CompletionStage<T>> change)
            throws ConsoleException {
        AtomicBoolean reported = new AtomicBoolean();
        CompletionStage<T> stage = change.apply(step -> {
            reported.set(true);
            request.progress(step);
        });
        while (true) {
            try {
                return membership(stage);
            } catch (ConsoleException failure) {
                if (stage.toCompletableFuture().isDone()
                        || Thread.currentThread().isInterrupted()
                        || !reported.getAndSet(false)) {
                    throw failure;
                }
            }
        }
    }

    /** Waits for a long-running operation that reports its own progress and always terminates. */
    public static <T> T withoutTimeout(CompletionStage<T> stage) throws ConsoleException {
        return done(stage, Duration.ofDays(365));
    }

    public static <T> T done(CompletionStage<T> stage, Duration timeout) throws ConsoleException {
        String timeoutMessage =
                "the operation may still complete: check \"xmpp cluster status\", then retry the command";
        return result(
                stage,
                timeout,
                "no answer within " + timeout.toSeconds() + " s; " + timeoutMessage,
                Await::toConsoleException);
    }

    /**
     * Waits for a local component whose exception messages are suitable for operators.
     *
     * @param timeoutMessage the error message on timeout
     */
    public static <T> T local(CompletionStage<T> stage, Duration timeout, String timeoutMessage)
            throws ConsoleException {
        return result(
                stage, timeout, timeoutMessage, cause -> new ConsoleException(FailureCauses.describe(cause), cause));
    }

    private static <T> T result(
            CompletionStage<T> stage,
            Duration timeout,
            String timeoutMessage,
            Function<Throwable, ConsoleException> toConsoleException)
            throws ConsoleException {
        try {
            return stage.toCompletableFuture().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            throw toConsoleException.apply(FailureCauses.cause(failed));
        } catch (TimeoutException timedOut) {
            throw new ConsoleException(ErrorCategory.BUSY, timeoutMessage, timedOut);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "this node is shutting down; retry the command after it has restarted",
                    stopping);
        }
    }

    private static ConsoleException toConsoleException(Throwable failure) {
        if (failure instanceof ConsoleException refused) {
            return refused;
        }
        if (failure instanceof StateFullException) {
            return new ConsoleException(
                    ErrorCategory.BUSY,
                    failure.getMessage() + " (\"xmpp cluster status\" shows the size of the replicated state)",
                    failure);
        }
        if (failure instanceof ClusterUnavailableException) {
            return new ConsoleException(
                    ErrorCategory.BUSY,
                    failure.getMessage() + " (\"xmpp cluster status\" shows which nodes are up)",
                    failure);
        }
        if (failure instanceof CategorizedFailure refused) {
            return new ConsoleException(refused.category(), refused.operatorMessage(), failure);
        }
        if (failure instanceof MembershipException) {
            return new ConsoleException(ErrorCategory.CONFLICT, String.valueOf(failure.getMessage()), failure);
        }
        return ConsoleException.internal(failure);
    }
}
