package org.trestle.xmpp.custody;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toSet;

import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.custody.CustodyUpdate.Answer;
import org.trestle.xmpp.custody.CustodyUpdate.Source;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.batch.SharedBarrier;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.route.bus.Envelope;

/**
 * Takes responsibility for the stanzas that wait for their recipients, so that their senders need not. Such a stanza is <em>owed</em>.
 *
 * <ol>
 *   <li>An owed stanza is acknowledged only when the standby has it. The standby takes it over when this node's epoch ends.
 *   <li>A sender that continues on another node or event loop, or logs in again, first {@linkplain #claim claims} copies of its owed stanzas, and its later
 *       stanzas queue behind them.
 *   <li>Every node that has an owed stanza delivers it, unless it learns that another copy has arrived.
 *       The recipient drops the duplicates by their sequence number.
 * </ol>
 *
 * <p>Thread-safe. A method with an endpoint runs on that endpoint's event loop.
 *
 * <p>A stanza becomes owed after 200 ms, or at once if its sender has owed stanzas already or is resuming. The delay only saves the
 * replication of stanzas that are confirmed at once. A presence for one of several sessions is never owed, nor is a broadcast for a session. A
 * single node acknowledges at once, and its waiting stanzas become owed when their sender ends.
 *
 * <p>A session claims when it binds a resource that its client has chosen, and after a move. A component does so with its first sequence
 * request on a connection, and another server when it enables acknowledgements.
 *
 * <p>A node that was declared lost leaves a sender's stanzas for a component to its standby if that has all the owed ones, and discards the
 * unacknowledged ones behind them, as a crash would. A node returns an owed stanza only when its standby knows that. If another node may have
 * a copy, the error says that the outcome is unknown.
 */
@SuppressWarnings("EnumOrdinal") // The ordinals of CustodyUpdate.Answer are part of the protocol between nodes.
public final class Custody implements ClusterSessionDirectory.Listener {
    /** A healthy recipient confirms a stanza sooner, which saves its replication. The value has no effect on safety. */
    static final Duration DELAY = Duration.ofMillis(200);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    /** The copy of an owed stanza, with a holder that the caller must release. */
    private record Copy(OwedStanza stanza, WaitingStanza ticket) {}

    /** Keeps the ticket of one owed stanza. */
    private final class Keeper implements WaitingStanza.Keeper {
        private final UUID id;

        Keeper(UUID id) {
            this.id = id;
        }

        /** The stanza or its error may still be on its way to another node, or to the standby of a session here. */
        @Override
        public void onSettled(WaitingStanza stanza) {
            frames.await(() -> forget(id, stanza));
        }

        @Override
        public void onSharedConfirmed() {
            deliveries.announce(id);
        }

        /** Without the mark, the standby could deliver a stanza whose sender was told that it has not arrived. */
        @Override
        public void whenRefusable(WaitingStanza stanza, Runnable bounce) {
            synchronized (lock) {
                OwedStanza record = owed.get(id);
                if (record != null && !record.isRefused()) {
                    put(record.refused());
                }
            }
            replicator.whenReplicated(bounce);
        }
    }

    private final Cluster cluster;
    private final Timers timers;
    private final WaitingStanzas waiting;
    private final OwedStanzaRouter router;
    private final SharedBarrier frames;
    private final JidPriorityClassifier priorities;
    private final CustodyReplicator replicator;
    private final DeliveryAnnouncer deliveries;
    private final List<ListenerRegistration> subscriptions;
    private final long instance = ThreadLocalRandom.current().nextLong();
    private final Object lock = new Object();
    private final OwedStanzaIndex owed = new OwedStanzaIndex(this::nextPosition);
    private final Map<UUID, WaitingStanza> tickets = new HashMap<>();
    private final CustodyReplicas replicas;
    private final Map<Jid, Set<Claim>> claims = new LinkedHashMap<>();
    private long lastPosition;

    /** The log index of the latest loss of a node, or 0 if this server has seen none. */
    private long lossIndex;

    private boolean isClosed;

    /** Spares the acknowledgements of a node without owed stanzas the lock. */
    private volatile boolean isIdle = true;

