package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.history.HistoryEvent.EventType;

/** Tracks the pauses of the recording process. Events that occurred during a pause were recorded late. */
final class HistoryRecorderPauseTracker {
    /** The delay in microseconds with which an event may be recorded even without a pause. */
    private static final long MARGIN_MICROS = 250_000;

    private final List<HistoryEvent> stalls = new ArrayList<>();

    void accept(HistoryEvent event) {
        if (event.type() == EventType.STOOD_STILL) {
            stalls.add(event);
        }
    }

    /**
     * Returns whether an event with the timestamp {@code at} certainly occurred after the time {@code limit}, even if
     * it was recorded late because the recording process was paused. Call it only after all events have been read.
     */
    boolean isAfter(long at, long limit) {
        long pausedMicros = 0;
        for (HistoryEvent stall : stalls) {
            long begun = stall.micros() - Long.parseLong(stall.argument(0));
            if (begun < at && stall.micros() > limit) {
                pausedMicros += Math.min(stall.micros(), at) - Math.max(begun, limit);
            }
        }
        return at - pausedMicros > limit + MARGIN_MICROS;
    }
}
