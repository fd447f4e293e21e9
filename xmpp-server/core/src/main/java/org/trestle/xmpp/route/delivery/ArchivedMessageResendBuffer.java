package org.trestle.xmpp.route.delivery;

import io.netty.channel.EventLoop;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.session.FailoverRouting;

/**
 * Retains archived messages for sessions on other nodes (see {@link CommittedMessageDispatcher#isRetainedHere}), until those
 * nodes confirm that they have applied the log entries and replicated the deliveries. A node that has confirmed an entry is responsible
 * for its message, even if the session has ended. If the node is lost or fenced before it confirms, the messages of its
 * ended sessions are routed again, to another session or to offline storage. {@link ReturnedStanzaHandler} does the same
 * for messages that are sent directly. A message for several sessions is routed again only if none of them has received
 * it. Thread-safe.
 */
final class ArchivedMessageResendBuffer implements ClusterSessionDirectory.Listener, AutoCloseable {
    private static final String SUBJECT = "applied-range";
    private static final Duration CONFIRMATION_INTERVAL = Duration.ofMillis(50);
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(400);

    /** Beyond this limit, only a message's addresses and ID are retained, so that its sender can get an error instead. */
    private static final long MAX_CONTENT_BYTES = 14 << 20;

    /** Beyond this limit, the sender gets that error at once. */
    private static final long MAX_BYTES = 16 << 20;

    private static final class Retained {
        final Message message;
        final boolean hasContent;
        final long index;
        final Instant at;

        /** The sessions that may still receive the message. */
        final List<SessionMessages> receivers = new ArrayList<>(1);

        Retained(Message message, boolean hasContent, long index, Instant at) {
            this.message = message;
            this.hasContent = hasContent;
            this.index = index;
            this.at = at;
        }
    }

    private static final class SessionMessages {
        final String id;
        final Queue<Retained> messages = new ArrayDeque<>(4);

        /** The session's node, or null after that node has failed. */
        @Nullable
        NodeId node;

        /** Whether the session has been removed from the session directory. */
        boolean hasEnded;

        SessionMessages(String id) {
            this.id = id;
        }
    }

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final LogDeliveryQueue fromLog;
    private final Timers timers;
    private final FailoverRouting failover;
    private final StanzaBouncer bounces;
    private final ListenerRegistration subscription;
    private final Object lock = new Object();
    private final Map<String, SessionMessages> bySession = new HashMap<>();

    /** The nodes that are being polled for their applied log index. */
    private final Set<NodeId> polled = new HashSet<>();

    private long bytes;

    /** The applied log index at the moment when this node's previous epoch ended, or 0. */
    private volatile long ownEpochEndIndex;

    ArchivedMessageResendBuffer(RouterDependencies dependencies, FailoverRouting failover, StanzaBouncer bounces) {
        this.cluster = dependencies.cluster();
        this.endpoints = dependencies.endpoints();
        this.fromLog = dependencies.delivery().fromLog();
        this.timers = dependencies.timers();
        this.failover = failover;
        this.bounces = bounces;
        this.subscription = cluster.directory().listen(this);
        cluster.rpc()
                .register(
                        SUBJECT,
                        request -> request.length > 0
                                ? confirmedRange()
                                : confirmedRange()
                                        .thenCompose(range -> replicated().thenApply(done -> range)));
    }

    /** Completes when the event loops have run the deliveries that are queued now, and the standby has the results. */
    private CompletionStage<Void> replicated() {
        List<CompletableFuture<Void>> loops = new ArrayList<>();
        for (EventLoop loop : endpoints.loops()) {
            CompletableFuture<Void> acknowledged = new CompletableFuture<>();
            loops.add(acknowledged);
            // The inner task runs behind the one that sends the loop's replication records.
            Runnable visit = () -> fromLog.afterQueued(
                    loop, 0, () -> loop.execute(() -> cluster.bus().onAcknowledged(() -> acknowledged.complete(null))));
            if (fromLog.hasQueued(loop)) {
                visit.run();
            } else if (!cluster.bus().visitUnlessSettled(loop, node -> false, visit)) {
                acknowledged.complete(null);
            }
        }
        return CompletableFuture.allOf(loops.toArray(CompletableFuture[]::new));
    }

    /**
     * Returns the log entries whose messages this node has handled: those after the end of its previous epoch, up to its
     * applied index. It may have applied earlier entries while it was fenced, without delivering their messages.
     */
    private CompletionStage<byte[]> confirmedRange() {
        return cluster.hasValidLease()
                ? CompletableFuture.completedFuture(ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(ownEpochEndIndex)
                        .putLong(cluster.directory().appliedIndex())
                        .array())
                : CompletableFuture.failedFuture(new ClusterUnavailableException("this node has no valid lease"));
    }