    /**
     * @param frames waits until the other nodes have acknowledged the frames of all event loops
     * @param budget is charged for the replicas
     */
    public Custody(
            Cluster cluster,
            Timers timers,
            WaitingStanzas waiting,
            OwedStanzaRouter router,
            SharedBarrier frames,
            ResourceBudget budget,
            JidPriorityClassifier priorities) {
        this.cluster = cluster;
        this.timers = timers;
        this.waiting = waiting;
        this.router = router;
        this.frames = frames;
        this.priorities = priorities;
        this.replicas = new CustodyReplicas(budget, this::nextPosition);
        this.replicator = new CustodyReplicator(
                cluster, timers, instance, cluster.directory().appliedIndex());
        this.deliveries = new DeliveryAnnouncer(cluster, this::onDeliveredElsewhere);
        this.subscriptions = List.of(cluster.directory().listen(this), cluster.onServing(this::onServingChanged));
        cluster.rpc()
                .register(
                        CustodyUpdate.SUBJECT,
                        request -> CompletableFuture.completedFuture(new byte[] {
                            (byte) apply(CustodyUpdate.decode(request)).ordinal()
                        }));
        cluster.rpc()
                .register(
                        ClaimAnswer.SUBJECT,
                        request -> CompletableFuture.completedFuture(
                                answer(ClaimAnswer.Request.decode(request)).encode()));
    }

    private long nextPosition() {
        return ++lastPosition;
    }

    // The following methods prepare a sender's acknowledgement.

    /** See {@link WaitingStanzas#mark}. */
    public long mark() {
        return waiting.mark();
    }

    /**
     * Gives the recipients of a sender's stanzas up to the mark time to confirm them. Returns a stage that completes when the caller should
     * ask again, or null if it should call {@link #take}.
     */
    public @Nullable CompletionStage<?> awaitRecipients(Endpoint sender, long mark) {
        WaitingStanza oldest = waiting.oldest(sender, mark);
        if (oldest == null || isDue(oldest, sender)) {
            return null;
        }
        CompletionStage<Void> pause = Retry.pause(timers, CHECK_INTERVAL);
        // A component's queue is not watched, because a busy sender would then need a round trip for each receipt.
        return oldest.session() == null ? pause : pause.runAfterEither(oldest.awaitSettled(), () -> {});
    }

    private boolean isDue(WaitingStanza oldest, Endpoint sender) {
        return timers.nanos() - oldest.sinceNanos() >= DELAY.toNanos() || owes(sender.address());
    }

    /**
     * Takes a sender's waiting stanzas up to the mark, and runs {@code task} on its event loop when the standby has all its owed stanzas.
     * The other nodes must have acknowledged its earlier frames, so that no owed stanza can overtake one that would be lost with this node.
     */
    public void take(Endpoint sender, long mark, Runnable task) {
        if (sender.willResend()) {
            task.run();
            return;
        }
        List<WaitingStanza> stanzas = oweAll(sender, mark);
        boolean owes = owes(sender.address());
        sender.recordOwing(owes);
        if (owes) {
            replicator.whenReplicated(() -> sender.onLoop(() -> {
                if (!sender.isClosed()) {
                    stanzas.forEach(WaitingStanza::markAcknowledged);
                }
                task.run();
            }));
        } else {
            task.run();
        }
    }

    /** Takes the waiting stanzas of a sender that has got its acknowledgements without {@link #take}. */
    public void takeAcknowledged(Endpoint sender) {
        oweAll(sender, mark()).forEach(WaitingStanza::markAcknowledged);
    }

    private List<WaitingStanza> oweAll(Endpoint sender, long mark) {
        List<WaitingStanza> stanzas = sender.isRevoked() ? List.of() : waiting.removeAll(sender, mark);
        if (!stanzas.isEmpty()) {
            OwedSender identity = OwedSender.of(sender, cluster.tables());
            synchronized (lock) {
                stanzas.forEach(each -> owe(identity, each));
            }
        }
        return stanzas;
    }

    private void owe(OwedSender sender, WaitingStanza stanza) {
        UUID id = new UUID(instance, stanza.number());
        if (stanza.owe(new Keeper(id))) {
            Envelope envelope = stanza.envelope();
            tickets.put(id, stanza);
            put(new OwedStanza(
                    id,
                    sender,
                    envelope.stanza(),
                    envelope.hops(),
                    envelope.session(),
                    envelope.sequenceNumber(),
                    stanza.session(),
                    stanza.isRefused()));
        }
    }

    private void put(OwedStanza stanza) {
        owed.put(stanza);
        replicator.put(stanza);
        isIdle = false;
    }

    private void forget(UUID id, WaitingStanza stanza) {
        synchronized (lock) {
            if (tickets.remove(id, stanza)) {
                owed.remove(id);
                replicator.remove(id);
                isIdle = tickets.isEmpty() && claims.isEmpty();
            }
        }
    }

    private void onDeliveredElsewhere(UUID id) {
        synchronized (lock) {
            WaitingStanza ticket = tickets.get(id);
            if (ticket != null) {
                ticket.abandon();
                forget(id, ticket);
            }
        }
    }

    /** Returns whether this node has owed stanzas of the sender, or does not know that yet. */
    public boolean owes(Jid sender) {
        if (isIdle) {
            return false;
        }
        synchronized (lock) {
            return owed.has(sender) || claims.containsKey(sender);
        }
    }

