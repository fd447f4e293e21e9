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
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.xmpp.endpoint.RoutingCharge;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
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

    /**
     * The maximum total size of the stanzas that one event loop has sent to one component connection without getting a
     * delivery receipt.
     */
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
        /** The stanzas without a receipt, oldest first. */
        final Deque<Envelope> unconfirmed = new ArrayDeque<>();

        /** The memory of the stanzas without a receipt, in the same order. */
        final Deque<RoutingCharge> charges = new ArrayDeque<>();

        long unconfirmedBytes;

        /** The number of stanzas that were removed from the queue after their delivery receipt had arrived. */
        int settled;

        volatile int written;
        /**
         * Whether newer stanzas for the component are waiting until all stanzas in this queue have a delivery receipt.
         */
        volatile boolean awaited;

        int secondsWithoutReceipt;

        /** For how long the queue has had stanzas, but no new receipt. */
        int stalledSeconds;

        ConnectionQueue(long id, EventExecutor loop, ComponentConnectionEntry to) {
            this.id = id;
            this.loop = loop;
            this.to = to;
        }

        boolean isSettled() {
            for (int lastQueueNumber = written; settled - lastQueueNumber < 0; settled++) {
                unconfirmed.remove();
                stalledSeconds = 0;
                release(charges.remove());
            }
            return unconfirmed.isEmpty();
        }

        void release(RoutingCharge charge) {
            unconfirmedBytes -= charge.bytes();
            charge.release();
        }
    }

    private final ClusterSessionDirectory directory;
    private final RoutingFrameSender link;
    private final ComponentReconnectBuffer reconnectBuffer;
    private final SessionMemoryBudgets memory;
    private final Rerouter rerouter;
    private final Consumer<Envelope> onUnknownOutcome;
    private final Map<Long, ConnectionQueue> queues = new ConcurrentHashMap<>();
    /** A random value that distinguishes this process's queue IDs from those of earlier processes on this node. */
    private final int processId = ThreadLocalRandom.current().nextInt();

    private final AtomicInteger lastQueueNumber = new AtomicInteger();
    private volatile boolean fenced;

    /**
     * For each event loop, maps a component's domain to the resend queue that the loop currently uses for that
     * component.
     */
    private final FastThreadLocal<Map<String, ConnectionQueue>> currentQueues = new FastThreadLocal<>() {
        @Override
        protected Map<String, ConnectionQueue> initialValue() {
            return new HashMap<>();
        }
    };

    /** @param onUnknownOutcome handles a stanza whose delivery outcome cannot be determined */
    ComponentResendQueue(
            ClusterSessionDirectory directory,
            RoutingFrameSender link,
            ComponentReconnectBuffer reconnectBuffer,
            SessionMemoryBudgets memory,
            Rerouter rerouter,
            Consumer<Envelope> onUnknownOutcome) {
        this.memory = memory;
        this.reconnectBuffer = reconnectBuffer;
        this.directory = directory;
        this.link = link;
        this.rerouter = rerouter;
        this.onUnknownOutcome = onUnknownOutcome;
    }

    /**
     * Returns whether the resend queue with this ID was created by this process, and not before a restart. Only then
     * can this process resend the queue's stanzas.
     */
    boolean isOwn(long queue) {
        return (int) (queue >> Integer.SIZE) == processId;
    }

    /**
     * Returns whether this event loop still awaits delivery receipts from a connection that is no longer the
     * component's active one. The stanzas without a receipt may have to be resent, so newer stanzas must wait.
     */
    boolean hasUnconfirmedElsewhere(String domain, @Nullable ComponentConnectionEntry active) {
        ConnectionQueue queue = currentQueues.get().get(domain);
        return queue != null
                && (active == null || !active.connection().equals(queue.to.connection()))
                && !queue.isSettled();
    }

    /**
     * Records that newer stanzas for a component are blocked. They are routed as soon as delivery receipts have arrived
     * for all stanzas that this event loop sent to the component earlier.
     */
    void await(String domain) {
        ConnectionQueue queue = currentQueues.get().get(domain);
        if (queue != null) {
            queue.awaited = true;
            unblockIfSettled(queue); // The last delivery receipt may have arrived before the flag was set.
        }
    }

    /** The outcome of {@link #send}. */
    enum Outcome {
        SENT,
        /**
         * There is no room for a stanza of the sender's priority, either on the connection to the other node or in the
         * resend queue. The caller must bounce the stanza, and must not try another connection of the component.
         */
        REFUSED,
        /** The stanza was not sent, because the node bus could not send it to the node of the component connection. */
        UNREACHABLE
    }

    /** Sends a stanza to a connection on another node. */
    Outcome send(ComponentConnectionEntry to, Envelope envelope) {
        ConnectionQueue queue = currentQueues.get().get(to.domain());
        if (queue == null || !queue.to.connection().equals(to.connection())) {
            queue = new ConnectionQueue(
                    (long) processId << Integer.SIZE | lastQueueNumber.incrementAndGet(), link.loop(), to);
            currentQueues.get().put(to.domain(), queue);
            queues.put(queue.id, queue);
        }
        queue.isSettled();
        RoutingCharge charge = link.admits(to.node(), envelope)
                ? envelope.tryCharge(memory, queue.unconfirmedBytes, MAX_UNCONFIRMED_BYTES)
                : null;
        if (charge == null) {
            return Outcome.REFUSED;
        }
        queue.unconfirmedBytes += charge.bytes();
        if (!link.send(to, envelope, queue.id, queue.settled + queue.unconfirmed.size() + 1)) {
            queue.release(charge);
            return Outcome.UNREACHABLE;
        }
        queue.unconfirmed.add(envelope);
        queue.charges.add(charge);
        return Outcome.SENT;
    }

    /**
     * Returns whether this event loop keeps a stanza of the sender for a connection that is gone or, up to a sequence
     * number, for one that may be closing. A component that merely does not read must not keep the sender from
     * being acknowledged for long.
     */
    boolean mayResend(String sequenceId, int upToNumber) {
        for (ConnectionQueue queue : queues.values()) {
            if (!queue.loop.inEventLoop() || queue.isSettled()) {
                continue;
            }
            boolean isGone = !isAttached(queue);
            if ((isGone || queue.stalledSeconds <= ClosingConnectionBuffer.TIMEOUT_SECONDS)
                    && queue.unconfirmed.stream()
                            .anyMatch(each -> each.sequenceId().equals(sequenceId)
                                    && (isGone || each.sequenceNumber() - upToNumber <= 0))) {
                return true;
            }
        }
        return false;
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

    /** Routes the newer stanzas for the component that were waiting for this queue's delivery receipts. */
    private void unblock(ConnectionQueue queue) {
        queue.awaited = false;
        currentQueues.get().remove(queue.to.domain(), queue);
        reconnectBuffer.drain(queue.to.domain()).forEach(each -> rerouter.route(queue.to.domain(), each, null));
    }

    /**
     * Resends the stanzas that a closed component connection has not confirmed. Called when no more delivery receipts
     * can arrive for that connection. Thread-safe.
     */
    void resendUnconfirmed(String connection) {
        resendUnconfirmed(queue -> queue.to.connection().equals(connection));
    }

    /**
     * Resends the stanzas that were sent to component connections on a lost node and have no delivery receipt.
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
            queue.charges.forEach(queue::release);
            queue.charges.clear();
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
                // The delivery receipts are overdue. A connection that still exists may yet write the unconfirmed
                // stanzas, so keep those and route only the newer stanzas that were waiting for them. If the connection
                // is gone, their outcome is unknown.
                queue.loop.execute(isConnected ? () -> unblock(queue) : () -> end(queue, onUnknownOutcome));
            }
        }
    }

    /**
     * Removes the confirmed stanzas from a queue. Without this periodic call, an idle queue would keep them until the
     * next stanza is sent.
     */
    private void releaseConfirmed(ConnectionQueue queue) {
        if (queues.containsKey(queue.id) && !queue.isSettled()) {
            queue.stalledSeconds++;
        }
    }

    /**
     * Records whether this node is serving. When the node recovers from fencing, it cannot know whether its unconfirmed
     * stanzas were delivered, so it passes them all to the {@code onUnknownOutcome} handler. Thread-safe.
     */
    void serving(boolean now) {
        if (now && fenced) {
            queues.values().forEach(queue -> queue.loop.execute(() -> end(queue, onUnknownOutcome)));
        }
        fenced = !now;
    }
}
