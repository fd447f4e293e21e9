package org.trestle.deploy.bridge;

import java.io.PrintStream;
import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Waits for the stanzas that are still in flight after the senders have stopped. A slow cluster may need minutes for them, so the
 * wait ends only when their number has stopped falling.
 *
 * @param pause sleeps for a number of milliseconds
 */
record DeliveryWait(LongConsumer pause, PrintStream out) {
    static final Duration PATIENCE = Duration.ofMinutes(1);

    private static final long POLL_MILLIS = 10;
    private static final long REPORT_MILLIS = 10_000;

    /** Returns whether the number has reached 0. */
    boolean untilNone(LongSupplier undelivered) {
        long lowest = Long.MAX_VALUE;
        long progressMillis = 0;
        for (long waitedMillis = 0; waitedMillis - progressMillis <= PATIENCE.toMillis(); waitedMillis += POLL_MILLIS) {
            long count = undelivered.getAsLong();
            if (count == 0) {
                return true;
            }
            if (count < lowest) {
                lowest = count;
                progressMillis = waitedMillis;
            }
            if (waitedMillis > 0 && waitedMillis % REPORT_MILLIS == 0) {
                out.println("waiting for the stanzas that are not yet delivered: " + count);
            }
            pause.accept(POLL_MILLIS);
        }
        return false;
    }
}
