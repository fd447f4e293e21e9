package org.trestle.base.loop;

import java.util.concurrent.Executor;

/** A thread whose progress a watchdog can observe. Thread-safe. */
public interface WatchedThread extends Executor {
    /** Returns true only if the thread is known to have no work. */
    boolean isIdle();

    /** Returns a number that changes when the thread gets on with its work. It is 0 until the thread has started. */
    long progress();

    /** Returns what the thread is doing now. This costs far more than the other queries. */
    ThreadSample sample();

    /** Returns whether the thread reads or writes files, so that a wait in the kernel is a matter of the disk. */
    default boolean usesDisk() {
        return false;
    }
}
