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
     * Runs {@code task} on the apply thread directly after the entry at {@code targetIndex} has been applied. If that
     * entry is already applied, the task is submitted to {@code applyThread} immediately.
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
