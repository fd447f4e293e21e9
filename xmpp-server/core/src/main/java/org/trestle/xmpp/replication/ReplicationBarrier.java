package org.trestle.xmpp.replication;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Waits until other nodes have acknowledged everything that this node has sent to them. Concurrent callers share one
 * round trip. Thread-safe.
 */
final class ReplicationBarrier {
    private final Consumer<Runnable> round;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean running = new AtomicBoolean();

    /**
     * Creates a barrier.
     *
     * @param round performs one round trip to the other nodes. It runs the callback that it is given once those nodes
     *     have acknowledged everything that this node had sent before.
     */
    ReplicationBarrier(Consumer<Runnable> round) {
        this.round = round;
    }

    void await(Runnable task) {
        waiting.add(task);
        startRound();
    }

    private void startRound() {
        if (waiting.isEmpty() || !running.compareAndSet(false, true)) {
            return;
        }
        List<Runnable> now = new ArrayList<>();
        for (Runnable next = waiting.poll(); next != null; next = waiting.poll()) {
            now.add(next);
        }
        round.accept(() -> {
            running.set(false);
            now.forEach(Runnable::run);
            startRound();
        });
    }
}
