package org.trestle.base.loop;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.function.Supplier;

/**
 * The state of a thread at one moment.
 *
 * @param isRunnable false if the thread sleeps, or waits for a lock or a condition. A thread in a system call is runnable
 * @param stack describes where the thread is at the time of the call
 */
public record ThreadSample(String name, boolean isRunnable, long cpuNanos, Supplier<String> stack) {
    private static final int MAX_FRAMES = 64;

    /** Samples a thread of this process without stopping it. The ID is 0 for a thread that has not started. */
    public static ThreadSample of(long threadId) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        ThreadInfo info = threadId == 0 ? null : threads.getThreadInfo(threadId);
        if (info == null) {
            return new ThreadSample("unknown", false, 0, () -> "not running");
        }
        return new ThreadSample(
                info.getThreadName(),
                info.getThreadState() == Thread.State.RUNNABLE,
                threads.getThreadCpuTime(threadId),
                () -> stackOf(threadId));
    }

    private static String stackOf(long threadId) {
        ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(threadId, MAX_FRAMES);
        if (info == null) {
            return "not running";
        }
        StringBuilder text = new StringBuilder(info.getThreadState().name());
        if (info.getLockOwnerName() != null) {
            text.append(" for a lock of the thread ").append(info.getLockOwnerName());
        }
        for (StackTraceElement frame : info.getStackTrace()) {
            text.append(" at ").append(frame);
        }
        return text.toString();
    }
}
