package org.trestle.feature.federation.link;

import java.time.Duration;
import org.trestle.feature.federation.session.S2sSessionDependencies;

/**
 * The time for which a link keeps trying to resume its own stream (XEP-0198 5), although it could send on a stream that
 * the peer has opened. Only a resumption reveals which of the unacknowledged stanzas the peer has received. The period
 * is short, because a link must be up again within three seconds after the loss of a node. Confined to the event loop.
 */
final class ResumptionGracePeriod {
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);
    private static final int INTERVALS = 4;

    private final S2sSessionDependencies federation;
    private final Runnable retry;
    private int remainingIntervals = INTERVALS;

    /** Starts the period. {@code retry} runs at short intervals, and for the last time when the period has ended. */
    ResumptionGracePeriod(S2sSessionDependencies federation, Runnable retry) {
        this.federation = federation;
        this.retry = retry;
        federation.after(RETRY_INTERVAL, this::intervalElapsed);
    }

    private void intervalElapsed() {
        if (!isRunning()) {
            return;
        }
        if (--remainingIntervals > 0) {
            federation.after(RETRY_INTERVAL, this::intervalElapsed);
        }
        retry.run();
    }

    boolean isRunning() {
        return remainingIntervals > 0;
    }

    void cancel() {
        remainingIntervals = 0;
    }
}
