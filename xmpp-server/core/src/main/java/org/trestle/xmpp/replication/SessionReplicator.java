package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.LeaseState;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.api.StandbyAssignment.Standby;
import org.trestle.xmpp.custody.Custody;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.NodeReplicationStatus;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.endpoint.SessionReplicas;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.endpoint.batch.SharedBarrier;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.sm.ResumableStream;
import org.trestle.xmpp.sm.StreamManagementReplication;

/**
 * Replicates this node's resumable sessions to its standby, receives the replicas of other nodes, and fetches the state
 * of sessions that migrate here.
 */
public final class SessionReplicator implements NodeReplicationStatus, AutoCloseable {
    private static final String FETCH_SUBJECT = "session-copy";
    private static final String HOSTS_SUBJECT = "session-has";
    private static final int MAX_FETCH_ATTEMPTS = 4;

    /**
     * While all sessions are being replicated, the sender waits for the standby's acknowledgement after this many
     * bytes, so that the snapshots do not overflow the queue of the node bus.
     */
    private static final int FULL_REPLICATION_BATCH_BYTES = 1024 * 1024;

    /**
     * The standby counts as unresponsive if nothing has been received from it for this long. Idle members exchange
     * heartbeats more often than that.
     */
    private static final Duration SILENCE_THRESHOLD = Duration.ofMillis(550);

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final FailoverRouting router;
    private final Timers timers;
    private final ReplicaStore store;
    private final ReplicaFetchBatcher batches;
    private final SharedBarrier barrier;
    private final Custody custody;
    private final PredecessorNumbers predecessors;
    private final Map<EventLoop, ReplicationBatcher> byLoop = new ConcurrentHashMap<>();
    private final AtomicBoolean resyncScheduled = new AtomicBoolean();
    private final List<ListenerRegistration> subscriptions;
    private volatile @Nullable Standby standby;

    /** A healthy standby that is being replaced. It gets all records until the next one is confirmed. */
    private volatile @Nullable NodeId retiring;

    private final Object standbyChange = new Object();
    private volatile boolean closed;

    /** Keeps the listener's registration, which holds the selector's lock, from starting a commit. */
    private volatile boolean hasServed;

    private volatile boolean draining;
    private volatile boolean hasPeers;
    private volatile boolean failoverPossible;

    /**
     * Creates the replicator, and registers its handlers for requests from other nodes.
     *
     * @param limits the limits on the number and size of the stanzas that are queued in one replica
     * @param newCustody gets the barrier for the frames of all event loops
     */
    public SessionReplicator(
            Cluster cluster,
            Endpoints endpoints,
            LogDeliveryQueue fromLog,
            FailoverRouting router,
            Timers timers,
            StreamManagementLimits limits,
            SessionMemoryBudgets memory,
            JidPriorityClassifier priorities,
            Function<SharedBarrier, Custody> newCustody) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.router = router;
        this.timers = timers;
        this.store =
                new ReplicaStore(cluster, endpoints, fromLog, router, timers, limits, memory.replicas(), priorities);
        this.barrier = new SharedBarrier(this::awaitPeers);
        this.custody = newCustody.apply(barrier);
        this.batches = new ReplicaFetchBatcher(cluster.rpc(), store.transfers().cache());
        this.predecessors = new PredecessorNumbers(cluster, endpoints);
        store.scheduleCleanup();
        subscriptions = List.of(
                cluster.standbys().onStandbyChange(this::onStandbyChanged),
                store::close,
                custody::close,
                new StandbyBalancer(cluster, timers)::close);

