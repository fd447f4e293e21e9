package org.trestle.net.outbound;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Backoff;
import org.trestle.base.time.Timers;

/**
 * The pause of an ordered queue whose receiver has failed. The whole queue waits, so that nothing overtakes a retry. The
 * pause grows with each failure, and is at least what the receiver has asked for. Thread-safe.
 */
public final class ReceiverBackoff {
    private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(3), Duration.ofMinutes(1));
    private static final Duration MAX_RETRY_AFTER = Duration.ofHours(1);

    private final Object lock = new Object();
    private final Timers timers;
    private @Nullable Throwable failure;
    private int failures;
    private long endNanos;

    public ReceiverBackoff(Timers timers) {
        this.timers = timers;
    }

    /** Returns the failure because of which the queue is paused, or null if it may send. */
    public @Nullable Throwable cause() {
        synchronized (lock) {
            return timers.nanos() - endNanos < 0 ? failure : null;
        }
    }

    public void failed(Throwable cause) {
        synchronized (lock) {
            Duration requested = FailureCauses.cause(cause) instanceof WebhookRefusedException refused
                    ? refused.retryAfter()
                    : Duration.ZERO;
            failure = cause;
            endNanos = timers.nanos()
                    + Math.max(
                            BACKOFF.pause(failures++).toNanos(),
                            Collections.min(List.of(requested, MAX_RETRY_AFTER)).toNanos());
        }
    }

    /** Forgets the failures, after a delivery or for another receiver. */
    public void reset() {
        synchronized (lock) {
            failure = null;
            failures = 0;
        }
    }
}
