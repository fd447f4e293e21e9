package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.ResourceBudget;
import org.trestle.cluster.time.Timers;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.SessionReplicas;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;

/**
 * Holds the replicas of other nodes' sessions. When a session moves, it hands the state to the session's new node, from
 * the replica or from the local session. Thread-safe.
 */
final class ReplicaStore implements SessionReplicas {
    static final int DELETE = 0;
    static final int SNAPSHOT = 1;

    /**
     * How long this node keeps the state of a session that has moved away, so that the session's new node can still
     * fetch it.
     */
    static final Duration HANDOVER_RETENTION = Duration.ofSeconds(30);

    private static final String MOVE_ID_SEPARATOR = " at ";
    private static final int HANDOVER_SHARE_DIVISOR = 8;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final Duration CLEANUP_INTERVAL = Duration.ofMinutes(1);

    private final Cluster cluster;
    private final ClusterSessionDirectory directory;
    private final Endpoints endpoints;
    private final LogDeliveryQueue fromLog;
    private final FailoverRouting router;
    private final Timers timers;
    private final StreamManagementLimits limits;
    private final BoundedSessionReplicaMap replicas;
    private final ExpectedReplicas expected;
    private final ReplicaRecovery recovery;
    /** For each session, the node that sent its replica. */
    private final Map<String, NodeId> sources = new ConcurrentHashMap<>();

    /** The sessions that have left the directory, but whose node has not deleted the replica yet, with that node. */
    private final Map<String, NodeId> ended = new ConcurrentHashMap<>();

    /**
     * The sessions that have moved twice since their replica was last changed. Their clients have received counts and
     * stanzas that the replica lacks, so it must not be used even if the session comes back to the same node.
     */
    private final Set<String> outdated = ConcurrentHashMap.newKeySet();

    /** The sessions whose replica is handed over as soon as the last frames of their lost node have arrived. */
    private final Set<String> awaitingFrames = ConcurrentHashMap.newKeySet();

    private final MigratedSessionStateCache handovers;

    /**
     * The last move of a session away from the node that had sent its replica.
     *
     * @param committed the sequence number of the client's last room message in the log before the move
     */
    private record Departure(String moveId, long index, NodeId source, int committed) {}

    private final Map<String, Departure> departures = new ConcurrentHashMap<>();

    /** For each node, completes when the last frames from before its latest loss have arrived. */
    private final Map<NodeId, CompletableFuture<Void>> drained = new ConcurrentHashMap<>();

    /**
     * The payload of the last room stanza that was added to a replica. The replicas of a room's occupants share one
     * payload object, so its memory is counted only once. Confined to the thread that applies the log.
     */
    private @Nullable Payload lastFromLog;

    private volatile boolean closed;

    /**
     * Creates an empty store.
     *
     * @param limits the limits on the number and size of the stanzas that are queued in one replica
     */
    ReplicaStore(
            Cluster cluster,
            Endpoints endpoints,
            LogDeliveryQueue fromLog,
            FailoverRouting router,
            Timers timers,
            StreamManagementLimits limits,
            ResourceBudget budget,
            JidPriorityClassifier priorities) {
        this.cluster = cluster;
        this.directory = cluster.directory();
        this.endpoints = endpoints;
        this.fromLog = fromLog;
        this.router = router;
        this.timers = timers;
        this.limits = limits;
        this.replicas = new BoundedSessionReplicaMap(budget, priorities, this::onDiscarded);
        this.expected = new ExpectedReplicas(budget, priorities, timers);
        this.recovery = new ReplicaRecovery(cluster, endpoints, budget, timers);
        this.handovers =
                new MigratedSessionStateCache(timers, HANDOVER_RETENTION, budget.limit() / HANDOVER_SHARE_DIVISOR);
    }

    @Override
    public boolean hasReplica(String session) {
        return replicas.containsKey(session) || expected.isMoving(session);
    }

    @Override
    public boolean collectsMessages(String session) {
        return replicas.containsKey(session) || expected.contains(session);
    }

    /** Returns whether this node has a replica from which the session can continue. */
    boolean hasCurrentReplica(String session) {
        return replicas.containsKey(session) && !outdated.contains(session);
    }

    /** Removes a session's replica, and returns it unless it is outdated. */
    private @Nullable SessionReplica removeReplica(String session) {
        SessionReplica replica = replicas.remove(session);
        return outdated.remove(session) ? null : replica;
    }

