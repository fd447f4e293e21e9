package org.trestle.xmpp.pool;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.base.budget.Principal;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Retry;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.StateFullException;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.JingleMessageDetector;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.handover.AddressUse;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.handover.Muc;
import org.trestle.xmpp.handover.ProtectedRoomGuard;
import org.trestle.xmpp.placement.AddressHome;
import org.trestle.xmpp.placement.AddressHome.Protection;
import org.trestle.xmpp.placement.AddressHome.Standing;
import org.trestle.xmpp.placement.AddressHomeStore;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.CallPlacement.State;
import org.trestle.xmpp.placement.HostSelector;
import org.trestle.xmpp.placement.HostSelector.Candidate;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.route.bus.Envelope;

/**
 * Gives each address of a pool one {@link AddressHome}, and begins its calls there. The first stanza in either direction waits for that
 * commit. A home changes only when the address is used while its instance is absent, is draining or has failed there. Thread-safe.
 *
 * <p>An address stays new while it has only refused queries. Another instance that starts or proposes (XEP-0353) a Jingle call from an idle
 * address becomes its home, unless it is a protected room. An address that nodeprep would turn into one with a home is refused.
 */
public final class HomeAssigner implements AutoCloseable {
    private static final StanzaError ALL_DRAINING = StanzaError.of(
            StanzaError.Condition.RECIPIENT_UNAVAILABLE,
            "every instance of this bridge is draining, so it starts no new call; try again later");
    private static final StanzaError TOO_MANY_ROOMS = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "the server cannot remember another room for this sender; destroy the persistent rooms that are not needed");

    /** How long an instance's new call waits for the end of another instance's call at that address, and for the count that confirms it. */
    private static final Duration HANG_UP_TIME = Duration.ofSeconds(2);

    private static final Duration COUNT_TIME = Duration.ofSeconds(10);
    private static final Duration CLAIM_RETRY_DELAY = Duration.ofMillis(250);
    private static final int MAX_CLAIM_ATTEMPTS = 50;

    private final Pools pools;
    private final AddressHomeStore homes;
    private final CallPlacer placer;
    private final BridgeHandover handover;
    private final ProtectedRoomGuard rooms;
    private final JidPriorityClassifier priorities;
    private final HomeBudget budget;

    private record Claimant(String session, Jid address) {}

    /** The commits for which an instance's stanzas from an address wait. */
    private final Map<Claimant, CompletableFuture<?>> claims = new ConcurrentHashMap<>();

    /** The addresses whose acceptance this node is committing. */
    private final Set<Jid> acceptances = ConcurrentHashMap.newKeySet();

    public HomeAssigner(Pools pools, CallPlacer placer, BridgeHandover handover, JidPriorityClassifier priorities) {
        this.pools = pools;
        this.homes = pools.homes();
        this.placer = placer;
        this.handover = handover;
        this.rooms = handover.protectedRooms();
        this.priorities = priorities;
        this.budget = new HomeBudget(pools);
    }

    private @Nullable PoolInstance instanceOf(@Nullable AddressHome home) {
        return home == null ? null : pools.instance(home.address().domain(), home.instance());
    }

    /**
     * Returns the instance that gets the stanzas for an address without a placement, or null if the pool is empty. Without a home, that
     * is the oldest instance, which is the only choice that no other instance's arrival changes.
     */
    @Nullable
    PoolInstance instanceFor(Jid address) {
        String domain = address.domain();
        Comparator<PoolInstance> order = Comparator.comparing(
                        (PoolInstance each) -> !pools.works(domain, each.holder()))
                .thenComparing(each -> each.drain() != Drain.NONE)
                .thenComparing(each -> each.holder().since());
        PoolInstance home = instanceOf(homes.find(address));
        return home != null ? home : pools.instances(domain).stream().min(order).orElse(null);
    }

    private Principal payerOf(Envelope envelope) {
        StanzaSource source = envelope.source();
        return priorities.payerOf(envelope.stanza(), envelope.priority(), source == null ? null : source.principal());
    }

    /** Refuses a stanza that could add to the persistent rooms of a creator that has used up its share. Returns null otherwise. */
    @Nullable
    PoolDecision refuseBeyondBudget(Envelope envelope, AddressUse use) {
        if ((use != AddressUse.JOIN && use != AddressUse.ADMINISTRATION) || !exceedsBudget(envelope, use)) {
            return null;
        }
        handover.recorder().onRefused(envelope.stanza());
        return new PoolDecision.Refuse(TOO_MANY_ROOMS);
    }

    private boolean exceedsBudget(Envelope envelope, AddressUse use) {
        Stanza stanza = envelope.stanza();
        Jid address = envelope.recipient().bare();
        AddressHome home = homes.find(address);
        if (home != null && home.protection() == Protection.PERSISTENT) {
            return use != AddressUse.JOIN && budget.isExceededBy(home.creator()) && !Muc.isDestruction(stanza);
        }
        if (use == AddressUse.JOIN) {
            // A program can make its rooms persistent by default.
            return budget.isExceededBy(HomeBudget.creatorOf(payerOf(envelope))) && !handover.hasBegun(address);
        }
        Jid sender = stanza.from();
        return sender != null && !budget.admitsRoom(priorities.principal(sender)) && Muc.makesPersistent(stanza);
    }

    /**
     * Updates the size of a persistent room after an accepted request. The user who makes a room persistent pays for it. No stanza waits
     * for this commit, and the end of the call corrects the size if it fails.
     */
    void charge(Jid address, Jid requester) {
        CallPlacement placement = pools.placements().find(address);
        if (placement == null) {
            return;
        }
        int payer = HomeBudget.creatorOf(priorities.principal(requester));
        homes.updateIfOn(address, placement.owner(), home -> {
            AddressHome next = rooms.afterCall(home, placement.owner());
            if (home.protection() == Protection.PERSISTENT) {
                return next;
            }
            return next.protection() == Protection.PERSISTENT ? next.chargedTo(payer) : home;
        });
    }

    /** Decides about a stanza for an address without a placement. Returns null if it needs no commit, and goes to {@link #instanceFor}. */
    @Nullable
    PoolDecision assign(Envelope envelope, AddressUse use) {
        Jid address = envelope.recipient().bare();
        List<PoolInstance> instances = pools.instances(address.domain());
        AddressHome home = homes.find(address);
        PoolInstance current = instanceOf(home);
        Principal payer = payerOf(envelope);
        // An exchange may be no call at all, so it is not refused for the lack of a placement.
        boolean isCall = use == AddressUse.EXCHANGE ? placer.hasSpareRoom(payer) : use.needsPlacement();
        Standing standing = use == AddressUse.QUERY ? Standing.QUERIED : Standing.OFFERED;
        if (home != null && current != null && !mustMove(home, current, isCall, use.beginsCall())) {
            if (rooms.needsRestoration(address, current.session())
                    || (!isCall && home.standing().compareTo(standing) >= 0)) {
                return null;
            }
            instances = List.of(current);
        } else if (instances.isEmpty() || (home == null && !isCall && !budget.tryAdd(payer))) {
            return null;
        }
        boolean mayBeDraining = !use.beginsCall() && (current == null || !isCall || use == AddressUse.ADMINISTRATION);
        CallPlacer.Reservation reservation = placer.reserve(
                address,
                envelope.stanza().from(),
                candidates(address, home, instances),
                candidates -> select(candidates, isCall, mayBeDraining));
        if (reservation == null) {
            return use.beginsCall() ? new PoolDecision.Refuse(ALL_DRAINING) : null;
        }
        AddressHome next = moved(address, home, reservation.instance.name(), standing, payer);
        // A room that stays closed gets no placement.
        boolean isClosed = rooms.needsRestoration(address, reservation.instance.session());
        if (isCall && !isClosed) {
            return new PoolDecision.Wait(placer.place(address, reservation, State.RUNNING, payer, next));
        }
        reservation.release();
        boolean isUnchanged = home != null && isClosed && !home.hasFailed() && reservation.instance.equals(current);
        return isUnchanged ? null : new PoolDecision.Wait(homes.putIfIdle(next));
    }

    /** Homes add no load, so a burst of them would all go to the same instance if the load counted. */
    private static @Nullable PoolInstance select(
            List<Candidate<PoolInstance>> all, boolean isCall, boolean mayBeDraining) {
        List<Candidate<PoolInstance>> candidates = all.stream()
                .map(each -> isCall ? each : new Candidate<>(each.host(), each.drain(), each.penalty(), 0))
                .toList();
        return mayBeDraining ? HostSelector.forRunningCall(candidates) : HostSelector.forNewCall(candidates);
    }

    private boolean mustMove(AddressHome home, PoolInstance current, boolean isCall, boolean beginsCall) {
        return (isCall && (current.drain() != Drain.NONE || home.standing() == Standing.QUERIED))
                || (home.hasFailed() && (beginsCall || rooms.needsRestoration(home.address(), current.session())));
    }

    /** Leaves out an instance that has just failed at the address, and prefers the one that has the settings of its room. */
    private List<PoolInstance> candidates(Jid address, @Nullable AddressHome home, List<PoolInstance> instances) {
        List<PoolInstance> others = instances.stream()
                .filter(each -> each.acceptsCalls() && (home == null || !home.hasFailedOn(each.name())))
                .toList();
        if (others.isEmpty()) {
            return instances;
        }
        String keeperName = rooms.keeperOf(address);
        List<PoolInstance> keeper =
                others.stream().filter(each -> each.name().equals(keeperName)).toList();
        return keeper.isEmpty() ? others : keeper;
    }

    /** Returns the instances on which a guest's admission may begin a call at an address. */
    List<PoolInstance> candidatesForAdmission(Jid address, @Nullable AddressHome home) {
        PoolInstance current = instanceOf(home);
        return home != null && current != null && !mustMove(home, current, true, true)
                ? List.of(current)
                : candidates(address, home, pools.instances(address.domain()));
    }

    /** Returns the home of an address on an instance. */
    AddressHome moved(Jid address, @Nullable AddressHome home, String to, Standing standing, Principal payer) {
        Instant now = pools.now();
        return (home == null ? AddressHome.of(address, to, HomeBudget.creatorOf(payer), now) : home)
                .on(to, standing, now);
    }

    /** Passes a call to another instance if its own has failed to begin it, and nobody else is in it. Returns null otherwise. */
    @Nullable
    CompletionStage<?> retryElsewhere(CallPlacement placement, Jid caller) {
        Jid call = placement.call();
        AddressHome home = homes.find(call);
        if (home == null || !home.hasFailedOn(placement.owner())) {
            return null;
        }
        // An instance that lacks the room has got no join, so nobody can be waiting there.
        boolean lacksRoom = rooms.needsRestoration(call, placement.session());
        boolean isOccupied = lacksRoom ? handover.hasBegun(call) : !handover.isVacantFor(call, caller);
        if (isOccupied) {
            return null;
        }
        List<PoolInstance> others = pools.instances(call.domain()).stream()
                .filter(each -> each.acceptsCalls() && !home.hasFailedOn(each.name()))
                .toList();
        CallPlacer.Reservation next =
                placer.reserve(call, caller, candidates(call, home, others), HostSelector::forNewCall);
        Instant now = pools.now();
        return next == null
                ? null
                : placer.passOn(placement, next, home.on(next.instance.name(), Standing.OFFERED, now), now);
    }

    /** Binds an address to the instance that sends from it. Returns what the stanza must wait for, so that its answers find that instance. */
    @Nullable
    CompletionStage<?> claim(Stanza stanza, Jid address, String session) {
        Claimant claimant = new Claimant(session, address);
        CompletableFuture<?> earlier = claims.get(claimant);
        AddressUse use = AddressUse.ofOutput(stanza);
        if (use == AddressUse.NONE || (earlier != null && !use.needsPlacement())) {
            return earlier;
        }
        long startNanos = pools.timers().nanos();
        Supplier<@Nullable CompletionStage<?>> attempt = () -> tryClaim(stanza, use, address, session, startNanos);
        CompletionStage<?> step = earlier != null ? earlier : attempt.get();
        if (step == null) {
            return null;
        }
        CompletableFuture<?> claim = repeat(step, attempt, MAX_CLAIM_ATTEMPTS).toCompletableFuture();
        claims.put(claimant, claim);
        claim.whenComplete((done, failure) -> claims.remove(claimant, claim));
        return claim;
    }

    /**
     * A commit can time out or lose against another node's, so the tables are read again after each. A node that stops serving closes the
     * connection, and the connector sends the stanza again.
     */
    private CompletionStage<Void> repeat(
            @Nullable CompletionStage<?> step, Supplier<@Nullable CompletionStage<?>> next, int attempts) {
        if (step == null) {
            return CompletableFuture.completedFuture(null);
        }
        return step.thenAccept(done -> {})
                .exceptionallyCompose(
                        failure -> FailureCauses.cause(failure) instanceof ClusterUnavailableException cause
                                        && !(cause instanceof StateFullException)
                                ? Retry.pause(pools.timers(), CLAIM_RETRY_DELAY)
                                : CompletableFuture.failedFuture(failure))
                .thenCompose(done ->
                        repeat(attempts > 0 && pools.cluster().serving() ? next.get() : null, next, attempts - 1));
    }

    private @Nullable CompletionStage<?> tryClaim(
            Stanza stanza, AddressUse use, Jid address, String session, long startNanos) {
        CallPlacement placement = pools.placements().find(address);
        AddressHome home = homes.find(address);
        if (placement != null && placement.session().equals(session)) {
            accept(home, placement.owner(), stanza);
            return use.needsPlacement() && placement.state() == State.IDLE
                    ? pools.setState(placement, State.RUNNING)
                    : null;
        }
        PoolInstance sender = pools.instanceOf(session);
        if (sender == null) {
            return null;
        }
        // A call that another instance offers cannot be answered anywhere else.
        boolean rings =
                use.beginsCall() || (stanza instanceof Message message && JingleMessageDetector.isProposal(message));
        if (placement != null) {
            return rings && rooms.keeperOf(address) == null ? awaitEnd(placement, startNanos) : null;
        }
        PoolInstance current = instanceOf(home);
        boolean isOwn = sender.equals(current);
        boolean isFree = home == null
                || home.standing() == Standing.QUERIED
                || (use.needsPlacement() && (current == null || current.drain() != Drain.NONE));
        if (!isOwn && (!(isFree || rings) || rooms.keeperOf(address) != null)) {
            return null;
        }
        Principal payer = priorities.principal(Objects.requireNonNull(stanza.to()));
        AddressHome next = moved(address, home, sender.name(), Standing.ACCEPTED, payer);
        boolean getsPlacement = rings ? placer.hasRoom(payer) : use.needsPlacement() && placer.hasSpareRoom(payer);
        if (getsPlacement) {
            return placer.place(address, placer.reserve(sender), State.RUNNING, payer, next);
        }
        if (home != null && isOwn && home.standing() != Standing.QUERIED) {
            accept(home, sender.name(), stanza);
            return null;
        }
        return home != null || budget.tryAdd(payer) ? homes.putIfIdle(next) : null;
    }

    /** Ends another instance's placement once its call is over. Returns null if that call continues. */
    private @Nullable CompletionStage<?> awaitEnd(CallPlacement placement, long startNanos) {
        boolean isRunning = handover.hasBegun(placement.call());
        if (placement.state() == State.IDLE && !isRunning) {
            return endPlacement(placement);
        }
        return pools.timers().nanos() - startNanos < (isRunning ? HANG_UP_TIME : COUNT_TIME).toNanos()
                ? Retry.pause(pools.timers(), CLAIM_RETRY_DELAY)
                : null;
    }

    /** No stanza waits for this commit, and the next one repeats it if it fails. A program that fails its calls may still answer queries. */
    private void accept(@Nullable AddressHome home, String instance, Stanza stanza) {
        boolean isResult = stanza instanceof Iq iq && !iq.isRequest();
        UnaryOperator<AddressHome> update =
                each -> isResult && each.hasFailed() ? each : each.on(instance, Standing.ACCEPTED, pools.now());
        if (home != null && home.standing() != Standing.ACCEPTED && acceptances.add(home.address())) {
            homes.updateIfOn(home.address(), instance, update)
                    .whenComplete((done, failure) -> acceptances.remove(home.address()));
        }
    }

    /** Deletes a placement, and leaves its address on the same instance. */
    CompletionStage<?> endPlacement(CallPlacement placement) {
        Jid call = placement.call();
        String owner = placement.owner();
        AddressHome home = homes.find(call);
        AddressHome left = home != null ? home : moved(call, null, owner, Standing.ACCEPTED, Principal.SERVER);
        return pools.placements().replace(call, placement, null, rooms.afterCall(left, owner));
    }

    /** Deletes the homes that exceed the budget or belong to no pool, in the domains that match. */
    CompletionStage<?> forgetExcess(Predicate<String> isResponsible) {
        return pools.changeInBatch(
                budget.excess(), each -> isResponsible.test(each.address().domain()) ? homes.deleteIfIdle(each) : null);
    }

    @Override
    public void close() {
        budget.close();
    }
}
