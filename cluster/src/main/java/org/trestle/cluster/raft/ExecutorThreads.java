package org.trestle.cluster.raft;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executor;

/** Learns the threads of single-threaded executors, which Atomix does not expose. Thread-safe. */
final class ExecutorThreads {
    private final Set<Thread> threads = new CopyOnWriteArraySet<>();

    void add(Executor executor) {
        executor.execute(() -> threads.add(Thread.currentThread()));
    }

    List<Thread> list() {
        return List.copyOf(threads);
    }
}
