package org.trestle.store;

import java.time.Duration;
import java.time.Instant;
import org.trestle.cluster.time.Timers;

/** One node's view of a simulated clock, whose wall-clock time a test can make wrong. */
public final class ShiftedTimers implements Timers {
    private final Timers timers;
    private volatile Duration offset = Duration.ZERO;

    public ShiftedTimers(Timers timers) {
        this.timers = timers;
    }

    /** Sets how far the wall clock is ahead. The monotonic clock does not jump. */
    public void setOffset(Duration ahead) {
        offset = ahead;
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
    public Timer after(Duration delay, Runnable task) {
        return timers.after(delay, task);
    }
}
