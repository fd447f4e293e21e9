package org.trestle.xmpp.route.delivery;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.stanza.Message;

/**
 * Retains the archived messages that this node has submitted to the Raft log for sessions on other nodes, until those
 * nodes confirm that they have applied the log entries. If such a session is lost with its node, its messages are
 * routed again, to another session or to offline storage. {@link ReturnedStanzaHandler} does the same for messages that
 * are sent directly. Thread-safe.
 */
final class UnappliedMessages implements Directory.Listener, AutoCloseable {
    private static final String SUBJECT = "applied-index";
    private static final Duration CONFIRMATION_INTERVAL = Duration.ofMillis(50);

    /** Messages beyond this limit are not retained. Their recipients still find them in the archive. */
    private static final long MAX_BYTES = 16 << 20;

    private record Retained(Message message, long index, Instant at) {}

    private static final class SessionMessages {
        final Queue<Retained> messages = new ArrayDeque<>(4);

        /** The session's node, or null after that node has failed. */
        @Nullable
        NodeId node;
    }

    private final Cluster cluster;
    private final Timers timers;
    private final FailoverRouting failover;
    private final Subscription subscription;
    private final Object lock = new Object();
    private final Map<String, SessionMessages> bySession = new HashMap<>();

    /** The nodes that are being polled for their applied log index. */
    private final Set<NodeId> polled = new HashSet<>();

    private long bytes;

    UnappliedMessages(Cluster cluster, Timers timers, FailoverRouting failover) {
        this.cluster = cluster;
        this.timers = timers;
        this.failover = failover;
        this.subscription = cluster.directory().listen(this);
        cluster.rpc().register(SUBJECT, request -> appliedIndex());
    }

    private CompletionStage<byte[]> appliedIndex() {
        return cluster.hasValidLease()
                ? CompletableFuture.completedFuture(ByteBuffer.allocate(Long.BYTES)
                        .putLong(cluster.directory().appliedIndex())
                        .array())
                : CompletableFuture.failedFuture(new ClusterUnavailableException("this node has no valid lease"));
    }

    void add(Binding to, Message message, long index) {
        synchronized (lock) {
            if (bytes + message.footprint() > MAX_BYTES) {
                return;
            }
            bytes += message.footprint();
            SessionMessages session = bySession.computeIfAbsent(to.session(), first -> new SessionMessages());
            session.node = to.waiting() ? null : to.node();
            session.messages.add(new Retained(message, index, timers.now()));
            if (!to.waiting() && polled.add(to.node())) {
                pollLater(to.node());
            }
        }
    }

    private void pollLater(NodeId node) {
        timers.after(
                CONFIRMATION_INTERVAL,
                () -> cluster.rpc()
                        .call(node, SUBJECT, new byte[0])
                        .whenComplete((reply, failed) -> confirm(
                                node, failed == null ? ByteBuffer.wrap(reply).getLong() : 0)));
    }

    private void confirm(NodeId node, long applied) {
        synchronized (lock) {
            boolean more = false;
            for (SessionMessages session : bySession.values()) {
                if (node.equals(session.node)) {
                    while (!session.messages.isEmpty() && session.messages.element().index <= applied) {
                        bytes -= session.messages.remove().message.footprint();
                    }
                    more |= !session.messages.isEmpty();
                }
            }
            bySession.values().removeIf(session -> session.messages.isEmpty());
            if (more) {
                pollLater(node);
            } else {
                polled.remove(node);
            }
        }
    }

    @Override
    public void suspended(Binding before, Binding after) {
        synchronized (lock) {
            SessionMessages session = bySession.get(before.session());
            if (session != null) {
                session.node = null;
            }
        }
    }

    /**
     * Discards the retained messages of a session that has moved to another node. The state that moves with the session
     * already includes them.
     */
    @Override
    public void moved(Binding before, Binding after) {
        remove(before);
    }

    @Override
    public void unbound(Binding binding, Directory.Cause cause) {
        SessionMessages session = remove(binding);
        // Reroute only if the session's node was lost. A running node reroutes the messages of its ended sessions
        // itself.
        if (session != null && (binding.waiting() || cause == Directory.Cause.NODE_LOST)) {
            cluster.bus()
                    .loop()
                    .execute(() -> session.messages.forEach(each -> failover.rerouteUnacknowledged(
                            each.message, false, each.at, each.index, binding.session())));
        }
    }

    private @Nullable SessionMessages remove(Binding binding) {
        synchronized (lock) {
            SessionMessages session = bySession.remove(binding.session());
            if (session != null) {
                session.messages.forEach(each -> bytes -= each.message.footprint());
            }
            return session;
        }
    }

    @Override
    public void close() {
        subscription.close();
        synchronized (lock) {
            bySession.clear();
            bytes = 0;
        }
    }
}