    /** Applies a frame of replication records. */
    void applyFrame(NodeId from, ByteBuf frame) {
        while (frame.isReadable()) {
            String session = StanzaCodec.text(frame);
            int kind = frame.getByte(frame.readerIndex());
            if (kind != DELETE && kind != SNAPSHOT && !from.equals(sources.getOrDefault(session, from))) {
                // A record of the session's previous node has arrived late, for example after a partition. It changes
                // that node's state of the session, and would corrupt the counts and the queue of the newer replica.
                SessionReplica.unknown().applyRecord(frame);
                continue;
            }
            SessionReplica snapshot = kind == SNAPSHOT ? SessionReplica.read(frame.skipBytes(1)) : null;
            if (snapshot != null && isLate(from, session, snapshot)) {
                continue;
            }
            if (!outdated.isEmpty()) {
                outdated.remove(session);
            }
            if (kind == DELETE) {
                frame.skipBytes(1);
                replicas.remove(session);
                ended.remove(session);
            } else if (snapshot != null) {
                applySnapshot(from, session, snapshot);
            } else {
                SessionReplica replica = replicas.get(session);
                SessionReplica target = replica == null ? SessionReplica.unknown() : replica;
                synchronized (target) {
                    target.applyRecord(frame);
                }
                replicas.changed(session);
            }
        }
    }

    /**
     * Returns whether a snapshot is from a previous node of the session, and this node has newer state. The directory alone
     * cannot tell, because a new node's snapshot may arrive before this node has applied the move.
     */
    private boolean isLate(NodeId from, String session, SessionReplica snapshot) {
        NodeId source = sources.getOrDefault(session, from);
        Binding binding = source.equals(from) ? null : binding(snapshot, session);
        if (binding == null || binding.node().equals(from)) {
            return false;
        }
        if (source.equals(cluster.self()) && binding.waiting() && endpoints.get(session) != null) {
            return true; // This node has recovered from fencing, and the session continues from its local object.
        }
        SessionReplica current = replicas.get(session);
        return current != null
                && SessionReplicaConverter.moveIndex(snapshot) < SessionReplicaConverter.moveIndex(current);
    }

    private void applySnapshot(NodeId from, String session, SessionReplica snapshot) {
        SessionReplica previous = replicas.get(session);
        replicas.put(session, snapshot);
        sources.put(session, from);
        departures.remove(session);
        SessionReplica collected = expected.remove(session, from);
        prepend(collected == null ? previous : collected, snapshot);
        replicas.changed(session);
        endpoints.invalidateLookups();
    }

    private static void prepend(@Nullable SessionReplica earlier, SessionReplica snapshot) {
        if (earlier != null) {
            synchronized (snapshot) {
                synchronized (earlier) {
                    snapshot.prependFromLog(earlier);
                }
            }
        }
    }

    /** Prepares for the first snapshot of a session that was bound or has moved, if this node is the standby of its node. */
    void expect(Binding binding, boolean isMove) {
        if (cluster.self().equals(cluster.standbys().standbyOf(binding.node()))) {
            expected.add(binding, directory.appliedIndex(), isMove);
            if (isMove) {
                endpoints.invalidateLookups();
            }
        }
    }

    /**
     * Adds a stanza that was derived from a Raft log entry, such as a room message, to a session's replica. Called on
     * the thread that applies the log.
     */
    @Override
    @SuppressWarnings("ReferenceEquality") // Two payloads share their memory only if they are the same object.
    public void appendFromLog(String session, Stanza stanza, long logIndex, int indexInEntry, boolean copy) {
        if (expected.contains(session)) {
            boolean shared = stanza.content() == lastFromLog;
            expected.append(
                    session, early -> early.appendFromLog(stanza, logIndex, indexInEntry, copy, shared, limits));
            lastFromLog = stanza.content();
        }
        SessionReplica replica = replicas.get(session);
        if (replica == null) {
            return;
        }
        boolean fits;
        synchronized (replica) {
            fits = replica.appendFromLog(stanza, logIndex, indexInEntry, copy, stanza.content() == lastFromLog, limits);
        }
        lastFromLog = stanza.content();
        if (fits) {
            replicas.changed(session);
        } else if (replicas.remove(session) != null) {
            onDiscarded(session, replica);
        }
    }

    /**
     * Handles a replica that this node has discarded. Normally, a new replica is requested later. If the session's node
     * was lost and the session is waiting for takeover here, the replica was its only remaining state. The session is
     * then ended, and its unacknowledged stanzas are rerouted.
     */
    private void onDiscarded(String session, SessionReplica replica) {
        Binding binding = binding(replica, session);
        if (binding == null) {
            return;
        }
        if (binding.waiting() && binding.node().equals(cluster.self())) {
            end(binding);
            cluster.bus().loop().execute(() -> {
                synchronized (replica) {
                    replica.rerouteUnacknowledged(router, session);
                }
            });
        } else {
            recovery.add(binding);
        }
    }

