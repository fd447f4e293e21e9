package org.trestle.base.time;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ScheduledExecutorService;

/** The only source of time: real in a node, simulated in tests. Thread-safe. */
public interface Timers {

    /** A scheduled task. Cancelling it has no effect once it has run. */
    interface Timer {
        void cancel();
    }

    /** Returns monotonic nanoseconds, which are suitable only for measuring intervals. */
    long nanos();

    /**
     * Returns the date and time. In a node this is the cluster time, which no single machine's clock can move. Never use it
     * for intervals.
     */
    Instant now();

    /**
     * Returns the time by which expired data is deleted. It lags behind {@link #now} after a forward jump, until that has
     * been confirmed.
     */
    default Instant confirmedNow() {
        return now();
    }

    /** Returns the time for a new record of the store. It may be earlier than {@link #now} while a node is starting. */
    default Instant recordTime() {
        return now();
    }

    /** Returns the highest time that {@link #now} has had, if it has certainly returned from there. Otherwise returns now. */
    default Instant highestTime() {
        return now();
    }

    /** Runs {@code task} once, {@code delay} from now, on the timer's thread: the task must not block. */
    Timer after(Duration delay, Runnable task);

    /**
     * Returns a view of this clock whose timers run on {@code loop}, if possible. Running a timer on the loop that
     * needs it avoids waking a second thread.
     */
    default Timers on(ScheduledExecutorService loop) {
        return this;
    }
}
