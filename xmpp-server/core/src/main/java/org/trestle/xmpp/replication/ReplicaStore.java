package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.SessionReplicas;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilter;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.session.SessionAttributes;
import org.trestle.xmpp.session.SessionLogin;

/**
 * Holds the replicas of other nodes' sessions. When a session moves, it hands the state to the session's new node, from
 * the replica or from the local session. Thread-safe.
 */
final class ReplicaStore implements SessionReplicas {
    static final int DELETE = 0;
    static final int SNAPSHOT = 1;

    /** A snapshot that is followed by a journal of stanzas. */
    static final int REPLAY_SNAPSHOT = 24;

    /** The record of a stanza for a session that is still being restored. */
    static final int BUFFERED = 17;

    /** A replica is removed when two cleanups in a row find it unused. Frames and moves that are in flight take less time. */
    private static final Duration CLEANUP_INTERVAL = Duration.ofSeconds(15);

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
    private final TransferStates transfers;
    private final LostNodes lost;

    /** For each session, the node that sent its replica. */
    private final Map<String, NodeId> sources = new ConcurrentHashMap<>();

    /** The sessions that have left the directory, but whose node has not deleted the replica yet, with that node. */
    private final Map<String, NodeId> ended = new ConcurrentHashMap<>();

    /**
     * The sessions that have moved twice, or have run here, since their replica was last changed. Their clients have received counts and
     * stanzas that the replica lacks, so it must not be used even if the session comes back to the same node.
     */
    private final Set<String> outdated = ConcurrentHashMap.newKeySet();

    /** The sessions whose replica is handed over as soon as the last frames of their lost node have arrived. */
    private final Map<String, Departure> awaitingFrames = new ConcurrentHashMap<>();

    /**
     * The last move of a session away from the node that had sent its replica.
     *
     * @param committed the sequence number of the client's last room message in the log before the move
     */
    private record Departure(Binding session, String moveId, long index, NodeId source, int committed) {}

    private final Map<String, Departure> departures = new ConcurrentHashMap<>();

    /**
     * The payload of the last room stanza that was added to a replica. The replicas of a room's occupants share one
     * payload object, so its memory is counted only once. Confined to the thread that applies the log.
     */
    private @Nullable Payload lastFromLog;

