package org.trestle.cluster.liveness;

import java.util.concurrent.RejectedExecutionException;
import org.trestle.base.loop.ThreadSample;
import org.trestle.base.loop.WatchedThread;

/** A thread that runs the watchdog's tasks at once, unless it is blocked. */
final class FakeThread implements WatchedThread {
    boolean isBlocked;
    boolean hasEnded;
    boolean isIdle;
    boolean isRunnable;
    boolean usesDisk;
    long progress = 1;
    long cpuNanos;
    int probes;

    void resume() {
        isBlocked = false;
        progress++;
    }

    @Override
    public void execute(Runnable task) {
        probes++;
        if (hasEnded) {
            throw new RejectedExecutionException();
        }
        if (!isBlocked) {
            progress++;
            task.run();
        }
    }

    @Override
    public boolean isIdle() {
        return isIdle;
    }

    @Override
    public long progress() {
        return progress;
    }

    @Override
    public ThreadSample sample() {
        return new ThreadSample("loop-1", isRunnable, cpuNanos, () -> "in a test");
    }

    @Override
    public boolean usesDisk() {
        return usesDisk;
    }
}
