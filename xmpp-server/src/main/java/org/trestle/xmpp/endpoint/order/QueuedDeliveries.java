package org.trestle.xmpp.endpoint.order;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the deliveries to one recipient in the order in which they reached this node. They wait in two different queues
 * of the recipient's event loop: direct stanzas in its task queue, and archived messages in its queue for the log.
 * Thread-safe; the returned tasks must run on that loop.
 */
public final class QueuedDeliveries {
    private final AtomicInteger blockers = new AtomicInteger();
    private final AtomicReference<@Nullable Direct> lastDirect = new AtomicReference<>();

    /** A direct delivery, which runs once: in its own turn, or earlier if an archived message would overtake it. */
    private final class Direct implements Runnable {
        private @Nullable Runnable delivery;
        private volatile @Nullable Direct previous;

        Direct(Runnable delivery) {
            this.delivery = delivery;
        }

        @Override
        public void run() {
            Runnable pending = delivery;
            delivery = null;
            previous = null;
            lastDirect.compareAndSet(this, null);
            if (pending != null) {
                pending.run();
            }
        }
    }

    /** Returns whether a stanza that is already on the recipient's loop must be queued, to stay behind an earlier one. */
    public boolean mustQueue() {
        return blockers.get() > 0;
    }

    /**
     * Returns the task for the loop's task queue that makes a direct delivery.
     *
     * @param onLoop whether the caller is on the recipient's loop, and queues the stanza because of {@link #mustQueue}
     */
    public Runnable direct(Runnable delivery, boolean onLoop) {
        Direct task = new Direct(onLoop ? blocking(delivery) : delivery);
        Direct previous;
        do {
            previous = lastDirect.get();
            task.previous = previous;
        } while (!lastDirect.compareAndSet(previous, task));
        return task;
    }

    /** Returns the task for the loop's queue for the log that delivers an archived message. */
    public Runnable fromLog(Runnable delivery) {
        Direct before = lastDirect.get();
        Runnable task = blocking(delivery);
        return before == null
                ? task
                : () -> {
                    runThrough(before);
                    task.run();
                };
    }

    private Runnable blocking(Runnable delivery) {
        blockers.incrementAndGet();
        return () -> {
            blockers.decrementAndGet();
            delivery.run();
        };
    }

    private static void runThrough(Direct last) {
        Deque<Direct> oldestFirst = new ArrayDeque<>();
        for (Direct each = last; each != null; each = each.previous) {
            oldestFirst.addFirst(each);
        }
        oldestFirst.forEach(Direct::run);
    }
}
