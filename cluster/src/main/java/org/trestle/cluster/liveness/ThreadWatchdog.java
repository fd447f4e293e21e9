package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.trestle.base.loop.ThreadSample;
import org.trestle.base.loop.WatchedThread;

/**
 * Finds threads that have work but make no progress, because they are blocked or run in an endless loop.
 *
 * <p>The watchdog counts samples and reads no clock, so a pause of the whole process does not count. A thread that is starved
 * of CPU time is runnable, and still gets a little between the samples of the watchdog's own thread. It is therefore not blocked,
 * and is judged by the CPU time that it has used. Confined to the control executor.
 */
final class ThreadWatchdog {
    /** Nodes exchange the ordinals, so new constants must be appended. */
    enum Condition {
        HEALTHY,
        /** A thread has used up half of its time. */
        SUSPECTED,
        /** A thread has used up its time, and the threads have not worked for a lease since. */
        STUCK
    }

    /** An event loop shows no progress while it handles one round of input, which can take seconds of CPU time in a storm. */
    private static final int MAX_CPU_LEASES = 5;

    private final List<Watch> watches;
    private final Consumer<ThreadSample> onStuck;
    private final long maxBlockedNanos;
    private final long maxCpuNanos;
    private final long probationNanos;
    private Condition condition = Condition.HEALTHY;
    private String stuckThread = "";
    private long healthyNanos;

    /** @param onStuck receives a thread once when it has become stuck */
    ThreadWatchdog(List<? extends WatchedThread> threads, Duration lease, Consumer<ThreadSample> onStuck) {
        this.watches = threads.stream().map(Watch::new).toList();
        this.onStuck = onStuck;
        maxBlockedNanos = lease.toNanos() * 3 / 2;
        maxCpuNanos = lease.toNanos() * MAX_CPU_LEASES;
        probationNanos = lease.toNanos();
    }

    /** Samples all threads, and returns their condition. The caller does this once per {@code interval}. */
    Condition sample(Duration interval) {
        Condition worst = Condition.HEALTHY;
        for (Watch watch : watches) {
            watch.sample(interval.toNanos());
            worst = watch.condition.compareTo(worst) > 0 ? watch.condition : worst;
        }
        healthyNanos = worst == Condition.HEALTHY ? Math.min(healthyNanos + interval.toNanos(), probationNanos) : 0;
        if (condition != Condition.STUCK || healthyNanos == probationNanos) {
            condition = worst;
        }
        return condition;
    }

    /** Returns the name of the thread that was the first to become stuck, while the condition is {@link Condition#STUCK}. */
    String stuckThread() {
        return stuckThread;
    }

    private void found(ThreadSample thread) {
        if (condition != Condition.STUCK) {
            condition = Condition.STUCK;
            stuckThread = thread.name();
        }
        onStuck.accept(thread);
    }

    private final class Watch {
        private final WatchedThread thread;
        private Condition condition = Condition.HEALTHY;
        private long progress;
        private boolean isProbed;
        private long firstCpuNanos;
        private long lastCpuNanos;
        private long blockedNanos;

        Watch(WatchedThread thread) {
            this.thread = thread;
        }

        void sample(long intervalNanos) {
            long before = progress;
            progress = thread.progress();
            if (progress != before || progress == 0 || (!isProbed && thread.isIdle())) {
                isProbed = false;
                condition = Condition.HEALTHY;
            } else if (!isProbed) {
                // The thread may merely have no reason to wake up. From now on, it certainly has work.
                isProbed = true;
                firstCpuNanos = thread.sample().cpuNanos();
                lastCpuNanos = firstCpuNanos;
                blockedNanos = intervalNanos;
                probe();
            } else if (condition != Condition.STUCK) {
                judge(thread.sample(), intervalNanos);
            }
        }

        private void probe() {
            try {
                thread.execute(() -> {});
            } catch (RejectedExecutionException terminated) {
                // A thread that has ended makes no progress either, which the next samples show.
            }
        }

        private void judge(ThreadSample now, long intervalNanos) {
            // A thread that waits for its disk is left to the DiskStallDetector, whose timeout the operator can raise.
            boolean isBlocked = !now.isRunnable() || (now.cpuNanos() == lastCpuNanos && !thread.usesDisk());
            blockedNanos = isBlocked ? blockedNanos + intervalNanos : 0;
            lastCpuNanos = now.cpuNanos();
            long usedNanos = lastCpuNanos - firstCpuNanos;
            if (blockedNanos >= maxBlockedNanos || usedNanos >= maxCpuNanos) {
                condition = Condition.STUCK;
                found(now);
            } else if (blockedNanos >= maxBlockedNanos / 2 || usedNanos >= maxCpuNanos / 2) {
                condition = Condition.SUSPECTED;
            }
        }
    }
}
