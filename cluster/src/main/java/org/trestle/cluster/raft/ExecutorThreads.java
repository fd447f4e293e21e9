package org.trestle.cluster.raft;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Learns the threads of single-threaded executors, which Atomix does not expose. Thread-safe. */
final class ExecutorThreads {
    private final Set<Thread> threads = new CopyOnWriteArraySet<>();

    private final AtomicBoolean waking = new AtomicBoolean();
    private volatile @Nullable Executor eventLoop;

    void add(Executor executor) {
        executor.execute(() -> threads.add(Thread.currentThread()));
        if (executor instanceof EventLoopThreadContext) {
            eventLoop = executor;
        }
    }

    /**
     * Returns the threads, and wakes an event loop among them. An idle loop is runnable and uses no CPU time, so the caller could
     * otherwise not tell it from one that waits for the disk.
     */
    List<Thread> list() {
        Executor loop = eventLoop;
        if (loop != null && waking.compareAndSet(false, true)) {
            loop.execute(() -> waking.set(false));
        }
        return List.copyOf(threads);
    }
}