    /** The replicas that the last cleanup has found unused. */
    private volatile Set<SessionReplica> unused = Set.of();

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
        this.recovery = new ReplicaRecovery(cluster, endpoints, budget, timers);
        this.transfers = new TransferStates(cluster, router, timers, budget.limit());
        this.expected = new ExpectedReplicas(budget, priorities, timers, transfers::isMoving);
        this.lost = new LostNodes(cluster);
    }

    @Override
    public boolean hasReplica(String session) {
        return replicas.containsKey(session) || expected.isMoving(session);
    }

    @Override
    public boolean awaitsSnapshotAfterMove(String session) {
        SessionReplica replica = replicas.get(session);
        return expected.isMoving(session) || (replica != null && replica.interruptedMove() != 0);
    }

    @Override
    public boolean collectsMessages(String session) {
        return replicas.containsKey(session) || expected.contains(session);
    }

    /** Returns whether this node has a replica from which the session can continue. */
    boolean hasCurrentReplica(String session) {
        return replicas.containsKey(session) && !outdated.contains(session);
    }

    /** Returns the attributes in a session's current replica, or null if this node has none with a state. */
    @Nullable
    SessionAttributes attributesOf(String session) {
        SessionReplica replica = replicas.get(session);
        return replica == null || outdated.contains(session) || replica.interruptedMove() != 0
                ? null
                : replica.attributes();
    }

    /** Returns {@link DuplicateFilter#highestNumbers} of a session's replica. */
    Map<String, Integer> highestNumbersOf(String session) {
        SessionReplica replica = replicas.get(session);
        if (replica == null) {
            return Map.of();
        }
        synchronized (replica) {
            return replica.duplicateFilter().highestNumbers();
        }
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
            if (kind == BUFFERED) {
                applyBuffered(session, BufferedStanzaRecord.read(frame.skipBytes(1)));
                continue;
            }
            boolean isSnapshot = kind == SNAPSHOT || kind == REPLAY_SNAPSHOT;
            if (kind != DELETE && !isSnapshot && !from.equals(sources.getOrDefault(session, from))) {
                // A record of the session's previous node has arrived late, for example after a partition. It changes
                // that node's state of the session, and would corrupt the counts and the queue of the newer replica.
                SessionReplica.unknown().applyRecord(frame);
                continue;
            }
            SessionReplica snapshot = isSnapshot ? SessionReplica.readSnapshot(frame) : null;
            if (snapshot != null && isLate(from, session, snapshot)) {
                continue;
            }
            if (!outdated.isEmpty()) {
                outdated.remove(session);
            }
            if (kind == DELETE) {
                frame.skipBytes(1);
                replicas.remove(session);
                expected.remove(session, from);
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

    private void applyBuffered(String session, BufferedStanzaRecord record) {
        SessionReplica replica = replicas.get(session);
        if (replica != null && replica.interruptedMove() == record.moveIndex()) {
            synchronized (replica) {
                replica.addBuffered(record, limits);
            }
            replicas.changed(session);
        } else {
            expected.addBuffered(session, record, limits);
        }
    }

    private void applySnapshot(NodeId from, String session, SessionReplica snapshot) {
        SessionReplica previous = replicas.get(session);
        replicas.put(session, snapshot);
        sources.put(session, from);
        // The previous node may have sent this snapshot just before it applied the move, for example in a rebalance.
        Departure departure = departures.get(session);
        if (departure != null && (!departure.source.equals(from) || hasSnapshotAfter(session, departure.index))) {
            departures.remove(session, departure);
        }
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

    /**
     * Prepares for the first snapshot of a session, if this node may be the standby of its node, or become it during a move.
     *
     * @param move the move that has brought the session there, or null if it was just bound
     */
    void expect(Binding binding, @Nullable SessionMove move) {
        if (expected.isSpare(binding.session())) {
            expected.remove(binding.session());
        }
        boolean isSpare = !mayBeStandbyOf(binding.node());
        if (isSpare
                && !isPreferredStandbyOf(binding.node())
                && (move == null
                        || binding.node().equals(cluster.self())
                        || !cluster.standbys().acceptsReplicas(cluster.self()))) {
            return;
        }
        if (move == null || !hasSnapshotAfter(binding.session(), move.index())) {
            expected.add(binding, move, isSpare, cluster.standbys().standbyOf(binding.node()));
            if (move != null) {
                endpoints.invalidateLookups();
            }
        }
    }

    /** A node that has no working standby on record is replicating its sessions to a new one, which may be this node. */
    private boolean mayBeStandbyOf(NodeId node) {
        NodeId recorded = cluster.standbys().standbyOf(node);
        return cluster.self().equals(recorded)
                || (!cluster.self().equals(node)
                        && (recorded == null || !cluster.standbys().acceptsReplicas(recorded)));
    }

    private boolean isPreferredStandbyOf(NodeId node) {
        return cluster.self().equals(cluster.standbys().preferredStandbyOf(node));
    }

    /** Returns whether a node replicates to another one, and has no reason to change that. */
    private boolean replicatesElsewhere(NodeId node) {
        NodeId recorded = cluster.standbys().standbyOf(node);
        return recorded != null
                && !recorded.equals(cluster.self())
                && recorded.equals(cluster.standbys().preferredStandbyOf(node));
    }

    private boolean hasSnapshotAfter(String session, long moveIndex) {
        SessionReplica replica = replicas.get(session);
        return replica != null && SessionReplicaConverter.moveIndex(replica) >= moveIndex;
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
            rerouteUnacknowledged(session, replica);
        } else if (!replicatesElsewhere(binding.node())) {
            recovery.add(binding);
        }
    }

    private void end(Binding binding) {
        Retry.when(
                timers,
                Retry.PAUSE,
                () -> directory.unbind(binding.account(), binding.resource(), binding.session()),
                failure -> !closed);
    }

    private @Nullable Binding binding(SessionReplica replica, String session) {
        Binding binding = Jid.parse(replica.address()) instanceof FullJid jid
                ? directory.binding(jid.bareJid().toString(), jid.resource())
                : null;
        return binding != null && binding.session().equals(session) ? binding : null;
    }

    int size() {
        return replicas.size();
    }

    TransferStates transfers() {
        return transfers;
    }

    LostNodes lost() {
        return lost;
    }

    /**
     * Records which node hosted a session that now awaits takeover by this node. Replication frames from that node,
     * including the session's first snapshot, may still be in flight.
     *
     * <p>If the session was still moving to that node, its replica is put together from the state before the move and the
     * stanzas that this node has collected since.
     *
     * @param fetch fetches the state before a move from other nodes
     */
    void suspended(Binding before, Binding after, Function<SessionMove, CompletionStage<SessionReplica>> fetch) {
        String session = after.session();
        if (after.recovered()
                && replicas.containsKey(session)
                && before.node().equals(sources.get(session))
                && !cluster.self().equals(cluster.standbys().standbyOf(before.node()))) {
            // The node may choose this one as its standby again, but sends no snapshot of a session that waits.
            outdated.add(session);
        }
        if (!after.node().equals(cluster.self())) {
            return;
        }
        sources.put(session, before.node());
        if (before.node().equals(cluster.self())
                && replicas.containsKey(session)
                && endpoints.get(session) instanceof ClientSession local
                && local.isResumable()) {
            outdated.add(session); // The replica is from before the session was restored here.
        }
        SessionMove move = expected.moveTo(session, before.node());
        if (move == null || hasSnapshotAfter(session, move.index())) {
            return;
        }
        SessionReplica collected = expected.remove(session);
        if (collected == null) {
            return;
        }
        // A replica from before the move is at hand if this node was the standby of the previous node too.
        Departure departure = departures.getOrDefault(session, awaitingFrames.get(session));
        departures.remove(session);
        SessionReplica earlier = removeReplica(session);
        boolean hasEarlier = false;
        if (earlier != null && departure != null && departure.moveId.equals(move.id())) {
            transfers.promise(departure.moveId, departure.session);
            provide(session, earlier, departure);
            hasEarlier = true;
        }
        boolean isGone = move.from().equals(before.node()) || lost.isLostAfter(move.from(), move.index());
        CompletionStage<SessionReplica> state = hasEarlier && isGone
                ? transfers.fetch(move.id()).thenApply(SessionReplica::readTransfer)
                : fetch.apply(move);
        synchronized (collected) {
            collected.continueInterruptedMove(move.index(), state);
        }
        replicas.put(session, collected);
    }

    /** Prepares the state of a session that has moved away from this node, for its new node to fetch. */
    void moved(Binding before, SessionMove move) {
        String session = before.session();
        if (!before.node().equals(cluster.self()) && hasSnapshotAfter(session, move.index())) {
            return; // The new node's snapshot has overtaken the log entry, so this move does not outdate the replica.
        }
        boolean movesFromReplica = before.waiting() && before.node().equals(cluster.self());
        if (!movesFromReplica && departures.containsKey(session) && replicas.containsKey(session)) {
            outdated.add(session); // The replica is still right for the first move, whose new node may have failed.
        }
        NodeId source = sources.get(session);
        if (!before.node().equals(cluster.self())) {
            if (!before.waiting() && !mayBeStandbyOf(before.node()) && replicas.containsKey(session)) {
                outdated.add(session); // This node has been replaced as the standby.
            } else if (before.node().equals(source) && !outdated.contains(session)) {
                departures.put(
                        session,
                        new Departure(before, move.id(), move.index(), before.node(), router.lastCommitted(session)));
            }
            return;
        }
        int committed = router.lastCommitted(session);
        // If the session was running on this node, hand over the state of the local session object. This also applies
        // to a session that awaits takeover because this node was fenced, provided that this node has recovered and
        // still has the object.
        if (endpoints.get(session) instanceof ClientSession local
                && (!before.waiting() || cluster.self().equals(source))) {
            transfers.promise(move.id(), before);
            fromLog.now(local.loop(), () -> {
                ReplicaWriter.of(local).stopFollowingLog();
                local.lifecycle().whenRestored(() -> transfers.provide(move.id(), local, committed));
            });
        } else if (before.waiting() && source != null) {
            // The replica follows the log until it is handed over, because the new node may fail before that.
            transferWhenDrained(session, new Departure(before, move.id(), move.index(), source, committed), false);
        } else {
            transfers.refuse(move.id());
        }
    }

    /** Returns the state that this node provides for a move that it has applied. On a standby, that is the replica of a session whose
     * node was lost before it had handed the session over. */
    CompletionStage<byte[]> transferReplica(String moveId) {
        String session = SessionMove.sessionOf(moveId);
        Departure departure = departures.get(session);
        if (departure != null && departure.moveId.equals(moveId) && departures.remove(session, departure)) {
            transferWhenDrained(session, departure, true);
        } else if (!transfers.cache().contains(moveId)) {
            return CompletableFuture.failedFuture(TransferStates.unknownSession());
        }
        return transfers.fetch(moveId);
    }

    /** @param isFirstMove whether no other move has followed the replica's last change, so that it cannot be outdated */
    private void transferWhenDrained(String session, Departure move, boolean isFirstMove) {
        transfers.promise(move.moveId, move.session);
        // This node may next expect a snapshot from the session's new node.
        SessionReplica collected = expected.remove(session, move.source);
        awaitingFrames.put(session, move);
        lost.whenDrained(move.source, () -> {
            // If the session has been replicated since the move, the replica is a newer one and must stay. It may even
            // be from the same node, if that node has recovered and the session has returned to it.
            // This node is itself the source if it was fenced while the session was moving here.
            NodeId source = sources.getOrDefault(session, move.source);
            boolean isReplaced = (!source.equals(move.source) && !source.equals(cluster.self()))
                    || hasSnapshotAfter(session, move.index);
            if (isFirstMove && !isReplaced) {
                outdated.remove(session);
            }
            SessionReplica replica = isReplaced ? null : removeReplica(session);
            awaitingFrames.remove(session, move);
            if (replica != null) {
                prepend(collected, replica);
                provide(session, replica, move);
            } else {
                refuse(session, collected, move);
            }
        });
    }

    private void provide(String session, SessionReplica replica, Departure move) {
        synchronized (replica) {
            replica.stopFollowingLog(move.index);
        }
        replica.whenComplete(timers, router).whenComplete((complete, failure) -> {
            if (failure == null) {
                transfers.provide(move.moveId, complete, move.committed);
            } else {
                refuse(session, replica, move);
            }
        });
    }

    /** Reroutes what was collected for a session whose state is lost. The senders forgot those stanzas at its move. */
    private void refuse(String session, @Nullable SessionReplica collected, Departure move) {
        transfers.refuse(move.moveId);
        if (collected != null) {
            cluster.bus().loop().execute(() -> {
                synchronized (collected) {
                    collected.stopFollowingLog(move.index);
                    collected.rerouteUnacknowledged(router, session, timers.now());
                    collected.rerouteFromLog(router, session, timers.now());
                }
            });
        }
    }

    private void rerouteUnacknowledged(String session, SessionReplica replica) {
        replica.whenComplete(timers, router)
                .exceptionally(failure -> replica)
                .thenAccept(complete -> cluster.bus().loop().execute(() -> {
                    synchronized (complete) {
                        if (hasAccountEnded(complete)) {
                            complete.unacknowledged()
                                    .forEach(sent -> router.returnUnacknowledged(sent.stanza(), sent.copy()));
                        } else {
                            complete.rerouteUnacknowledged(router, session, timers.now());
                        }
                    }
                }));
    }

    private boolean hasAccountEnded(SessionReplica replica) {
        return Jid.parse(replica.address()) instanceof FullJid jid
                && SessionLogin.hasAccountEnded(cluster.tables(), jid, replica.attributes());
    }

    /**
     * Drops the replica of an ended session. If the session was waiting for takeover by this node, also reroutes its
     * unacknowledged stanzas. If its node has yet to do that, the replica stays until that node deletes it or is lost.
     */
    void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        // A node without a standby was lost while the session moved to it, so the replica from before is the last copy.
        SessionMove unfinished = cause == ClusterSessionDirectory.Cause.NODE_LOST
                        && expected.wouldHaveSnapshot(
                                binding.session(), cluster.standbys().standbyOf(binding.node()))
                ? expected.moveTo(binding.session(), binding.node())
                : null;
        boolean isLostInMove = departures.remove(binding.session()) != null && unfinished != null;
        if (unfinished != null
                && unfinished.standby() == null
                && unfinished.from().equals(cluster.self())) {
            // No other node had a replica, so the last copy is the state that this node has handed over.
            transfers
                    .fetch(unfinished.id())
                    .thenAccept(state -> rerouteUnacknowledged(binding.session(), SessionReplica.readTransfer(state)));
        }
        if (awaitingFrames.containsKey(binding.session())) {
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
        if (replica != null
                && (isLostInMove || (binding.waiting() && binding.node().equals(cluster.self())))) {
            rerouteUnacknowledged(binding.session(), replica);
        }
    }

    /** Reroutes the unacknowledged stanzas of the sessions that have ended while their node was failing. */
    void nodeLost(NodeId node) {
        lost.add(node);
        ended.forEach((session, host) -> {
            if (host.equals(node) && ended.remove(session, host)) {
                lost.whenDrained(node, () -> {
                    SessionReplica replica = removeReplica(session);
                    if (replica != null) {
                        rerouteUnacknowledged(session, replica);
                    }
                });
            }
        });
    }

    /** Starts the periodic removal of replicas whose sessions have ended, or are replicated to another node. */
    void scheduleCleanup() {
        timers.after(CLEANUP_INTERVAL, () -> {
            if (!closed) {
                removeUnused();
                sources.keySet().removeIf(session -> !replicas.containsKey(session) && endpoints.get(session) == null);
                outdated.removeIf(session -> !replicas.containsKey(session));
                ended.keySet().removeIf(session -> !replicas.containsKey(session));
                departures.keySet().removeIf(session -> !replicas.containsKey(session));
                scheduleCleanup();
            }
        });
    }

    private void removeUnused() {
        Set<SessionReplica> found = Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));
        Map<SessionReplica, Binding> departed = new LinkedHashMap<>();
        Map<NodeId, Boolean> elsewhere = new HashMap<>();
        if (cluster.hasValidLease()) {
            replicas.removeIf((session, replica) -> {
                Binding binding = binding(replica, session);
                boolean isUnused = binding == null
                        || (!binding.waiting()
                                && !awaitingFrames.containsKey(session)
                                && elsewhere.computeIfAbsent(binding.node(), this::replicatesElsewhere));
                if (isUnused && !unused.contains(replica)) {
                    if (binding != null && departures.containsKey(session)) {
                        departed.put(replica, binding);
                    } else {
                        found.add(replica);
                    }
                    return false;
                }
                return isUnused;
            });
        }
        // The previous node of a session may still fail before it has handed the session over.
        departed.forEach((replica, binding) -> transfers.isMoving(binding).thenAccept(isMoving -> {
            if (!isMoving) {
                found.add(replica);
            }
        }));
        unused = found;
    }

    void close() {
        closed = true;
        recovery.close();
    }
}
