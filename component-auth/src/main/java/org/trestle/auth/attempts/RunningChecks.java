package org.trestle.auth.attempts;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the password checks that are running for each pair of a network and an account. Each counts as a guess until its result is
 * known, so a further login waits for these results before it is refused. Thread-safe.
 */
final class RunningChecks {
    private static final int MAX_WAITING_PER_PAIR = 1000;
    private static final int MAX_WAITING = 4000;

    private record Waiter(BooleanSupplier tryAcquire, CompletableFuture<Boolean> acquired) {}

    private static final class Checks {
        final Queue<Waiter> waiters = new ArrayDeque<>(0);
        int running;

        /** Whether a thread is releasing waiters. Their checks may finish at once, which must not recurse. */
        boolean releasing;
    }

    private final Map<String, Checks> byPair = new HashMap<>();
    private int waiting;

    /**
     * Completes with true when {@code tryAcquire} has succeeded, and with false if it fails while no check is running. Fails if too
     * many logins are waiting.
     */
    CompletionStage<Boolean> start(String pair, BooleanSupplier tryAcquire) {
        synchronized (byPair) {
            if (tryAcquire.getAsBoolean()) {
                byPair.computeIfAbsent(pair, absent -> new Checks()).running++;
                return CompletableFuture.completedFuture(true);
            }
            Checks checks = byPair.get(pair);
            if (checks == null) {
                return CompletableFuture.completedFuture(false);
            }
            if (checks.waiters.size() >= MAX_WAITING_PER_PAIR || waiting >= MAX_WAITING) {
                return CompletableFuture.failedFuture(new RejectedExecutionException("too many logins are waiting"));
            }
            Waiter waiter = new Waiter(tryAcquire, new CompletableFuture<>());
            checks.waiters.add(waiter);
            waiting++;
            return waiter.acquired;
        }
    }

    /** Ends a check whose result has been counted, and continues the waiting logins on this thread. */
    void finish(String pair) {
        Checks checks;
        synchronized (byPair) {
            checks = Objects.requireNonNull(byPair.get(pair));
            checks.running--;
            if (checks.releasing) {
                return;
            }
            checks.releasing = true;
        }
        for (Runnable release = next(pair, checks); release != null; release = next(pair, checks)) {
            release.run();
        }
    }

    private @Nullable Runnable next(String pair, Checks checks) {
        synchronized (byPair) {
            Waiter first = checks.waiters.peek();
            boolean acquired = first != null && first.tryAcquire.getAsBoolean();
            if (first == null || (!acquired && checks.running > 0)) {
                checks.releasing = false;
                if (checks.running == 0) {
                    byPair.remove(pair);
                }
                return null;
            }
            checks.waiters.remove();
            waiting--;
            checks.running += acquired ? 1 : 0;
            return () -> first.acquired.complete(acquired);
        }
    }
}
