package org.trestle.xmpp.endpoint.order;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a directly routed stanza behind the stanzas from the replicated log that were queued earlier for the same
 * recipient. Those may be delayed for batching, whereas a direct stanza is not. The opposite case needs no state,
 * because the queue of log deliveries never overtakes an earlier task of the event loop.
 */
public final class RecipientDeliverySequencer {
    /** A direct delivery that runs when {@code after} log deliveries have run. */
    private record Waiting(long after, long arrival, Runnable delivery) {}

    private static final Comparator<Waiting> ORDER =
            Comparator.comparingLong(Waiting::after).thenComparingLong(Waiting::arrival);

    /** Written only by the thread that applies the log. */
    private volatile long queued;
    /** Written only by the recipient's event loop, to which the remaining fields are confined. */
    private volatile long delivered;

    private @Nullable Queue<Waiting> waiting;
    private long arrivals;
    private boolean releasing;

    /** Counts a queued log delivery, which must call {@link #logDelivered}. Runs on the thread that applies the log. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes the field.
    public void logQueued() {
        queued++;
    }

    /** Counts a finished log delivery, and runs the direct deliveries that waited for it. Runs on the event loop. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes the field.
    public void logDelivered() {
        delivered++;
        release();
    }

    /** Returns the position that a direct stanza, which reaches this node now, has among log deliveries. Thread-safe. */
    public long position() {
        return queued;
    }

    /** Returns whether log deliveries before this position have not run yet. Thread-safe. */
    public boolean isBehindLog(long position) {
        return position > delivered;
    }

    /** Returns whether a direct stanza at this position may be delivered at once. Runs on the event loop. */
    public boolean isDue(long position) {
        return waiting == null && !isBehindLog(position);
    }

    /** Runs a direct delivery as soon as the log deliveries before its position have run. Runs on the event loop. */
    public void deliver(long position, Runnable delivery) {
        if (isDue(position)) {
            delivery.run();
            return;
        }
        if (waiting == null) {
            waiting = new PriorityQueue<>(ORDER);
        }
        waiting.add(new Waiting(position, arrivals++, delivery));
        release();
    }

    private void release() {
        Queue<Waiting> queue = waiting;
        if (queue == null || releasing) {
            return;
        }
        releasing = true;
        try {
            while (!queue.isEmpty() && !isBehindLog(queue.element().after)) {
                queue.remove().delivery.run();
            }
        } finally {
            releasing = false;
            waiting = queue.isEmpty() ? null : queue;
        }
    }
}