    /** Returns whether an owed stanza would be lost with this node, although it has a standby. */
    public boolean hasUnreplicated() {
        return replicator.isBehind();
    }

    // The following methods continue a sender that has been connected elsewhere.

    /**
     * Queues copies of all owed stanzas with this endpoint's address on its event loop. The endpoint's own stanzas must wait for the result,
     * which completes on that loop with whether there were any.
     */
    public CompletionStage<Boolean> claim(Endpoint sender) {
        Claim claim = new Claim(cluster, timers, sender.address());
        long index;
        synchronized (lock) {
            if (isClosed || !cluster.serving()) {
                return CompletableFuture.completedFuture(false);
            }
            claims.computeIfAbsent(sender.address(), first -> new LinkedHashSet<>(2))
                    .add(claim);
            isIdle = false;
            index = lossIndex;
        }
        claim.start(index);
        return claim.result().thenApplyAsync(stanzas -> onClaimed(claim, sender, stanzas), sender::runLater);
    }

    private boolean onClaimed(Claim claim, Endpoint sender, List<OwedStanza> stanzas) {
        List<Copy> copies;
        synchronized (lock) {
            copies = copy(stanzas);
            claims.computeIfPresent(
                    sender.address(), (address, own) -> own.remove(claim) && own.isEmpty() ? null : own);
            isIdle = tickets.isEmpty() && claims.isEmpty();
        }
        route(copies, sender.loop(), owner -> sourceAfterClaim(owner, sender));
        return !stanzas.isEmpty();
    }

    /** The stanzas of an earlier session or instance with the same address are not the claimant's own. */
    private StanzaSource sourceAfterClaim(OwedSender owner, Endpoint claimant) {
        return owner.session().equals(claimant.sessionId()) ? claimant : standIn(owner);
    }

    private StanzaSource standIn(OwedSender sender) {
        return sender.asSource(cluster.tables(), priorities);
    }

    /** Adds other nodes' stanzas to this node's own. It omits those that are settled here. */
    private List<Copy> copy(List<OwedStanza> stanzas) {
        List<Copy> copies = new ArrayList<>();
        for (OwedStanza each : stanzas) {
            WaitingStanza ticket = tickets.get(each.id());
            if (ticket == null) {
                Keeper keeper = new Keeper(each.id());
                ticket = new WaitingStanza(
                        waiting.nextNumber(),
                        timers.nanos(),
                        each.envelope(null),
                        each.session(),
                        null,
                        () -> {},
                        keeper);
                ticket.owe(keeper);
                tickets.put(each.id(), ticket);
                put(each);
            } else if (!ticket.hold()) {
                continue;
            }
            ticket.share();
            copies.add(new Copy(each, ticket));
        }
        return copies;
    }

    private void route(List<Copy> copies, EventExecutor loop, Function<OwedSender, StanzaSource> sourceOf) {
        Map<OwedSender, StanzaSource> sources = new HashMap<>();
        for (Copy copy : copies) {
            if (copy.ticket.addLoop(loop)) {
                Envelope envelope = copy.stanza
                        .envelope(sources.computeIfAbsent(copy.stanza.sender(), sourceOf))
                        .withTicket(copy.ticket);
                if (copy.stanza.isRefused()) {
                    router.refuse(envelope);
                } else {
                    router.route(envelope, copy.stanza.session());
                }
            }
            copy.ticket.release();
        }
    }

    private ClaimAnswer answer(ClaimAnswer.Request request) {
        synchronized (lock) {
            List<OwedStanzaIndex.Entry> found = new ArrayList<>();
            owed.of(request.sender()).forEach(found::add);
            for (OwedStanzaIndex.Entry each : found) {
                Objects.requireNonNull(tickets.get(each.stanza().id())).share();
            }
            replicas.indexes().forEach(index -> index.of(request.sender()).forEach(found::add));
            found.removeIf(each -> each.position() <= request.after());
            found.sort(Comparator.comparingLong(OwedStanzaIndex.Entry::position));

            List<OwedStanza> part = new ArrayList<>();
            long bytes = 0;
            for (OwedStanzaIndex.Entry each : found) {
                part.add(each.stanza());
                bytes += each.stanza().footprint();
                if (bytes >= OwedStanza.MAX_BATCH_BYTES) {
                    return new ClaimAnswer(part, each.position(), Map.of());
                }
            }
            Map<NodeId, Long> covered = new LinkedHashMap<>();
            covered.put(cluster.self(), replicator.epoch());
            if (cluster.hasValidLease()) {
                replicas.completeSources(request.lossIndex()).forEach(each -> covered.put(each.node(), each.epoch()));
            }
            return new ClaimAnswer(part, 0, covered);
        }
    }