    void add(List<Binding> receivers, Message message, long index) {
        synchronized (lock) {
            boolean hasContent = bytes + message.footprint() <= MAX_CONTENT_BYTES;
            Message kept = hasContent
                    ? message
                    : new Message(message.type(), message.to(), message.from(), message.id(), null, Payload.EMPTY);
            if (bytes + kept.footprint() > MAX_BYTES) {
                cluster.bus().loop().execute(() -> bounces.bounce(kept, StanzaBouncer.ONLY_ARCHIVED));
                return;
            }
            bytes += kept.footprint();
            Retained retained = new Retained(kept, hasContent, index, timers.now());
            for (Binding to : receivers) {
                SessionMessages session = bySession.computeIfAbsent(to.session(), SessionMessages::new);
                session.node = to.waiting() ? null : to.node();
                session.messages.add(retained);
                retained.receivers.add(session);
                if (!to.waiting() && polled.add(to.node())) {
                    pollLater(to.node());
                }
            }
        }
    }

    /** Polls a node until it has confirmed all messages for its sessions. */
    private void pollLater(NodeId node) {
        timers.after(
                CONFIRMATION_INTERVAL,
                () -> poll(node).thenRun(() -> {
                    synchronized (lock) {
                        if (bySession.values().stream().anyMatch(session -> node.equals(session.node))) {
                            pollLater(node);
                        } else {
                            polled.remove(node);
                        }
                    }
                }));
    }

    /** Completes with the answer, or when it is overdue. A request that was lost with its connection fails only much later. */
    private CompletionStage<?> poll(NodeId node) {
        CompletableFuture<Void> over = new CompletableFuture<>();
        Timers.Timer overdue = timers.after(POLL_TIMEOUT, () -> over.complete(null));
        requestConfirmation(node, false).thenRun(() -> {
            overdue.cancel();
            over.complete(null);
        });
        return over;
    }

    /**
     * Discards the messages that a node confirms. The stage completes normally even if the node does not answer.
     *
     * @param atOnce whether the node should answer without waiting for its standby
     */
    private CompletionStage<?> requestConfirmation(NodeId node, boolean atOnce) {
        return cluster.rpc()
                .call(node, SUBJECT, new byte[atOnce ? 1 : 0])
                .thenAccept(reply -> {
                    ByteBuffer range = ByteBuffer.wrap(reply);
                    confirm(node, range.getLong(), range.getLong());
                })
                .exceptionally(unreachable -> null);
    }

    private void confirm(NodeId node, long epochEndIndex, long appliedIndex) {
        synchronized (lock) {
            for (SessionMessages session : List.copyOf(bySession.values())) {
                while (node.equals(session.node)
                        && !session.messages.isEmpty()
                        && session.messages.element().index > epochEndIndex
                        && session.messages.element().index <= appliedIndex) {
                    release(session.messages.element());
                }
            }
        }
    }

    /** Forgets a message that one of its sessions has received. Needs the lock. */
    private void release(Retained retained) {
        for (SessionMessages session : retained.receivers) {
            session.messages.remove(retained);
            if (session.messages.isEmpty()) {
                bySession.remove(session.id);
            }
        }
        bytes -= retained.message.footprint();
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
        synchronized (lock) {
            SessionMessages session = bySession.get(before.session());
            if (session != null) {
                List.copyOf(session.messages).forEach(this::release);
            }
        }
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        if (binding.waiting() || cause == ClusterSessionDirectory.Cause.NODE_LOST) {
            reroute(binding.session());
            return;
        }
        // The session's node may be unreachable or fenced although it has not been declared lost yet, so the messages
        // stay here until it confirms them.
        synchronized (lock) {
            SessionMessages session = bySession.get(binding.session());
            if (session == null) {
                return;
            }
            session.hasEnded = true;
        }
        // Ask at once: a node that is shutting down ends its sessions, and stops answering soon afterwards.
        cluster.bus()
                .loop()
                .execute(() -> requestConfirmation(binding.node(), cause == ClusterSessionDirectory.Cause.CLOSED));
    }

    @Override
    public void nodeLost(NodeId node) {
        if (node.equals(cluster.self())) {
            ownEpochEndIndex = cluster.directory().appliedIndex();
        }
        List<String> ended = new ArrayList<>();
        synchronized (lock) {
            bySession.forEach((id, session) -> {
                if (session.hasEnded && node.equals(session.node)) {
                    ended.add(id);
                }
            });
        }
        ended.forEach(this::reroute);
    }

    private void reroute(String sessionId) {
        List<Retained> undelivered = new ArrayList<>();
        synchronized (lock) {
            SessionMessages session = bySession.remove(sessionId);
            if (session == null) {
                return;
            }
            for (Retained retained : session.messages) {
                retained.receivers.remove(session);
                if (retained.receivers.isEmpty()) {
                    bytes -= retained.message.footprint();
                    undelivered.add(retained);
                }
            }
        }
        cluster.bus().loop().execute(() -> undelivered.forEach(each -> reroute(sessionId, each)));
    }

    private void reroute(String sessionId, Retained retained) {
        if (retained.hasContent) {
            failover.rerouteUnacknowledged(retained.message, false, retained.at, retained.index, sessionId);
        } else {
            bounces.bounce(retained.message, StanzaBouncer.ONLY_ARCHIVED);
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