    private void end(Binding binding) {
        directory
                .unbind(binding.account(), binding.resource(), binding.session())
                .whenComplete((done, failure) -> {
                    if (failure != null && !closed) {
                        timers.after(RETRY_DELAY, () -> end(binding));
                    }
                });
    }

    private @Nullable Binding binding(SessionReplica replica, String session) {
        Binding binding = Jid.parse(replica.address()) instanceof FullJid jid
                ? directory.binding(jid.bareJid().toString(), jid.resource())
                : null;
        return binding != null && binding.session().equals(session) ? binding : null;
    }

    /**
     * Returns the ID under which a session's new node fetches its state from the previous node. Must be called while
     * the log entry that moves the session is being applied. The ID consists of the session ID and that entry's log
     * index. While the cluster is compatible with an earlier release, it is the session ID alone.
     */
    String moveId(String session) {
        return cluster.level() >= Cluster.LEVEL_DURABLE_STANDBY
                ? session + MOVE_ID_SEPARATOR + directory.appliedIndex()
                : session;
    }

    /**
     * Returns the encoded state of a session that is moving away from this node. If {@code moveId} is only a session
     * ID, without a log index, the state can be fetched only once. A later move of that session uses the same ID and
     * must not get stale state.
     */
    CompletionStage<byte[]> handoverState(String moveId) {
        return handovers.fetch(moveId, moveId.contains(MOVE_ID_SEPARATOR));
    }

    MigratedSessionStateCache handovers() {
        return handovers;
    }

    /**
     * Returns the future for the encoded state of a session that is moving away from this node. A future is used
     * because the new node may ask for the state before this node has applied the move's log entry.
     */
    private CompletableFuture<byte[]> handoverFuture(String moveId) {
        return handovers.state(moveId);
    }

    private void completeHandover(String moveId, SessionReplica replica, int committed) {
        ByteBuf out = Unpooled.buffer(512);
        synchronized (replica) {
            replica.committed(committed);
            replica.writeForHandover(out);
        }
        handoverFuture(moveId).complete(ByteBufUtil.getBytes(out));
    }

    private static IllegalStateException unknownSession() {
        return new IllegalStateException("this node has neither the session nor a replica of it");
    }

    /**
     * Records which node hosted a session that now awaits takeover by this node. Replication frames from that node,
     * including the session's first snapshot, may still be in flight.
     */
    void suspended(Binding before, Binding after) {
        if (after.node().equals(cluster.self())) {
            sources.put(after.session(), before.node());
        }
    }

    /** Prepares the state of a session that has moved away from this node, for its new node to fetch. */
    void moved(Binding before, Binding after) {
        String session = before.session();
        boolean movesFromReplica = before.waiting() && before.node().equals(cluster.self());
        if (!movesFromReplica && departures.remove(session) != null && replicas.containsKey(session)) {
            outdated.add(session);
        }
        if (!before.node().equals(cluster.self())) {
            if (before.node().equals(sources.get(session))) {
                departures.put(
                        session,
                        new Departure(
                                moveId(session),
                                directory.appliedIndex(),
                                before.node(),
                                router.lastCommitted(session)));
            }
            return;
        }
        String moveId = moveId(session);
        NodeId source = sources.get(session);
        int committed = router.lastCommitted(session);
        // If the session was running on this node, hand over the state of the local session object. This also applies
        // to a session that awaits takeover because this node was fenced, provided that this node has recovered and
        // still has the object.
        if (endpoints.get(session) instanceof ClientSession local
                && (!before.waiting() || cluster.self().equals(source))) {
            fromLog.now(local.loop(), () -> {
                ReplicaWriter.of(local).stopFollowingLog();
                local.lifecycle().whenRestored(() -> handOver(moveId, local, committed));
            });
        } else if (before.waiting() && source != null) {
            // The replica follows the log until it is handed over, because the new node may fail before that.
            handOverWhenDrained(session, new Departure(moveId, directory.appliedIndex(), source, committed));
        } else {
            handoverFuture(moveId).completeExceptionally(unknownSession());
        }
    }

    /** Returns the replica of a session whose node was lost before it had handed the session over in this move. */
    CompletionStage<byte[]> handOverReplica(String moveId) {
        String session = moveId.split(MOVE_ID_SEPARATOR, -1)[0];
        Departure departure = departures.get(session);
        if (departure == null || !departure.moveId.equals(moveId) || !departures.remove(session, departure)) {
            return CompletableFuture.failedFuture(unknownSession());
        }
        handOverWhenDrained(session, departure);
        return handoverState(moveId);
    }

