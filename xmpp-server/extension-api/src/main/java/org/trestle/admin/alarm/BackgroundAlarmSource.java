package org.trestle.admin.alarm;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.trestle.base.budget.BoundedExecutors;

/** Repeats a check that may block on an executor, and supplies its latest result. Thread-safe. */
public final class BackgroundAlarmSource implements AlarmTracker.Source {
    /** A raised alarm is checked this often, so that it clears soon after the remedy. */
    private static final Duration INTERVAL_WHILE_RAISED = Duration.ofSeconds(2);

    private final Object lock = new Object();
    private final Supplier<List<Alarm>> check;
    private final Duration interval;
    private final Executor executor;
    private final LongSupplier nanos;
    private CompletableFuture<List<Alarm>> latest;
    private CompletableFuture<List<Alarm>> next;
    private long startedNanos;

    /** @param initial the alarms until the first interval has passed */
    public BackgroundAlarmSource(
            List<Alarm> initial,
            Supplier<List<Alarm>> check,
            Duration interval,
            Executor executor,
            LongSupplier nanos) {
        this.check = check;
        this.interval = interval;
        this.executor = executor;
        this.nanos = nanos;
        this.latest = CompletableFuture.completedFuture(initial);
        this.next = latest;
        this.startedNanos = nanos.getAsLong();
    }

    /** Makes the next poll start a check, because its result has probably changed. */
    public void expire() {
        synchronized (lock) {
            startedNanos = nanos.getAsLong() - interval.toNanos();
        }
    }

    /** Throws the failure of the latest check, which the tracker reports. */
    @Override
    public List<Alarm> now() {
        synchronized (lock) {
            if (next.isDone()) {
                latest = next;
                boolean raised =
                        latest.isCompletedExceptionally() || !latest.join().isEmpty();
                if (nanos.getAsLong() - startedNanos >= (raised ? INTERVAL_WHILE_RAISED : interval).toNanos()) {
                    startedNanos = nanos.getAsLong();
                    next = BoundedExecutors.supply(executor, check);
                }
            }
            return latest.join();
        }
    }
}
