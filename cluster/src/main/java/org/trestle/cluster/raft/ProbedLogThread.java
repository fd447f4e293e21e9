package org.trestle.cluster.raft;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.trestle.base.loop.ThreadSample;
import org.trestle.base.loop.WatchedThread;

/** A thread of Atomix, which does not count its own tasks. The tasks of the watchdog show that it makes progress. */
final class ProbedLogThread implements WatchedThread {
    private final Executor executor;
    private final LongSupplier work;
    private final AtomicLong probes = new AtomicLong();
    private volatile long threadId;

    /** @param work grows while the thread works through the queue ahead of a probe */
    ProbedLogThread(Executor executor, LongSupplier work) {
        this.executor = executor;
        this.work = work;
    }

    @Override
    public void execute(Runnable probe) {
        executor.execute(() -> {
            threadId = Thread.currentThread().threadId();
            probes.incrementAndGet();
            probe.run();
        });
    }

    @Override
    public boolean isIdle() {
        return false;
    }

    @Override
    public long progress() {
        return 1 + probes.get() + work.getAsLong();
    }

    @Override
    public ThreadSample sample() {
        return ThreadSample.of(threadId);
    }

    @Override
    public boolean usesDisk() {
        return true;
    }
}