    // The following methods make this node the standby of another one.

    private Answer apply(CustodyUpdate update) {
        synchronized (lock) {
            return switch (update.kind()) {
                case FIRST, NEXT -> accepts(update) ? replicas.apply(update) : Answer.RETRY;
                case DISCARD -> {
                    replicas.end(update);
                    yield Answer.APPLIED;
                }
                case TAKE_OVER -> {
                    takeOver(replicas.end(update));
                    yield Answer.APPLIED;
                }
            };
        }
    }

    /**
     * A source does not ask a standby that was declared lost to discard its replica. An update that such a node reads late, even
     * in its next epoch, would therefore stay, and be delivered again when its source fails.
     */
    private boolean accepts(CustodyUpdate update) {
        long epoch = cluster.standbys().epochOf(cluster.self());
        return !isClosed
                && !hasEnded(update.source())
                && epoch != 0
                && (update.standbyEpoch() == epoch || update.standbyEpoch() == CustodyUpdate.ANY_EPOCH);
    }

    /** An epoch is the log index at which it has begun, and a source may be ahead of this node. */
    private boolean hasEnded(Source source) {
        return source.epoch() <= cluster.directory().appliedIndex()
                && source.epoch() != cluster.standbys().epochOf(source.node());
    }

    private void takeOver(List<OwedStanza> stanzas) {
        // A sender that has continued on this node has claimed its stanzas already.
        Set<Jid> unclaimed = stanzas.stream()
                .filter(each -> !tickets.containsKey(each.id()))
                .map(each -> each.sender().address())
                .collect(toSet());
        // Another event loop may have a sender's earlier stanzas, and the later ones must queue behind copies of them.
        List<Copy> copies = copy(stanzas.stream()
                .filter(each -> unclaimed.contains(each.sender().address()))
                .toList());
        if (!copies.isEmpty()) {
            EventExecutor loop = cluster.bus().loop();
            loop.execute(() -> route(copies, loop, this::standIn));
        }
    }

    @Override
    public void nodeLost(NodeId node) {
        long index = cluster.directory().appliedIndex();
        List<Claim> running;
        synchronized (lock) {
            if (node.equals(cluster.self())) {
                onOwnEpochEnded();
            }
            takeOver(replicas.removeIf(source -> source.node().equals(node) && hasEnded(source)));
            lossIndex = index;
            replicator.onLoss(index);
            running = runningClaims();
        }
        if (!running.isEmpty()) {
            cluster.bus().loop().execute(() -> running.forEach(claim -> claim.start(index)));
        }
    }

    /**
     * The standby takes over this node's stanzas in any case. This node relies on that only if a quorum has continued without it. After a
     * loss of the quorum, it may have the last copy of its own stanzas and of its replicas.
     */
    private void onOwnEpochEnded() {
        List<UUID> replicated = replicator.onEpochEnded();
        tickets.values().forEach(WaitingStanza::share);
        if (cluster.standbys().epochOf(cluster.self()) != 0) {
            replicas.stopFollowing();
            return;
        }
        replicas.removeIf(source -> true);
        leaveToStandby(Set.copyOf(replicated));
    }

    /**
     * Gives up all of a sender's stanzas for a component, or none, because a remaining one could overtake those on the standby. A buffer
     * for a session keeps its stanzas.
     */
    private void leaveToStandby(Set<UUID> replicated) {
        Map<SenderAndComponent, List<UUID>> left = owed.all().stream()
                .filter(each -> each.session() == null)
                .collect(groupingBy(SenderAndComponent::of, LinkedHashMap::new, mapping(OwedStanza::id, toList())));
        left.values().removeIf(ids -> !replicated.containsAll(ids));
        waiting.abandon(left.keySet());
        left.values().stream().flatMap(List::stream).forEach(id -> {
            WaitingStanza ticket = Objects.requireNonNull(tickets.get(id));
            ticket.abandon();
            forget(id, ticket);
        });
    }

    private void onServingChanged(boolean serving) {
        if (serving) {
            synchronized (lock) {
                waiting.stopAbandoning();
            }
            replicator.schedule();
        } else {
            cancelClaims();
        }
    }

    private void cancelClaims() {
        List<Claim> running;
        synchronized (lock) {
            running = runningClaims();
        }
        running.forEach(Claim::cancel);
    }

    private List<Claim> runningClaims() {
        return claims.values().stream().flatMap(Set::stream).toList();
    }

    /** Ends the server's part while its node keeps running. The standby takes over its owed stanzas. */
    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
        synchronized (lock) {
            isClosed = true;
            replicas.removeIf(source -> true);
        }
        cancelClaims();
        replicator.close();
    }
}
