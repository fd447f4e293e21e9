package org.trestle.xmpp.route.component;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.xmpp.endpoint.RoutingCharge;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RouteMeters;

/**
 * Buffers stanzas for a component that has no connection but is expected to reconnect shortly, because a draining node
 * has redirected it or it has lost its last connection unexpectedly. Each event loop has its own queue per component,
 * which preserves the order.
 */
final class ComponentReconnectBuffer implements ClusterSessionDirectory.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(ComponentReconnectBuffer.class);
    private static final int RECONNECT_TIMEOUT_SECONDS = 10;
    /** The buffer limit per event loop and component. Further stanzas are bounced. */
    private static final long MAX_QUEUE_BYTES = 8 << 20;

    private final ClusterSessionDirectory directory;
    private final DrainingNodes draining;
    private final Supplier<EventExecutor> loop;
    private final Consumer<Envelope> router;
    private final SessionMemoryBudgets memory;
    private final RouteMeters meters;
    /** The components that are expected to reconnect, with the seconds left to do so. */
    private final Map<String, Integer> reconnecting = new ConcurrentHashMap<>();

    private final Map<QueueKey, StanzaQueue> queues = new ConcurrentHashMap<>();
    /** For each component, the number of stanzas bounced since the last log message. */
    private final Map<String, Integer> bouncedCounts = new ConcurrentHashMap<>();

    private record QueueKey(String domain, EventExecutor loop) {}

    private static final class StanzaQueue {
        final List<Envelope> all = new ArrayList<>();
        final List<RoutingCharge> charges = new ArrayList<>();
        final Set<String> sequenceIds = new HashSet<>();
        long bytes;
        /**
         * Whether these stanzas must wait until older stanzas for the component have been confirmed, even if the
         * component is connected.
         */
        boolean isBlocked;
    }

    /**
     * @param loop returns the event loop of the calling thread
     * @param router routes a released stanza again
     */
    ComponentReconnectBuffer(
            ClusterSessionDirectory directory,
            DrainingNodes draining,
            Supplier<EventExecutor> loop,
            Consumer<Envelope> router,
            SessionMemoryBudgets memory,
            RouteMeters meters) {
        this.memory = memory;
        this.directory = directory;
        this.draining = draining;
        this.loop = loop;
        this.router = router;
        this.meters = meters;
    }

    boolean isReconnecting(String domain) {
        return !reconnecting.isEmpty() && reconnecting.containsKey(domain);
    }

    /** Starts waiting for a component that has lost a connection. Thread-safe. */
    void expectReconnect(String domain) {
        reconnecting.put(domain, RECONNECT_TIMEOUT_SECONDS);
    }

    /** Queues a stanza behind already buffered ones. Returns false if there are none, or there is no room. */
    boolean appendIfBuffering(String domain, Envelope envelope) {
        return !queues.isEmpty() && queues.containsKey(new QueueKey(domain, loop.get())) && buffer(domain, envelope);
    }

    /**
     * Buffers a stanza for a disconnected component. Returns false if the component is not expected to reconnect, or
     * there is no room.
     */
    boolean buffer(String domain, Envelope envelope) {
        EventExecutor here = loop.get();
        QueueKey key = new QueueKey(domain, here);
        if (!here.inEventLoop() || !(isReconnecting(domain) || queues.containsKey(key))) {
            return false;
        }
        StanzaQueue queue = queues.computeIfAbsent(key, known -> new StanzaQueue());
        if (!add(domain, queue, envelope)) {
            return false;
        }
        if (!isReconnecting(domain) && !queue.isBlocked) {
            // The component reconnected while this stanza was being buffered. Deliver the queue now, because no later
            // event would do so.
            release(key, false);
        }
        return true;
    }

    /**
     * Buffers a stanza until {@link #drain} is called, because it must not overtake older stanzas that have no delivery
     * receipt yet. Returns false if there is no room. Must be called on an event loop.
     */
    boolean block(String domain, Envelope envelope) {
        StanzaQueue queue = queues.computeIfAbsent(new QueueKey(domain, loop.get()), known -> new StanzaQueue());
        queue.isBlocked = true;
        return add(domain, queue, envelope);
    }

    /** Returns whether this event loop has buffered a stanza of the sender. */
    boolean holds(String sequenceId) {
        return !queues.isEmpty()
                && queues.entrySet().stream()
                        .anyMatch(queue -> queue.getKey().loop().inEventLoop()
                                && queue.getValue().sequenceIds.contains(sequenceId));
    }

    /** Removes and returns the stanzas that this event loop has buffered for the component. */
    List<Envelope> drain(String domain) {
        StanzaQueue queue = queues.isEmpty() ? null : remove(new QueueKey(domain, loop.get()));
        return queue == null ? List.of() : queue.all;
    }

    private @Nullable StanzaQueue remove(QueueKey key) {
        StanzaQueue queue = queues.remove(key);
        if (queue != null) {
            queue.charges.forEach(RoutingCharge::release);
        }
        return queue;
    }

    private boolean add(String domain, StanzaQueue queue, Envelope envelope) {
        RoutingCharge charge = envelope.tryCharge(memory, queue.bytes, MAX_QUEUE_BYTES);
        if (charge == null) {
            recordBounced(domain, 1);
            return false;
        }
        queue.bytes += charge.bytes();
        queue.charges.add(charge);
        queue.all.add(envelope);
        queue.sequenceIds.add(envelope.sequenceId());
        return true;
    }

    @Override
    public void detached(ComponentConnectionEntry attachment, ClusterSessionDirectory.Cause cause) {
        boolean isExpected = cause != ClusterSessionDirectory.Cause.CLOSED || draining.contains(attachment.node());
        if (isExpected && directory.active(attachment.domain()) == null) {
            expectReconnect(attachment.domain());
        }
    }

    @Override
    public void attached(ComponentConnectionEntry attachment) {
        if (!reconnecting.isEmpty() && reconnecting.remove(attachment.domain()) != null) {
            release(attachment.domain(), false);
        }
    }

    /** Stops waiting for components that have not reconnected in time. Called about once a second. */
    void tick() {
        for (String domain : List.copyOf(bouncedCounts.keySet())) {
            Integer count = bouncedCounts.remove(domain);
            if (count != null) {
                LOG.warn(
                        "component={} did not reconnect within {} s, or its buffer was full: {} stanzas for it were returned to "
                                + "their senders; a second connection to another node would prevent this",
                        domain,
                        RECONNECT_TIMEOUT_SECONDS,
                        count);
            }
        }
        for (String domain : reconnecting.keySet()) {
            if (reconnecting.computeIfPresent(domain, (one, left) -> left > 1 ? left - 1 : null) == null) {
                release(domain, true);
            }
        }
    }

    private void recordBounced(String domain, int count) {
        bouncedCounts.merge(domain, count, Integer::sum);
        meters.componentUnavailable(count);
    }

    private void release(String domain, boolean timedOut) {
        for (QueueKey key : queues.keySet()) {
            if (key.domain().equals(domain)) {
                release(key, timedOut);
            }
        }
    }

    private void release(QueueKey key, boolean timedOut) {
        try {
            key.loop().execute(() -> {
                StanzaQueue queue = remove(key);
                if (queue != null) {
                    if (timedOut && directory.active(key.domain()) == null) {
                        recordBounced(key.domain(), queue.all.size());
                    }
                    queue.all.forEach(router);
                }
            });
        } catch (RejectedExecutionException stopped) {
            remove(key);
        }
    }
}
