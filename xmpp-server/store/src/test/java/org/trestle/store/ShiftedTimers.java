package org.trestle.store;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.trestle.base.time.Timers;

/** One node's view of a simulated clock, in which a test can cause a jump that is never confirmed. */
public final class ShiftedTimers implements Timers {
    private final Timers timers;
    private volatile Duration offset = Duration.ZERO;
    private volatile Duration highestOffset = Duration.ZERO;

    public ShiftedTimers(Timers timers) {
        this.timers = timers;
    }

    /** Sets how far the wall clock is ahead. The monotonic clock does not jump. */
    public void setOffset(Duration ahead) {
        offset = ahead;
        highestOffset = Collections.max(List.of(highestOffset, ahead));
    }

    @Override
    public long nanos() {
        return timers.nanos();
    }

    @Override
    public Instant now() {
        return timers.now().plus(offset);
    }

    @Override
    public Instant confirmedNow() {
        return timers.now();
    }

    @Override
    public Instant highestTime() {
        return timers.now().plus(highestOffset);
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        return timers.after(delay, task);
    }
}
