package org.trestle.net.admission;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Limits the logins of a node that has just started, and whose code is not compiled yet. The number of logins that it may have
 * completed doubles every few seconds. A client that is refused meanwhile tries another node. Not thread-safe.
 */
final class SlowStart {
    static final Duration DURATION = Duration.ofSeconds(32);
    static final Duration DOUBLING_INTERVAL = Duration.ofSeconds(4);

    private final long startNanos;
    private final int initialLogins;
    private final BooleanSupplier othersCanServe;
    private long completed;

    SlowStart(long startNanos, int initialLogins, BooleanSupplier othersCanServe) {
        this.startNanos = startNanos;
        this.initialLogins = initialLogins;
        this.othersCanServe = othersCanServe;
    }

    void loginCompleted() {
        completed++;
    }

    /** Returns whether another login may start besides those in progress. */
    boolean allows(long now, int inProgress) {
        long elapsed = now - startNanos;
        return elapsed >= DURATION.toNanos()
                || completed + inProgress < initialLogins * Math.pow(2, (double) elapsed / DOUBLING_INTERVAL.toNanos())
                || !othersCanServe.getAsBoolean();
    }
}
