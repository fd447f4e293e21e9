package org.trestle.xmpp.endpoint.batch;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Waits for a round trip to other nodes that begins after the call. Concurrent callers share one. Thread-safe. */
public final class SharedBarrier {
    private final Consumer<Runnable> round;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean running = new AtomicBoolean();

    /** @param round performs one round trip, and then runs the callback that it is given */
    public SharedBarrier(Consumer<Runnable> round) {
        this.round = round;
    }

    public void await(Runnable task) {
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
