package org.trestle.xmpp.route.component;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Budget;
import org.trestle.xmpp.endpoint.SessionMemory;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.RoutingFrameSender;

/**
 * Keeps the stanzas sent to component connections on other nodes until those nodes confirm the write to the component's
 * socket. If a connection is lost first, its unconfirmed stanzas are resent in order to the next connection, and newer
 * stanzas wait behind them.
 */
final class ComponentResendQueue {
    /**
     * After this many seconds without a receipt, it is considered unknown whether the component has received a stanza.
     */
    private static final int RECEIPT_TIMEOUT_SECONDS = 10;

    /** The limit of the unconfirmed stanzas of one event loop for one connection. */
    private static final long MAX_UNCONFIRMED_BYTES = 32 << 20;

    /** Routes a stanza again, avoiding the connection {@code excludedConnection}. */
    interface Rerouter {
        void route(String domain, Envelope envelope, @Nullable String excludedConnection);
    }

    /**
     * The stanzas that one event loop has sent to one connection. Confined to that loop, except for the fields that
     * receipts and the timer update.
     */
    private static final class ConnectionQueue {
        final long id;
        final EventExecutor loop;
        final ComponentConnectionEntry to;
        final Budget budget;
        /** The stanzas without a receipt, oldest first. */
        final Deque<Envelope> unconfirmed = new ArrayDeque<>();

        long unconfirmedBytes;

        /** The number of confirmed stanzas that were removed from the queue. */
        int settled;

        volatile int written;
        /** Whether newer stanzas are blocked until this queue is empty. */
        volatile boolean awaited;

        int secondsWithoutReceipt;

        ConnectionQueue(long id, EventExecutor loop, ComponentConnectionEntry to, Budget budget) {
            this.budget = budget;
            this.id = id;
            this.loop = loop;
            this.to = to;
        }

        boolean isSettled() {
            for (int lastQueueNumber = written; settled - lastQueueNumber < 0; settled++) {
                release(unconfirmed.remove().stanza().footprint());
            }
            return unconfirmed.isEmpty();
        }

        void release(long bytes) {
            unconfirmedBytes -= bytes;
            budget.release(bytes);
        }
    }

    private final Directory directory;
    private final RoutingFrameSender link;
    private final ComponentReconnectBuffer reconnectBuffer;
    private final SessionMemory memory;
    private final Rerouter rerouter;
    private final Consumer<Envelope> onUnknownOutcome;
    private final Map<Long, ConnectionQueue> queues = new ConcurrentHashMap<>();
    /** A random value that distinguishes this process's queue IDs from those of earlier processes on this node. */
    private final int processId = ThreadLocalRandom.current().nextInt();

    private final AtomicInteger lastQueueNumber = new AtomicInteger();
    private volatile boolean fenced;

    /** The current queue for each component domain, per event loop. */
    private final FastThreadLocal<Map<String, ConnectionQueue>> currentQueues = new FastThreadLocal<>() {
        @Override
        protected Map<String, ConnectionQueue> initialValue() {
            return new HashMap<>();
        }
    };

    /** @param onUnknownOutcome handles a stanza whose delivery outcome cannot be determined */
    ComponentResendQueue(
            Directory directory,
            RoutingFrameSender link,
            ComponentReconnectBuffer reconnectBuffer,
            SessionMemory memory,
            Rerouter rerouter,
            Consumer<Envelope> onUnknownOutcome) {
        this.memory = memory;
        this.reconnectBuffer = reconnectBuffer;
        this.directory = directory;
        this.link = link;
        this.rerouter = rerouter;
        this.onUnknownOutcome = onUnknownOutcome;
    }

    /** Returns whether this process created the queue, and is therefore responsible for its stanzas. */
    boolean isOwn(long queue) {
        return (int) (queue >> Integer.SIZE) == processId;
    }

    /**
     * Returns whether this event loop has unconfirmed stanzas for a connection other than the active one. They may have
     * to be resent, so newer stanzas must wait.
     */
    boolean hasUnconfirmedElsewhere(String domain, @Nullable ComponentConnectionEntry active) {
        ConnectionQueue queue = currentQueues.get().get(domain);
        return queue != null
                && (active == null || !active.connection().equals(queue.to.connection()))
                && !queue.isSettled();
    }

    /**
     * Arranges for the stanzas that wait behind this event loop's unconfirmed stanzas for a component to be routed as
     * soon as those have been confirmed.
     */
    void await(String domain) {
        ConnectionQueue queue = currentQueues.get().get(domain);
        if (queue != null) {
            queue.awaited = true;
            unblockIfSettled(queue); // The receipt may already have arrived.
        }
    }

    /** The outcome of {@link #send}. */
    enum Outcome {
        SENT,
        /**
         * The link or the queue has no room for a stanza of the sender's priority. The caller must bounce the stanza,
         * and must not try another connection of the component.
         */
        REFUSED,
        /** The bus has not accepted the stanza. */
        UNREACHABLE
    }