    private void handOverWhenDrained(String session, Departure move) {
        // This node may next expect a snapshot from the session's new node.
        SessionReplica collected = expected.remove(session, move.source);
        awaitingFrames.add(session);
        whenDrained(move.source, () -> {
            // If the new node has replicated the session meanwhile, the replica is a newer one and must stay.
            boolean isReplaced = !move.source.equals(sources.getOrDefault(session, move.source));
            SessionReplica replica = isReplaced ? null : removeReplica(session);
            awaitingFrames.remove(session);
            if (replica == null) {
                handoverFuture(move.moveId).completeExceptionally(unknownSession());
                if (collected != null) {
                    reroute(session, collected, move);
                }
                return;
            }
            prepend(collected, replica);
            synchronized (replica) {
                replica.stopFollowingLog(move.index);
            }
            completeHandover(move.moveId, replica, move.committed);
        });
    }

    /** Reroutes the archived messages of a session whose snapshot never came. Their senders forgot them at its move. */
    private void reroute(String session, SessionReplica collected, Departure move) {
        cluster.bus().loop().execute(() -> {
            synchronized (collected) {
                collected.stopFollowingLog(move.index);
                collected.rerouteFromLog(router, session, timers.now());
            }
        });
    }

    private void handOver(String moveId, ClientSession session, int committed) {
        if (session.isClosed()) {
            handoverFuture(moveId).completeExceptionally(unknownSession());
            return;
        }
        SessionReplica replica = SessionReplicaConverter.capture(session, router);
        session.closeAfterMigration();
        completeHandover(moveId, replica, committed);
    }

    /**
     * Drops the replica of an ended session. If the session was waiting for takeover by this node, also reroutes its
     * unacknowledged stanzas. If its node has yet to do that, the replica stays until that node deletes it or is lost.
     */
    void unbound(Binding binding) {
        departures.remove(binding.session());
        if (awaitingFrames.contains(binding.session())) {
            return; // The session's new node still gets the replica, and reroutes its stanzas.
        }
        expected.remove(binding.session());
        if (!binding.waiting()
                && binding.node().equals(sources.get(binding.session()))
                && replicas.containsKey(binding.session())
                && cluster.self().equals(cluster.standbys().standbyOf(binding.node()))) {
            ended.put(binding.session(), binding.node());
            return;
        }
        SessionReplica replica = removeReplica(binding.session());
        if (replica != null && binding.waiting() && binding.node().equals(cluster.self())) {
            cluster.bus().loop().execute(() -> replica.rerouteUnacknowledged(router, binding.session()));
        }
    }

    /**
     * Runs {@code task} when the last frames of a lost node have arrived. All sessions share one wait, which starts with the
     * loss. A later wait would take its full time, because the node may be running again.
     */
    void whenDrained(NodeId node, Runnable task) {
        CompletableFuture<Void> lastFrames = drained.get(node);
        if (lastFrames == null || lastFrames.isDone()) {
            task.run();
        } else {
            lastFrames.thenRun(() -> cluster.bus().loop().execute(task));
        }
    }

    /** Reroutes the unacknowledged stanzas of the sessions that have ended while their node was failing. */
    void nodeLost(NodeId node) {
        CompletableFuture<Void> lastFrames = new CompletableFuture<>();
        drained.put(node, lastFrames);
        cluster.bus().whenDrained(node, () -> lastFrames.complete(null));
        ended.forEach((session, host) -> {
            if (host.equals(node) && ended.remove(session, host)) {
                whenDrained(node, () -> {
                    SessionReplica replica = removeReplica(session);
                    if (replica != null) {
                        cluster.bus().loop().execute(() -> replica.rerouteUnacknowledged(router, session));
                    }
                });
            }
        });
    }

    /** Starts the periodic removal of replicas whose sessions are no longer in the session directory. */
    void scheduleCleanup() {
        timers.after(CLEANUP_INTERVAL, () -> {
            if (!closed) {
                replicas.removeIf((session, replica) -> binding(replica, session) == null);
                sources.keySet().removeIf(session -> !replicas.containsKey(session) && endpoints.get(session) == null);
                outdated.removeIf(session -> !replicas.containsKey(session));
                ended.keySet().removeIf(session -> !replicas.containsKey(session));
                departures.keySet().removeIf(session -> !replicas.containsKey(session));
                scheduleCleanup();
            }
        });
    }

    void close() {
        closed = true;
        recovery.close();
    }
}
