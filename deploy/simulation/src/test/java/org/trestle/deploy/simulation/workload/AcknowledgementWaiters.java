package org.trestle.deploy.simulation.workload;

import java.util.ArrayDeque;
import java.util.Deque;

/** The tasks that wait until a cumulative acknowledgement reaches a position, which is a count of stanzas or a time. */
final class AcknowledgementWaiters {
    private record Waiter(long position, Runnable task) {}

    private final Deque<Waiter> waiters = new ArrayDeque<>();

    void add(long position, Runnable task) {
        waiters.add(new Waiter(position, task));
    }

    void acknowledge(long position) {
        while (!waiters.isEmpty() && waiters.element().position <= position) {
            waiters.remove().task.run();
        }
    }
}