    /** Sends a stanza to a connection on another node. */
    Outcome send(ComponentConnectionEntry to, Envelope envelope) {
        ConnectionQueue queue = currentQueues.get().get(to.domain());
        if (queue == null || !queue.to.connection().equals(to.connection())) {
            queue = new ConnectionQueue(
                    (long) processId << Integer.SIZE | lastQueueNumber.incrementAndGet(),
                    link.loop(),
                    to,
                    memory.routing());
            currentQueues.get().put(to.domain(), queue);
            queues.put(queue.id, queue);
        }
        queue.isSettled();
        int size = envelope.stanza().footprint();
        if (!link.admits(to.node(), envelope)
                || !memory.tryAcquireRouting(
                        size, envelope.priority(), queue.unconfirmedBytes, MAX_UNCONFIRMED_BYTES)) {
            return Outcome.REFUSED;
        }
        queue.unconfirmedBytes += size;
        if (!link.send(to, envelope, queue.id, queue.settled + queue.unconfirmed.size() + 1)) {
            queue.release(size);
            return Outcome.UNREACHABLE;
        }
        queue.unconfirmed.add(envelope);
        return Outcome.SENT;
    }

    /** Applies the receipts from another node. Thread-safe. */
    void written(Frame.Receipts receipts) {
        receipts.numbersByQueue().forEach((id, number) -> {
            ConnectionQueue queue = queues.get(id);
            if (queue != null) {
                queue.written = number;
                if (queue.awaited) {
                    queue.loop.execute(() -> unblockIfSettled(queue));
                }
            }
        });
    }

    private void unblockIfSettled(ConnectionQueue queue) {
        if (queue.awaited && queue.isSettled()) {
            unblock(queue);
        }
    }

    /** Routes the stanzas that were blocked behind this queue. */
    private void unblock(ConnectionQueue queue) {
        queue.awaited = false;
        currentQueues.get().remove(queue.to.domain(), queue);
        reconnectBuffer.drain(queue.to.domain()).forEach(each -> rerouter.route(queue.to.domain(), each, null));
    }

    /** Resends the unconfirmed stanzas of a closed connection, whose receipts have all arrived. Thread-safe. */
    void resendUnconfirmed(String connection) {
        resendUnconfirmed(queue -> queue.to.connection().equals(connection));
    }

    /**
     * Resends the unconfirmed stanzas for the connections of a lost node, from which no more receipts will arrive.
     * Thread-safe.
     */
    void nodeLost(NodeId node) {
        resendUnconfirmed(queue -> {
            boolean isLost = queue.to.node().equals(node) && !isAttached(queue);
            if (isLost && directory.active(queue.to.domain()) == null) {
                // Start buffering for the component first, so that the resent stanzas are not bounced.
                reconnectBuffer.expectReconnect(queue.to.domain());
            }
            return isLost;
        });
    }

    private void resendUnconfirmed(Predicate<ConnectionQueue> which) {
        for (ConnectionQueue queue : queues.values()) {
            if (which.test(queue)) {
                queue.loop.execute(
                        () -> end(queue, each -> rerouter.route(queue.to.domain(), each, queue.to.connection())));
            }
        }
    }

    private boolean isAttached(ConnectionQueue queue) {
        return directory.attachments(queue.to.domain()).contains(queue.to);
    }

    private void end(ConnectionQueue queue, Consumer<Envelope> unconfirmedHandler) {
        if (queues.remove(queue.id, queue)) {
            queue.isSettled();
            List<Envelope> left = List.copyOf(queue.unconfirmed);
            queue.unconfirmed.clear();
            queue.release(queue.unconfirmedBytes);
            queue.written = queue.settled;
            currentQueues.get().remove(queue.to.domain(), queue);
            List<Envelope> newer = reconnectBuffer.drain(queue.to.domain());
            left.forEach(unconfirmedHandler);
            newer.forEach(each -> rerouter.route(queue.to.domain(), each, null));
        }
    }

    /** Times out the queues whose receipts do not arrive. Called about once a second. */
    void tick() {
        for (ConnectionQueue queue : queues.values()) {
            queue.loop.execute(() -> releaseConfirmed(queue));
            boolean isConnected = isAttached(queue);
            queue.secondsWithoutReceipt = isConnected && !queue.awaited ? 0 : queue.secondsWithoutReceipt + 1;
            if (queue.secondsWithoutReceipt > RECEIPT_TIMEOUT_SECONDS) {
                queue.secondsWithoutReceipt = 0;
                // If the connection still exists, it may yet write its unconfirmed stanzas. Keep them in the queue, and
                // release only the newer stanzas that wait behind them.
                queue.loop.execute(isConnected ? () -> unblock(queue) : () -> end(queue, onUnknownOutcome));
            }
        }
    }

    /**
     * Removes the confirmed stanzas from a queue. Without this periodic call, an idle queue would keep them until the
     * next stanza is sent.
     */
    private void releaseConfirmed(ConnectionQueue queue) {
        if (queues.containsKey(queue.id)) {
            queue.isSettled();
        }
    }

    /**
     * Records whether this node is serving. When the node recovers from fencing, all unconfirmed stanzas are passed to
     * the handler for stanzas with an unknown outcome. Thread-safe.
     */
    void serving(boolean now) {
        if (now && fenced) {
            queues.values().forEach(queue -> queue.loop.execute(() -> end(queue, onUnknownOutcome)));
        }
        fenced = !now;
    }
}
