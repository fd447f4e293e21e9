package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.trestle.base.time.Timers;

/**
 * The callers that wait until every reachable member has applied an entry. Each wait is bounded, so that a member that
 * has just died cannot block a login.
 */
final class ApplyWaitQueue {
    private final Timers timers;
    private final Duration checkInterval;
    private final LongConsumer requestReports;
    private final Executor notifier;
    private final AtomicBoolean checking = new AtomicBoolean();
    private final ConcurrentLinkedQueue<Waiter> waiters = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean requestScheduled = new AtomicBoolean();
    private final AtomicLong highest = new AtomicLong();
    private final AtomicBoolean watching = new AtomicBoolean();

    private record Waiter(BooleanSupplier applied, long deadline, CompletableFuture<Void> done) {}

    /**
     * @param checkInterval the interval at which waiters are checked if no reports arrive
     * @param requestReports asks the other members to report when they have applied an entry
     * @param notifier the executor that scans the queue and completes the waiters, whose callbacks do work on behalf of
     *     clients
     */
    ApplyWaitQueue(Timers timers, Duration checkInterval, LongConsumer requestReports, Executor notifier) {
        this.timers = timers;
        this.checkInterval = checkInterval;
        this.requestReports = requestReports;
        this.notifier = notifier;
    }

    /**
     * Completes when the required members have applied the entry at {@code index}, or when the timeout expires.
     *
     * @param applied tests whether they have
     * @param timeout the maximum wait
     */
    CompletionStage<Void> await(long index, BooleanSupplier applied, Duration timeout) {
        if (applied.getAsBoolean()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        waiters.add(new Waiter(applied, timers.nanos() + timeout.toNanos(), done));
        request(index);
        check(); // Check again: a member may have reported its index before this waiter was added.
        watchDeadlines();
        return done;
    }

    /** Asks the other members to report when they have applied the entry at {@code index}. */
    void request(long index) {
        if (highest.getAndAccumulate(index, Math::max) < index && requestScheduled.compareAndSet(false, true)) {
            // Ask the other members for their applied indexes in a separate task, so that one request covers all
            // callers that start waiting before the task runs.
            notifier.execute(() -> {
                requestScheduled.set(false);
                requestReports.accept(highest.get());
            });
        }
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    /**
     * Completes the waiters whose entries all members have applied. Call it when a member has applied more entries or
     * has become unreachable.
     */
    void check() {
        if (!waiters.isEmpty() && checking.compareAndSet(false, true)) {
            notifier.execute(this::completeReady);
        }
    }

    private void completeReady() {
        checking.set(false);
        long now = timers.nanos();
        List<Waiter> ready = new ArrayList<>();
        for (Iterator<Waiter> each = waiters.iterator(); each.hasNext(); ) {
            Waiter waiter = each.next();
            if (now - waiter.deadline() >= 0 || waiter.applied().getAsBoolean()) {
                each.remove();
                ready.add(waiter);
            }
        }
        ready.forEach(waiter -> waiter.done().complete(null));
    }

    private void watchDeadlines() {
        if (!waiters.isEmpty() && watching.compareAndSet(false, true)) {
            timers.after(checkInterval, () -> {
                watching.set(false);
                check();
                if (!waiters.isEmpty()) {
                    requestReports.accept(highest.get());
                }
                watchDeadlines();
            });
        }
    }
}
