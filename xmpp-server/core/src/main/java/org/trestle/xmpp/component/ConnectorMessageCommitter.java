package org.trestle.xmpp.component;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;

/**
 * Retries the failed commits of a connector's messages until the state machine has decided. A connector may resend a
 * message through another node without this one's knowledge, so an error is true only when a later message is in the log,
 * which makes the state machine reject every copy. Thread-safe.
 */
final class ConnectorMessageCommitter {
    private static final Duration PAUSE = Duration.ofMillis(100);

    /** Ends the retries of a command that the cluster keeps refusing. A node that cannot commit is fenced much earlier. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Timers timers;
    private final BooleanSupplier isOpen;
    private final AtomicLong submitted = new AtomicLong();
    private final AtomicLong newestApplied = new AtomicLong();

    ConnectorMessageCommitter(Timers timers, BooleanSupplier isOpen) {
        this.timers = timers;
        this.isOpen = isOpen;
    }

    /** Returns whether the state machine rejects the change after a copy of it, or after a later message. */
    static boolean isNumbered(Change change) {
        return change.ops().stream().anyMatch(op -> op.expected() == Change.EARLIER_NUMBER);
    }

    /** Commits the connection's next message. The outcome is a conflict if another connection has handled it. */
    CompletionStage<Tables.Outcome> commit(Supplier<CompletionStage<Tables.Outcome>> attempt) {
        long position = submitted.incrementAndGet();
        AtomicInteger attempts = new AtomicInteger();
        return Retry.within(
                        timers,
                        PAUSE,
                        TIMEOUT,
                        () -> {
                            attempts.incrementAndGet();
                            return attempt.get();
                        },
                        this::isTransient)
                .thenCompose(outcome -> {
                    if (outcome.applied()) {
                        newestApplied.accumulateAndGet(position, Math::max);
                    } else if (attempts.get() > 1 && newestApplied.get() > position) {
                        return CompletableFuture.failedFuture(new ClusterUnavailableException(
                                "a later message was committed first; nothing was written"));
                    }
                    return CompletableFuture.completedFuture(outcome);
                });
    }

    private boolean isTransient(Throwable failure) {
        return failure instanceof ClusterUnavailableException
                && !(failure instanceof StateFullException)
                && isOpen.getAsBoolean();
    }
}
