package org.trestle.xmpp.handover;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.handover.BridgeHandover.Verdict;
import org.trestle.xmpp.lease.Lease;

/**
 * One node's part in the takeover of a bridge's calls by one instance, or in a pool, of those that the instance has been given together. Every node keeps its users' stanzas from the calls that have not
 * been rebuilt, and the node with the instance's connection runs the {@link CallReplay}s. The rounds never overlap.
 */
final class Takeover {
    private static final Logger LOG = LoggerFactory.getLogger(Takeover.class);

    /** How long a takeover that makes no progress can delay the stanzas of all users. */
    static final Duration MAX_DELAY = Duration.ofSeconds(5);

    /** This limits the joins that are fetched and sent at once. */
    private static final int MAX_NEW_CALLS_PER_ROUND = 100;

    /** @param isHeld whether the presence from an instance of a call is still valid */
    record Services(
            CallRecordStore records,
            BridgeInstances instances,
            GuestReadmitter guests,
            JoinFetcher joins,
            BridgeHandover.Routing routing,
            Timers timers,
            BiPredicate<Jid, String> isHeld) {}

    private final Services services;
    private final Cluster cluster;
    private final String domain;
    private final Lease.Holder holder;
    private final String successor;
    private final boolean isInPool;
    private final Map<Jid, CallReplay> replays = new HashMap<>();
    /** The calls that the next round must look at. */
    private final Set<Jid> unfinished = ConcurrentHashMap.newKeySet();

    /** The connection on this node to which the replays belong. */
    private @Nullable ComponentConnectionEntry replayedOver;

    private boolean hasReported;
    private int fewestWaiting = Integer.MAX_VALUE;
    /** When the successor became able to read stanzas, or null while it is not. */
    private volatile @Nullable Long readyNanos;

    private volatile long progressNanos;
    private volatile boolean isOver;

    Takeover(Services services, String domain, Lease.Holder holder) {
        this.services = services;
        this.cluster = services.instances().pools().cluster();
        this.domain = domain;
        this.holder = holder;
        this.successor = BridgeInstances.idOf(holder.session());
        this.isInPool = services.instances().pools().isPool(domain);
    }

    String successor() {
        return successor;
    }

    boolean isOver() {
        return isOver;
    }

    /** Returns whether a call belongs to this takeover. Thread-safe. */
    boolean covers(Jid call) {
        Lease.Holder owner = isInPool ? services.instances().leaseOf(call).holder() : holder;
        return owner != null && isOf(owner) && owner.since().equals(holder.since());
    }

    /** Every round needs these records, and most of a pool's belong to other instances or to calls that have ended. */
    private List<CallRecord> calls() {
        if (!isInPool) {
            return services.records().all(domain);
        }
        return services.instances().pools().placements().all(domain).stream()
                .filter(each -> each.term().equals(holder.session()) && covers(each.call()))
                .flatMap(each -> Stream.ofNullable(services.records().find(each.call())))
                .toList();
    }

    boolean isOf(Lease.Holder other) {
        return holder.session().equals(other.session());
    }

