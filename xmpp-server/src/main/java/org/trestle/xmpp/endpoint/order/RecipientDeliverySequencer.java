package org.trestle.xmpp.endpoint.order;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the deliveries to one recipient in the order in which they reached this node. The order could otherwise be
 * lost, because the recipient's event loop has two queues: its task queue for directly routed stanzas, and a separate
 * queue for archived messages from the replicated log. Thread-safe; the returned tasks must run on that loop.
 */
public final class RecipientDeliverySequencer {
    private final AtomicInteger blockers = new AtomicInteger();
    private final AtomicReference<@Nullable Direct> lastDirect = new AtomicReference<>();

    /**
     * The delivery of a directly routed stanza. It runs exactly once: either from the event loop's task queue, or
     * earlier, just before an archived message that arrived after it is delivered.
     */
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

    /**
     * Returns whether earlier deliveries to the recipient are still queued. If so, a caller on the recipient's event
     * loop must also queue its stanza instead of delivering it at once.
     */
    public boolean mustQueue() {
        return blockers.get() > 0;
    }

    /**
     * Wraps the delivery of a directly routed stanza in a task, which the caller adds to the event loop's task queue.
     *
     * @param onLoop whether the caller already runs on the recipient's event loop, and queues the stanza only because
     *     {@link #mustQueue} returned true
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

    /**
     * Wraps the delivery of an archived message in a task, which the caller adds to the event loop's queue for
     * deliveries from the replicated log. The task first delivers any direct stanzas that arrived earlier.
     */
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
