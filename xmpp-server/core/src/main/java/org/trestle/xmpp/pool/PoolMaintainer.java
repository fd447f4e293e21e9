package org.trestle.xmpp.pool;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.handover.CallParticipants;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.CallIdStore;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.CallPlacement.State;
import org.trestle.xmpp.placement.CallPlacementStore;
import org.trestle.xmpp.placement.HostSelector;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;

/**
 * Keeps the {@link CallPlacement}s in step with the instances and the participants. It passes on the calls of an instance that has gone
 * or must give them up, and ends the placements of calls that are over. The node with a bridge's newest connection does this, or every
 * node if there is none. Each write is conditional, and a step that has failed is repeated by the next tick. Thread-safe.
 *
 * <p>A placement ends 30 s after its last user, or after an admission if nobody joins.
 */
public final class PoolMaintainer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PoolMaintainer.class);

    /** The participants are counted at this interval, and every second while an instance is draining. */
    private static final int COUNT_SECONDS = 3;

    /** How long an ended call stays on a draining instance. A join that was sent just before its end arrives within this time. */
    private static final Duration DRAIN_LINGER = Duration.ofSeconds(2);

    /** The time for the stanzas that are in flight between the nodes, before and after a moving call's owner has caught up. */
    private static final Duration IN_FLIGHT_TIME = Duration.ofMillis(100);

    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    private final Pools pools;
    private final Cluster cluster;
    private final Timers timers;
    private final CallPlacementStore placements;
    private final CallPlacer placer;
    private final HomeAssigner homes;
    private final OutlierDetector outliers;
    private final BridgeHandover handover;
    private final InstanceRequests requests;
    private final BackgroundTaskHealth health;
    private final ListenerRegistration subscription;

    /** The steps that are in progress, by their names and subjects. */
    private final Set<List<String>> running = ConcurrentHashMap.newKeySet();

    private final AtomicInteger seconds = new AtomicInteger();

    public PoolMaintainer(
            Pools pools,
            CallPlacer placer,
            HomeAssigner homes,
            OutlierDetector outliers,
            BridgeHandover handover,
            InstanceRequests requests,
            MeterRegistry registry) {
        this.pools = pools;
        this.cluster = pools.cluster();
        this.timers = pools.timers();
        this.placements = pools.placements();
        this.placer = placer;
        this.homes = homes;
        this.outliers = outliers;
        this.handover = handover;
        this.requests = requests;
        this.health = new BackgroundTaskHealth("call-placements", registry);
        subscription = pools.leases().onChanged((address, lease) -> {
            if (LeaseAddress.isInPool(address)) {
                timers.after(Duration.ZERO, this::passOnLostCalls);
            }
        });
    }

    /** Called about once a second while this node serves. */
    public void tick() {
        int second = seconds.incrementAndGet();
        pools.leases().all().forEach(this::followSetting);
        passOnLostCalls();
        for (String domain : placer.owners().stream()
                .map(ConnectorSessions::domainOf)
                .distinct()
                .toList()) {
            List<PoolInstance> instances = pools.instances(domain);
            if (second % COUNT_SECONDS == 0 || instances.stream().anyMatch(each -> each.drain() != Drain.NONE)) {
                run("count", domain, () -> endIdleCalls(domain));
                run("move", domain, () -> moveCalls(domain));
            }
        }
        if (second % COUNT_SECONDS == 0) {
            run("homes", "", () -> homes.forgetExcess(this::isResponsibleFor));
            outliers.expire(this::isResponsibleFor);
        }
        CallIdStore ids = new CallIdStore(cluster.tables());
        if (second % CallIdStore.LINGER.toSeconds() == 0 && !ids.isEmpty()) {
            CallParticipants participants = CallParticipants.of(cluster, "");
            health.watch(
                    ids.expire(call -> isResponsibleFor(call.domain()) && participants.count(call) == 0, timers.now()));
        }
    }

    private boolean isResponsibleFor(String domain) {
        ComponentConnectionEntry newest = cluster.directory().active(domain);
        return cluster.serving() && (newest == null || newest.node().equals(cluster.self()));
    }

    private void run(String name, String domain, Supplier<CompletionStage<?>> step) {
        List<String> key = List.of(name, domain);
        if (isResponsibleFor(domain) && running.add(key)) {
            health.watch(CompletableFuture.completedFuture(key).thenCompose(started -> step.get()))
                    .whenComplete((done, failure) -> running.remove(key));
        }
    }

    private void runWhenApplied(String name, String domain, Supplier<CompletionStage<?>> step) {
        run(name, domain, () -> appliedEverywhere(Duration.ZERO).thenCompose(applied -> step.get()));
    }

    /** Continues on the timers' thread when every node has applied what this one has. */
    private CompletionStage<Void> appliedEverywhere(Duration pause) {
        return cluster.tables()
                .awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS)
                .thenCompose(applied -> Retry.pause(timers, pause));
    }

    /** Gives a holder the kind of lease that its bridge's setting requires now. It keeps its stream and its calls. */
    private void followSetting(String address, Lease lease) {
        Lease.Holder holder = lease.holder();
        String domain = LeaseAddress.jidOf(address);
        if (holder == null
                || !ConnectorLeases.isComponent(address)
                || pools.isPool(domain) == LeaseAddress.isInPool(address)) {
            return;
        }
        if (LeaseAddress.isInPool(address)) {
            run("setting", domain, () -> pools.leases().transfer(address, domain));
        } else {
            runWhenApplied("setting", domain, () -> adopt(domain, holder));
        }
    }

    private CompletionStage<?> adopt(String domain, Lease.Holder holder) {
        List<CallPlacement> missing = CallParticipants.of(cluster, domain).byCall().keySet().stream()
                .filter(call -> placements.find(call) == null)
                .map(call -> CallPlacement.on(holder, call, State.RUNNING, timers.now()))
                .toList();
        String address = LeaseAddress.inPool(domain, holder.instance().name());
        return pools.changeInBatch(missing, each -> placements.replace(each.call(), null, each))
                .thenCompose(placed -> missing.size() > Pools.MAX_CHANGES_PER_BATCH
                        ? CompletableFuture.completedFuture(null)
                        : pools.leases().transfer(domain, address).thenAccept(transferred -> {}));
    }

    private void passOnLostCalls() {
        for (String owner : placer.owners()) {
            String domain = ConnectorSessions.domainOf(owner);
            if (!pools.isLeased(domain, owner)) {
                runWhenApplied("loss of " + owner, domain, () -> passOnLostCalls(domain, owner));
            }
        }
    }

    private CompletionStage<?> passOnLostCalls(String domain, String owner) {
        List<CallPlacement> lost = placements.all(domain).stream()
                .filter(each -> each.session().equals(owner) && !pools.isLeased(domain, owner))
                .toList();
        CallParticipants participants = CallParticipants.of(cluster, domain);
        List<PoolInstance> instances = pools.instances(domain);
        Instant now = timers.now();
        return pools.changeInBatch(lost, each -> {
            if (participants.direct().contains(each.call())) {
                return handover.endDirectSessions(each.call()); // The next tick decides about the rest of the call.
            }
            return participants.count(each.call()) > 0 && handover.awaitsSuccessor(each)
                    ? passOn(each, instances, now)
                    : handover.endCall(each).thenCompose(ended -> homes.endPlacement(each));
        });
    }

    private @Nullable CompletionStage<?> passOn(CallPlacement placement, List<PoolInstance> instances, Instant now) {
        CallPlacer.Reservation next = placer.reserve(placement.call(), null, instances, HostSelector::forRunningCall);
        return next == null ? null : placer.passOn(placement, next, null, now);
    }

    /** Returns the connected instances whose calls must move, if any instance can take them. */
    private List<PoolInstance> leaving(String domain) {
        List<PoolInstance> instances = pools.instances(domain);
        return handover.instances().hasHandover(domain) && instances.stream().anyMatch(PoolInstance::acceptsCalls)
                ? instances.stream()
                        .filter(each -> each.drain() == Drain.MOVES_CALLS && each.connection() != null)
                        .toList()
                : List.of();
    }

    private CompletionStage<?> moveCalls(String domain) {
        List<PoolInstance> leaving = leaving(domain);
        Set<String> sessions = leaving.stream().map(PoolInstance::session).collect(Collectors.toSet());
        List<CallPlacement> all = placements.all(domain);
        Set<Jid> immovable = leaving.isEmpty()
                ? Set.of()
                : CallParticipants.of(cluster, domain).direct();
        CompletionStage<?> marked = pools.changeInBatch(all, each -> {
            State next = sessions.contains(each.session()) && !immovable.contains(each.call())
                    ? State.MOVING
                    : State.RUNNING;
            return (each.state() == State.RUNNING || each.state() == State.MOVING) && each.state() != next
                    ? pools.setState(each, next)
                    : null;
        });
        return marked.thenCompose(done -> CompletableFuture.allOf(leaving.stream()
                .filter(instance -> !movingCalls(domain, instance).isEmpty())
                .map(instance -> moveAfterBacklog(domain, instance).toCompletableFuture())
                .toArray(CompletableFuture[]::new)));
    }

    private List<CallPlacement> movingCalls(String domain, PoolInstance owner) {
        return placements.all(domain).stream()
                .filter(each -> each.state() == State.MOVING && each.session().equals(owner.session()))
                .toList();
    }

    /** The answer to a ping shows that the owner has handled the calls' stanzas. Until then, they stay where they are. */
    private CompletionStage<?> moveAfterBacklog(String domain, PoolInstance owner) {
        List<CallPlacement> moving = new ArrayList<>(movingCalls(domain, owner));
        return appliedEverywhere(IN_FLIGHT_TIME)
                .thenCompose(applied -> requests.send(owner.session(), Iq.Type.GET, PING)
                        .handle((answer, silence) -> silence == null || pools.pingHabit(domain) == PingHabit.IGNORES))
                .thenCompose(hasCaughtUp -> Retry.pause(timers, IN_FLIGHT_TIME).thenCompose(paused -> {
                    List<PoolInstance> targets = pools.instances(domain).stream()
                            .filter(PoolInstance::acceptsCalls)
                            .toList();
                    if (!hasCaughtUp || targets.isEmpty()) {
                        return CompletableFuture.completedFuture(null);
                    }
                    LOG.info(
                            "instance={} is draining; moving {} calls of {} to other instances",
                            owner.name(),
                            moving.size(),
                            domain);
                    Instant now = timers.now();
                    Set<Jid> immovable = CallParticipants.of(cluster, domain).direct();
                    moving.removeIf(each -> immovable.contains(each.call()));
                    return pools.changeInBatch(moving, each -> passOn(each, targets, now))
                            .thenAccept(moved -> {});
                }));
    }

    /**
     * A call is marked as idle first, and loses its placement only if a later count finds no participant either. A join whose directed
     * presence precedes the mark is in that count, and a later one sees the mark. No join can therefore follow a placement that ends.
     */
    private CompletionStage<?> endIdleCalls(String domain) {
        List<CallPlacement> all = placements.all(domain);
        if (!pools.isPool(domain)) {
            return pools.changeInBatch(all, each -> placements.replace(each.call(), each, null));
        }
        CallParticipants participants = CallParticipants.of(cluster, domain);
        Map<String, PoolInstance> owners = new HashMap<>();
        pools.instances(domain).forEach(each -> owners.put(each.session(), each));
        Instant now = timers.now();
        return pools.changeInBatch(all, each -> {
            PoolInstance owner = owners.get(each.session());
            CallPlacement next = owner == null ? each : afterCount(each, owner, participants, now);
            if (next == null) {
                return homes.endPlacement(each);
            }
            return each.equals(next) ? null : placements.replace(each.call(), each, next);
        });
    }

    private static @Nullable CallPlacement afterCount(
            CallPlacement placement, PoolInstance owner, CallParticipants participants, Instant now) {
        boolean isEnding = placement.state() == State.IDLE && owner.drain() != Drain.NONE;
        // The joins that wait for such a placement to end have their directed presence already.
        boolean isOccupied = isEnding
                ? participants.recorded().contains(placement.call())
                : participants.count(placement.call()) > 0;
        Duration age = Duration.between(placement.changed(), now).abs();
        return switch (placement.state()) {
            case MOVING -> placement;
            case RUNNING -> isOccupied ? placement : placement.in(State.IDLE, now);
            case RESERVED, IDLE -> {
                if (isOccupied) {
                    yield placement.in(State.RUNNING, now);
                }
                // An instance that is not ready may not have received a join that has been sent to it.
                yield owner.isReady() && age.compareTo(isEnding ? DRAIN_LINGER : CallIdStore.LINGER) >= 0
                        ? null
                        : placement;
            }
        };
    }

    @Override
    public void close() {
        subscription.close();
    }
}