        cluster.rpc().register(FETCH_SUBJECT, move -> store.transfers().fetch(text(move)));
        cluster.rpc().register(HOSTS_SUBJECT, session -> answerWhetherHosted(text(session)));
    }

    /** Answers {@link #hostsSession}. A positive answer allows the session to move away from this node. */
    private CompletionStage<byte[]> answerWhetherHosted(String session) {
        if (!cluster.hasValidLease()) {
            // Fail the request, so that the session does not move while this node has no valid lease. This node may
            // have missed stanzas for the session, and their senders' nodes reroute them only after the cluster has
            // declared this node lost.
            return CompletableFuture.failedFuture(
                    new IllegalStateException("this node has no valid lease and cannot hand over sessions"));
        }
        Standby current = standby;
        if (current != null && cluster.isLinkImpaired(current.node())) {
            // This node may withdraw during the move, and later stanzas would overtake those that the replica
            // lacks.
            return CompletableFuture.failedFuture(
                    new IllegalStateException("this node's link to its standby is impaired"));
        }
        Endpoint local = endpoints.get(session);
        if (endpoints.isExpected(session)
                || (local instanceof ClientSession moving && moving.isRestoring() && !moving.isResumable())) {
            // A client logs in again if its attempts to resume are refused for long enough.
            return CompletableFuture.failedFuture(
                    new IllegalStateException("the session is still moving to this node"));
        }
        CompletionStage<?> snapshot = local instanceof ClientSession restored
                ? ReplicaWriter.of(restored).unconfirmedSnapshot()
                : null;
        if (snapshot != null) {
            // If this node failed during the move, its standby could not hand the session over instead.
            return snapshot.thenCompose(confirmed -> answerWhetherHosted(session));
        }
        boolean isHosted = local instanceof ClientSession here && here.isResumable();
        return CompletableFuture.completedFuture(new byte[] {(byte) (isHosted ? 1 : 0)});
    }

    public SessionReplicas replicas() {
        return store;
    }

    /** Returns the number of replicas that this node holds. */
    public int replicaCount() {
        return store.size();
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** Applies the records of a replication frame from another node. */
    public void receive(NodeId from, ByteBuf frame) {
        store.applyFrame(from, frame);
    }

    // The following methods handle a change of the standby node and send it snapshots of all sessions.

    private void onStandbyChanged(@Nullable Standby next) {
        synchronized (standbyChange) {
            Standby previous = standby;
            NodeId replaced = previous == null ? null : previous.node();
            boolean isOnRecord =
                    replaced != null && replaced.equals(cluster.standbys().standbyOf(cluster.self()));
            retiring = Stream.of(isOnRecord ? replaced : retiring, replaced)
                    .filter(node -> node != null
                            && next != null
                            && !node.equals(next.node())
                            && cluster.standbys().acceptsReplicas(node))
                    .findFirst()
                    .orElse(null);
            standby = next;
        }
        failoverPossible = next != null || failoverPossible;
        if (next != null && retiring != null) {
            // A rebalance holds the selector's lock, which the apply thread needs, so it must not start a commit.
            cluster.bus().loop().execute(() -> {
                if (next.equals(standby)) {
                    replicateAll(next);
                }
            });
        } else if (next != null) {
            replicateAll(next);
        } else {
            byLoop.forEach((loop, batcher) -> loop.execute(batcher::reset));
        }
    }

    /**
     * Called when this node starts serving. Announces whether it can act as a standby for other nodes, and sends
     * snapshots of all its sessions to its own standby.
     */
    void onServing() {
        hasServed = true;
        hasPeers = cluster.members().servers().size() > 1;
        publishEligibility();
        Standby current = standby;
        if (current != null) {
            replicateAll(current);
        }
    }

    /**
     * Sets whether this node is draining. Other nodes do not choose a draining node as their standby. Calls must not
     * overlap.
     */
    public void setDraining(boolean on) {
        if (draining != on) {
            draining = on;
            publishEligibility();
        }
    }

    private void publishEligibility() {
        Retry.whileNeeded(
                timers,
                () -> !closed && cluster.serving(),
                () -> cluster.standbys().setAcceptsReplicas(!draining));
    }

    /**
     * Sends snapshots of all sessions to the standby. Does nothing while this node is not serving, because its previous
     * standby is then responsible for its sessions.
     */
    private void replicateAll(Standby to) {
        if (!hasServed || !cluster.serving()) {
            return;
        }
        forAllLoops(
                (batcher, done) -> batcher.loop().execute(() -> {
                    batcher.reset();
                    Deque<ClientSession> sessions = new ArrayDeque<>();
                    endpoints.on(batcher.loop(), endpoint -> {
                        if (endpoint instanceof ClientSession session) {
                            sessions.add(session);
                        }
                    });
                    replicate(to, batcher, sessions, done);
                }),
                () -> confirmStandby(to));
    }

    private void replicate(Standby to, ReplicationBatcher batcher, Deque<ClientSession> sessions, Runnable done) {
        long end = batcher.sentBytes() + FULL_REPLICATION_BATCH_BYTES;
        while (!sessions.isEmpty() && batcher.sentBytes() < end) {
            ClientSession session = sessions.remove();
            if (!session.isClosed()
                    && session.isResumable()
                    && ReplicaWriter.of(session).isReplicated()) {
                replicateSnapshot(session);
            } else {
                ReplicaWriter.of(session).replicateBuffered();
            }
        }
        batcher.whenStandbyAcknowledges(
                sessions.isEmpty()
                        ? done
                        : () -> batcher.loop().execute(() -> {
                            if (to.equals(standby) && cluster.serving()) {
                                replicate(to, batcher, sessions, done);
                            }
                        }));
    }

    private void confirmStandby(Standby current) {
        Retry.whileNeeded(
                timers,
                () -> cluster.serving() && current.equals(standby),
                () -> awaitBothStandbys()
                        .thenCompose(equal -> cluster.standbys().confirmStandby(current))
                        .thenCompose(confirmed -> awaitBothStandbys())
                        .thenRun(() -> onConfirmed(current)));
    }

    /**
     * While a healthy standby is replaced, waits until both have the records that result from the log so far. The new standby
     * lacks the stanzas of the entries that it applied before a snapshot arrived, and the previous one awaits the deletion of
     * the sessions that ended while it was on record.
     */
    private CompletionStage<Void> awaitBothStandbys() {
        if (retiringStandby() == null) {
            return CompletableFuture.completedFuture(null);
        }
        return cluster.tables().barrier().thenCompose(applied -> {
            CompletableFuture<Void> replicated = new CompletableFuture<>();
            barrier.await(() -> forAllLoops(
                    (batcher, done) -> batcher.loop().execute(() -> batcher.whenStandbyAcknowledges(done)),
                    () -> replicated.complete(null)));
            return replicated;
        });
    }

    private @Nullable NodeId retiringStandby() {
        NodeId previous = retiring;
        return previous != null && cluster.standbys().acceptsReplicas(previous) ? previous : null;
    }

    private void onConfirmed(Standby confirmed) {
        synchronized (standbyChange) {
            if (confirmed.equals(standby)
                    && confirmed.node().equals(cluster.standbys().standbyOf(cluster.self()))) {
                retiring = null;
            }
        }
    }

    /**
     * Schedules new snapshots of all sessions for the standby node. Called when a replication frame could not be sent,
     * which has left the standby's replicas incomplete.
     */
    private void scheduleResync() {
        if (resyncScheduled.compareAndSet(false, true)) {
            timers.after(Retry.PAUSE, () -> {
                resyncScheduled.set(false);
                Standby current = standby;
                if (current != null) {
                    replicateAll(current);
                }
            });
        }
    }

    /**
     * Runs one round of the barrier. A stanza for another node of this site would be lost with the site, so the round also
     * waits until that node has replicated it. That gains nothing if no other site has replicas.
     */
    private void awaitPeers(Runnable onComplete) {
        Sites sites = cluster.sites();
        String site = sites.siteOf(cluster.self());
        Predicate<NodeId> mayFailTogether =
                hasStandbyInOtherSite(site) ? node -> site.equals(sites.siteOf(node)) : node -> false;
        forAllLoops((batcher, done) -> batcher.whenPeersHaveReplicated(mayFailTogether, done), onComplete);
    }

    /** Routes the frames for lost nodes again, and completes when their new destinations have acknowledged them. */
    CompletionStage<Void> awaitResentFrames() {
        CompletableFuture<Void> acknowledged = new CompletableFuture<>();
        forAllLoops(
                (batcher, done) -> batcher.loop().execute(() -> {
                    cluster.bus().returnFramesNow();
                    batcher.barrier().await(done);
                }),
                () -> acknowledged.complete(null));
        return acknowledged;
    }

    private boolean hasStandbyInOtherSite(String site) {
        Standby current = standby;
        return !site.isEmpty()
                && current != null
                && !site.equals(cluster.sites().siteOf(current.node()));
    }

    /** Starts {@code work} for every event loop, and runs {@code onComplete} once each has called its completion callback. */
    private void forAllLoops(BiConsumer<ReplicationBatcher, Runnable> work, Runnable onComplete) {
        Collection<EventLoop> loops = endpoints.loops();
        AtomicInteger left = new AtomicInteger(loops.size() + 1);
        Runnable done = () -> {
            if (left.decrementAndGet() == 0) {
                onComplete.run();
            }
        };
        for (EventLoop loop : loops) {
            work.accept(batcher(loop), done);
        }
        done.run();
    }

    private ReplicationBatcher batcher(EventLoop loop) {
        ReplicationBatcher current = byLoop.get(loop);
        return current != null ? current : byLoop.computeIfAbsent(loop, this::newBatcher);
    }

    /** Returns whether anything was recently received from the standby, over any link. */
    private boolean isStandbyResponsive() {
        Standby current = standby;
        if (current == null || !cluster.members().otherServers().contains(current.node())) {
            return false;
        }
        Duration silence = cluster.sinceHeard(current.node());
        return silence != null && silence.compareTo(SILENCE_THRESHOLD) < 0;
    }

    /**
     * Completes normally if this node may continue without its standby. It may not while a witness leads: two sites without
     * a link would both continue, and the one that the next leader declares lost would have outdated replicas.
     */
    private CompletionStage<?> checkQuorum() {
        Standby current = standby;
        return cluster.tables()
                .barrier()
                .thenCompose(committed -> current == null
                        ? CompletableFuture.completedFuture(true)
                        : cluster.mayContinueWithout(current.node()))
                .thenCompose(allowed -> allowed
                                && cluster.leaseState() != LeaseState.IN_DOUBT
                                && !cluster.status().isLedByWitness()
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(
                                new ClusterUnavailableException("the standby may still take over")));
    }

    private ReplicationBatcher newBatcher(EventLoop loop) {
        TasksAwaitingStandbyAck unconfirmed =
                new TasksAwaitingStandbyAck(loop, timers, this::isStandbyResponsive, this::checkQuorum);
        return new ReplicationBatcher(
                loop, cluster.bus(), unconfirmed, () -> standby, this::retiringStandby, this::scheduleResync);
    }

    @Override
    public boolean hasStandby() {
        return standby != null;
    }

    @Override
    public boolean mayHaveFailedOver() {
        return supportsFailover() && cluster.leaseState() == LeaseState.ENDED;
    }

    @Override
    public @Nullable CompletionStage<?> pendingLeaseDecision() {
        return cluster.leaseState() == LeaseState.IN_DOUBT ? cluster.awaitLeaseDecision() : null;
    }

    @Override
    public boolean supportsFailover() {
        // Sessions also move to and from a node that has never had a standby, because its only peer is draining.
        return failoverPossible || hasPeers;
    }

    /**
     * Returns the buffer for the session's next replication record. Call it only while there is a standby, on the
     * session's event loop.
     */
    ByteBuf nextRecord(ClientSession session) {
        return batcher(session.loop()).nextRecord(session);
    }

    /** See {@link ReplicationBatcher#nextLateRecord}. */
    ByteBuf nextLateRecord(ClientSession session) {
        return batcher(session.loop()).nextLateRecord(session);
    }

    /** See {@link ReplicationBatcher#beforeNextFrame}. */
    void beforeNextFrame(ClientSession session, Runnable task) {
        batcher(session.loop()).beforeNextFrame(task);
    }

    /**
     * Schedules {@code writer} to write its pending replication records at the end of the current iteration of the
     * session's event loop.
     */
    void markDirty(ClientSession session, ReplicaWriter writer) {
        batcher(session.loop()).markDirty(writer);
    }

    /**
     * Runs {@code task} when the standby has acknowledged all records written for the session so far, or when this
     * node continues without the standby. Tasks run in order, on the session's event loop.
     */
    void whenReplicated(ClientSession session, Runnable task) {
        batcher(session.loop()).whenReplicated(task);
    }

    /** Sends a full snapshot, which replaces any replica on the standby. Runs on the session's event loop. */
    void replicateSnapshot(ClientSession session) {
        SessionReplicaConverter.capture(session, router).writeSnapshot(nextRecord(session));
        session.outbox()
                .deferred()
                .forEach(each -> ReplicaWriter.of(session).presenceDeferred(each, StanzaOrigin.none()));
        ReplicaWriter.of(session).onSnapshot();
    }

    /** Like {@link #whenReplicated}, with one stage for all records of a frame. */
    CompletionStage<?> awaitReplicated(ClientSession session) {
        return batcher(session.loop()).awaitReplicated();
    }

    /** See {@link TasksAwaitingStandbyAck#isAheadOfStandby}. */
    boolean isAheadOfStandby(ClientSession session) {
        return batcher(session.loop()).isAheadOfStandby();
    }

    /** Replicates a stanza for a session that has no state yet. Runs on the session's event loop. */
    void replicateBuffered(ClientSession session, BufferedStanzaRecord record) {
        if (hasStandby()) {
            record.write(nextRecord(session).writeByte(ReplicaStore.BUFFERED));
        }
    }

    /** Deletes the session's replica on the standby. Runs on the session's event loop. */
    void deleteReplica(ClientSession session) {
        nextRecord(session).writeByte(ReplicaStore.DELETE);
    }

    /**
     * Deletes the session's replica when what this node has submitted and sent so far is committed and acknowledged. If the
     * commit fails, the replica stays until this node is declared lost, or until the standby's next cleanup.
     */
    void deleteReplicaWhenSafe(ClientSession session) {
        cluster.tables().barrier().thenRun(() -> barrier.await(() -> session.onLoop(() -> deleteReplica(session))));
    }

    /** See {@link StreamManagementReplication#whenPassedOn}. */
    void whenPassedOn(ClientSession session, Runnable task) {
        barrier.await(() -> session.onLoop(() -> custody.take(session, custody.mark(), task)));
    }

    @Override
    public CompletionStage<Boolean> claimOwedStanzas(Endpoint endpoint) {
        return supportsFailover() || custody.owes(endpoint.address())
                ? custody.claim(endpoint)
                : CompletableFuture.completedFuture(false);
    }

    /** A single node acknowledges at once. Its stanzas need custody only when their sender may return on another event loop. */
    @Override
    public void onClosed(Endpoint endpoint) {
        if (!supportsFailover() && endpoint.acknowledgementScope() != null && !endpoint.willResend()) {
            custody.takeAcknowledged(endpoint);
        }
    }

    /** See {@link Custody#hasUnreplicated}. */
    public boolean hasUnreplicatedOwedStanzas() {
        return custody.hasUnreplicated();
    }

    @Override
    public void whenSafe(Endpoint endpoint, Runnable task) {
        if (supportsFailover()) {
            await(barrier, endpoint, custody.mark(), task);
        } else {
            task.run();
        }
    }

    @Override
    public void whenLoopIsSafe(Endpoint endpoint, Runnable task) {
        if (supportsFailover()) {
            await(batcher(endpoint.loop()).barrier(), endpoint, custody.mark(), task);
        } else {
            task.run();
        }
    }

    private void await(SharedBarrier frames, Endpoint endpoint, long mark, Runnable task) {
        frames.await(() -> endpoint.onLoop(() -> whenForwarded(endpoint, mark, task)));
    }

    /** Also waits for the endpoint's stanzas in this node's queues, until their recipients' nodes or the standby have them. */
    private void whenForwarded(Endpoint endpoint, long mark, Runnable task) {
        CompletionStage<?> nextCheck = custody.awaitRecipients(endpoint, mark);
        if (nextCheck == null) {
            custody.take(endpoint, mark, task);
        } else {
            nextCheck.thenRun(() -> await(barrier, endpoint, mark, task));
        }
    }

    /** Creates the {@link ReplicaWriter} that replicates a new session to the standby. */
    public StreamManagementReplication newWriter(ResumableStream stream) {
        return new ReplicaWriter(stream, this);
    }

    ReplicaStore store() {
        return store;
    }

    PredecessorNumbers predecessors() {
        return predecessors;
    }

    FailoverRouting router() {
        return router;
    }

    /**
     * Fetches the state of a session from the node that hosted it, or held its replica, before a move.
     *
     * @param isReplica whether that node held a replica
     */
    CompletionStage<SessionReplica> fetch(SessionMove of, boolean isReplica) {
        NodeId node = of.from();
        String move = of.id();
        CompletionStage<byte[]> answer;
        if (node.equals(cluster.self())) {
            answer = store.transfers().fetch(move);
        } else if (isReplica) {
            // Only replicas are fetched in batches. A live session may take long to hand over, and would delay the
            // others.
            answer = batches.fetch(node, move).exceptionallyCompose(omitted -> attempt(node, move, MAX_FETCH_ATTEMPTS));
        } else {
            answer = attempt(node, move, MAX_FETCH_ATTEMPTS);
        }
        return answer.thenApply(SessionReplica::readTransfer);
    }

    /**
     * Requests a moving session's state from {@code node}, up to {@code attempts} times. A retry can succeed because
     * the transport replaces a stuck connection between attempts.
     */
    private CompletionStage<byte[]> attempt(NodeId node, String move, int attempts) {
        CompletionStage<byte[]> answer = call(node, FETCH_SUBJECT, move);
        return attempts == 1 ? answer : answer.exceptionallyCompose(failed -> attempt(node, move, attempts - 1));
    }

    /** Asks a node whether it hosts the session. Fails if the node does not answer. */
    CompletionStage<Boolean> hostsSession(NodeId node, String session) {
        return hostsSession(cluster, node, session);
    }

    static CompletionStage<Boolean> hostsSession(Cluster cluster, NodeId node, String session) {
        return cluster.rpc()
                .call(node, HOSTS_SUBJECT, session.getBytes(StandardCharsets.UTF_8))
                .thenApply(answer -> answer.length == 1 && answer[0] == 1);
    }

    boolean isClosed() {
        return closed;
    }

    private CompletionStage<byte[]> call(NodeId node, String subject, String session) {
        return cluster.rpc().call(node, subject, session.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void close() {
        closed = true;
        standby = null;
        subscriptions.forEach(ListenerRegistration::close);
        cluster.standbys().setAcceptsReplicas(false);
    }
}