    void start() {
        // No node may take a pool's successor for a fenced instance. The grant of a lease has waited for that already.
        CompletionStage<?> known = isInPool
                ? cluster.tables().awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS)
                : CompletableFuture.completedFuture(null);
        known.whenComplete((applied, failure) -> services.timers().after(Duration.ZERO, this::runRound));
    }

    void stop() {
        isOver = true;
    }

    /** Thread-safe. */
    void onChanged(Jid call) {
        if (!isOver && covers(call)) {
            unfinished.add(call);
        }
    }

    boolean hasTimedOut() {
        return Handover.hasTimedOut(holder.since(), services.timers().now());
    }

    boolean hasBeenReadyFor(Duration time) {
        Long since = readyNanos;
        return since != null && services.timers().nanos() - since >= time.toNanos();
    }

    private void runRound() {
        if (!isOver) {
            try {
                isOver = !advance();
                services.routing().advanceQueues();
            } finally {
                services.timers().after(Handover.ROUND_INTERVAL, this::runRound);
            }
        }
    }

    /** Returns whether another round must follow. */
    private boolean advance() {
        BridgeInstances instances = services.instances();
        if (!instances.isEnabled(domain)
                || instances.ownLease(domain, successor) == null
                || instances.pools().isPool(domain) != isInPool) {
            return false;
        }
        ComponentConnectionEntry connection = instances.connection(domain, successor);
        if (connection == null || instances.isStarting(domain, successor) || !cluster.serving()) {
            readyNanos = null;
        } else if (readyNanos == null) {
            progressNanos = services.timers().nanos();
            readyNanos = progressNanos;
        }
        boolean hasChanged = !unfinished.isEmpty();
        if (hasTimedOut() && replayedOver == null && isComplete()) {
            return false;
        }
        if (connection != null && connection.node().equals(cluster.self())) {
            replay(connection);
        } else {
            replayedOver = null;
            unfinished.clear();
        }
        if (!hasReported && (hasChanged || replayedOver != null)) {
            observeProgress();
        }
        return !(hasTimedOut() && unfinished.isEmpty() && isComplete());
    }

    private boolean isComplete() {
        return calls().stream().allMatch(call -> call.isCompleteAt(successor));
    }

    private void replay(ComponentConnectionEntry connection) {
        if (!connection.equals(replayedOver)) {
            // What was sent over the previous connection may have been lost with it.
            replayedOver = connection;
            replays.clear();
            calls().forEach(call -> unfinished.add(call.call));
        }
        int limit = replays.size() + MAX_NEW_CALLS_PER_ROUND;
        for (Jid call : new HashSet<>(unfinished)) {
            if (replays.containsKey(call) || replays.size() < limit) {
                unfinished.remove(call);
                if (replays.computeIfAbsent(call, first -> new CallReplay(services, this, connection, call))
                        .advance()) {
                    unfinished.add(call);
                }
            }
        }
    }

    private void observeProgress() {
        HandoverReport report = HandoverReport.of(calls(), successor);
        if (report.waiting() < fewestWaiting) {
            fewestWaiting = report.waiting();
            progressNanos = services.timers().nanos();
        }
        hasReported = report.waiting() == 0;
        if (!hasReported || replayedOver == null || report.total() == 0) {
            return;
        }
        String name = holder.instance().name();
        if (report.hasTakenAllBack()) {
            LOG.info("instance={} has taken over the calls of {}; {}", name, domain, report.summary());
        } else {
            LOG.warn(
                    "instance={} has not taken over all calls of {}; {}; check the log of its program",
                    name,
                    domain,
                    report.summary());
        }
    }

    /**
     * Decides about the oldest stanza of a queue. Later stanzas wait behind it, so a call that makes no progress has its stanzas refused.
     * Thread-safe.
     */
    Verdict admit(Stanza stanza, Jid from, Jid call) {
        CallRecord record = isOver ? null : services.records().findWithoutSeats(call);
        if (record == null) {
            return Verdict.SEND;
        }
        Seat seat = services.records().findSeat(call, from);
        boolean isOpen = record.isOpenAt(successor);
        boolean isAwaited = seat != null && seat.isAwaitedBy(successor);
        if (isOpen && !isAwaited && (seat == null || !seat.hasHigherRole())) {
            return Verdict.SEND;
        }
        boolean isOffered = seat != null && seat.isPresent() && (!isAwaited || seat.offeredTo.equals(successor));
        if (readyNanos == null
                || services.timers().nanos() - progressNanos < MAX_DELAY.toNanos()
                || (isAwaited && !isOffered && services.joins().isInTransit(call, from))) {
            return Verdict.WAIT;
        }
        if (stanza instanceof Presence presence && presence.isAvailability()) {
            if (presence.type() == Presence.Type.UNAVAILABLE) {
                // The first participant's departure would destroy the room that is being restored.
                return isOffered && !isAwaited && !isOpen ? Verdict.WAIT : Verdict.SEND;
            }
            if (isOffered || isAwaited) {
                return isOffered ? Verdict.SEND : Verdict.DISCARD;
            }
        }
        return isOpen && isOffered && isAwaited ? Verdict.SEND : Verdict.REFUSE;
    }
}
