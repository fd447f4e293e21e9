package org.trestle.base.loop;

import io.netty.channel.EventLoop;

/** An event loop whose activity other threads can see without waking it. Thread-safe. */
public interface MonitoredLoop extends EventLoop {
    /**
     * Returns whether the loop has finished all the work that it had before this call: the input that it has read, its
     * tasks and due timers, and the tasks that those have queued on it. If so, their effects are visible to the caller.
     */
    boolean isIdle();

    /** Queues a task without waking the loop. The loop runs it, in order, when it next has other work. */
    void lazyExecute(Runnable task);

    /** Returns the CPU time that the loop's thread has used. */
    long cpuNanos();
}
