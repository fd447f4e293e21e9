package org.trestle.cluster.raft;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.Executor;

/**
 * Tracks the Raft index that the local state machine has applied, and the tasks that wait for a later index.
 * Thread-safe.
 */
final class AppliedIndex {
    private record Waiter(long index, Runnable task) {}

    private final Object lock = new Object();
    private final PriorityQueue<Waiter> waiters = new PriorityQueue<>(Comparator.comparingLong(Waiter::index));
    private volatile long index;

    long index() {
        return index;
    }

    /**
     * Runs {@code task} once the entry at {@code targetIndex} is applied. The apply thread runs it directly after that
     * entry, or is given it through {@code applyThread} if the entry is applied already.
     */
    void await(long targetIndex, Runnable task, Executor applyThread) {
        synchronized (lock) {
            if (index < targetIndex) {
                waiters.add(new Waiter(targetIndex, task));
                return;
            }
        }
        applyThread.execute(task);
    }

    void advance(long applied) {
        List<Runnable> ready = new ArrayList<>();
        synchronized (lock) {
            index = Math.max(index, applied);
            while (!waiters.isEmpty() && waiters.peek().index <= index) {
                ready.add(waiters.remove().task);
            }
        }
        ready.forEach(Runnable::run);
    }
}
