package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.history.Event.What;

/** Tracks the pauses of the recording process. Events that occurred during a pause were recorded late. */
final class Stalls {
    /** The delay in microseconds with which an event may be recorded even without a pause. */
    private static final long MARGIN = 250_000;

    private final List<Event> stalls = new ArrayList<>();

    void take(Event event) {
        if (event.what() == What.STOOD_STILL) {
            stalls.add(event);
        }
    }

    /**
     * Returns whether an event recorded at {@code at} must have occurred after {@code limit}. Valid after the last
     * event.
     */
    boolean isAfter(long at, long limit) {
        long still = 0;
        for (Event stall : stalls) {
            long begun = stall.micros() - Long.parseLong(stall.word(0));
            if (begun < at && stall.micros() > limit) {
                still += Math.min(stall.micros(), at) - Math.max(begun, limit);
            }
        }
        return at - still > limit + MARGIN;
    }
}
