package org.trestle.xmpp.pool;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.hash.Hashing;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.xmpp.placement.AddressHome;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.CallPlacement.State;
import org.trestle.xmpp.placement.HostSelector;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.policy.SessionBudgets;

/**
 * Gives the new calls of pools their instances, and knows the load of each. A placement is charged to the principal that has caused it
 * until it ends, so joins to made-up calls use up only their sender's share. Thread-safe.
 */
public final class CallPlacer implements AutoCloseable {
    /** The budget allows one placement for this much of the replicated state's share for rooms, which also has its participants. */
    private static final int STATE_BYTES_PER_PLACEMENT = 4096;

    private static final int MIN_PLACEMENTS = 500;

    private static final StanzaError NO_ROOM = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "the server cannot place another call for this sender; leave the calls that are not needed, and try again in a minute");

    /** @param isForGuest whether it lasts only until the admitted guest has joined */
    private record Charge(Runnable release, boolean isForGuest) {}

    private final Pools pools;
    private final BudgetShares shares;
    private final ListenerRegistration subscription;
    private final Object lock = new Object();
    private final Map<Jid, CallPlacement> known = new HashMap<>();
    private final Map<Jid, Charge> charges = new HashMap<>();

    /** For each session, its placements and, separately, those of them that are not idle together with this node's reservations. */
    private final Multiset<String> placementCounts = HashMultiset.create();

    private final Multiset<String> loads = HashMultiset.create();

    /** The placements that this node is committing. */
    private final Map<Jid, CompletableFuture<?>> pending = new HashMap<>();

    public CallPlacer(Pools pools, MeterRegistry registry) {
        this.pools = pools;
        shares = new ResourceBudget(SessionBudgets.CALL_PLACEMENTS, limit(), registry).perPrincipal();
        subscription = pools.placements().onChanged(this::update);
        synchronized (lock) {
            pools.placements().all("").forEach(each -> update(each.call(), each));
        }
    }

    private long limit() {
        return Math.max(
                MIN_PLACEMENTS,
                pools.cluster().tables().use(StateBudgets.STATE_ROOMS).limit() / STATE_BYTES_PER_PLACEMENT);
    }

    private void update(Jid call, @Nullable CallPlacement now) {
        synchronized (lock) {
            remove(now == null ? known.remove(call) : known.put(call, now));
            add(now);
            Charge charge = charges.get(call);
            if (charge != null && (now == null || (charge.isForGuest && now.state() == State.RUNNING))) {
                charges.remove(call);
                charge.release.run();
            }
        }
    }

    private void add(@Nullable CallPlacement placement) {
        if (placement != null) {
            placementCounts.add(placement.session());
            loads.add(placement.session(), loadOf(placement));
        }
    }

    private void remove(@Nullable CallPlacement placement) {
        if (placement != null) {
            placementCounts.remove(placement.session());
            loads.remove(placement.session(), loadOf(placement));
        }
    }

    private static int loadOf(CallPlacement placement) {
        return placement.state() == State.IDLE ? 0 : 1;
    }

    /** Returns the sessions that have placements. */
    List<String> owners() {
        synchronized (lock) {
            return placementCounts.elementSet().stream().sorted().toList();
        }
    }

    /** An instance that counts as having one more call until {@link #release} is called. */
    final class Reservation {
        final PoolInstance instance;
        private boolean isReleased;

        private Reservation(PoolInstance instance) {
            this.instance = instance;
            loads.add(instance.session());
        }

        void release() {
            synchronized (lock) {
                if (!isReleased) {
                    isReleased = true;
                    loads.remove(instance.session());
                }
            }
        }
    }

    /**
     * Chooses one of these instances, or returns null.
     *
     * @param caller the user who begins the call, or null
     * @param rule one of the methods of {@link HostSelector}
     */
    @Nullable
    Reservation reserve(
            Jid call,
            @Nullable Jid caller,
            List<PoolInstance> instances,
            Function<List<HostSelector.Candidate<PoolInstance>>, @Nullable PoolInstance> rule) {
        List<PoolInstance> pool = pools.instances(call.domain());
        synchronized (lock) {
            // Nodes that place different calls at once must not all prefer the same one of two equal instances.
            PoolInstance chosen = rule.apply(instances.stream()
                    .sorted(affinityTo(call))
                    .map(each -> each.withCalls(loads.count(each.session()), penaltyOf(each, caller, pool)))
                    .toList());
            return chosen == null ? null : new Reservation(chosen);
        }
    }

    Reservation reserve(PoolInstance instance) {
        synchronized (lock) {
            return new Reservation(instance);
        }
    }

    /** An instance that fails has few calls, so its failures rank before its load. They never exclude it. */
    private int penaltyOf(PoolInstance instance, @Nullable Jid caller, List<PoolInstance> pool) {
        if (pools.health().isSuspected(instance.session(), pool)) {
            return 2;
        }
        return caller != null && pools.health().hasFailed(instance.session(), caller) ? 1 : 0;
    }

    /** Orders instances by rendezvous hashing, which gives all nodes the same order for an address. */
    private static Comparator<PoolInstance> affinityTo(Jid subject) {
        long high = (long) subject.toString().hashCode() << Integer.SIZE;
        return Comparator.comparingInt(each -> Hashing.murmur3_32_fixed()
                .hashLong(high | Integer.toUnsignedLong(each.name().hashCode()))
                .asInt());
    }

    boolean hasRoom(Principal payer) {
        return shares.admits(payer, 1) && admitsRow(payer);
    }

    /** Returns whether a placement that may not be needed leaves enough for the calls. */
    boolean hasSpareRoom(Principal payer) {
        return !shares.isContended(1) && hasRoom(payer);
    }

    /**
     * Places a call on the reserved instance unless it has a placement by then, and releases the reservation. The caller reads the
     * table afterwards. The stage fails with {@link StanzaErrorException} if the payer's share is used up.
     */
    CompletionStage<?> place(Jid call, Reservation reservation, State state, Principal payer, AddressHome home) {
        CompletableFuture<Object> result = new CompletableFuture<>();
        result.whenComplete((done, failure) -> reservation.release());
        CompletableFuture<?> earlier;
        Runnable release;
        synchronized (lock) {
            earlier = pending.get(call);
            shares.budget().setLimit(limit());
            release = earlier == null && admitsRow(payer) ? shares.tryHold(payer, 1) : null;
            if (release != null) {
                pending.put(call, result);
            }
        }
        if (release == null) {
            reservation.release();
            return earlier != null ? earlier : CompletableFuture.failedFuture(new StanzaErrorException(NO_ROOM));
        }
        CallPlacement placement = CallPlacement.on(reservation.instance.holder(), call, state, pools.now());
        pools.placements().replace(call, null, placement, home).whenComplete((outcome, failure) -> {
            synchronized (lock) {
                pending.remove(call);
                CallPlacement now = pools.placements().find(call);
                boolean isOwn = now != null
                        && now.term().equals(placement.term())
                        && now.since().equals(placement.since())
                        && (state == State.RUNNING || now.state() != State.RUNNING);
                if (!isOwn || charges.putIfAbsent(call, new Charge(release, state == State.RESERVED)) != null) {
                    release.run();
                }
            }
            if (failure == null) {
                result.complete(placement);
            } else {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    /** Passes a call on unless its placement or the home has changed, and releases the reservation. */
    CompletionStage<?> passOn(CallPlacement from, Reservation to, @Nullable AddressHome home, Instant now) {
        Jid call = from.call();
        CallPlacement passed =
                from.passedTo(to.instance.holder(), pools.leases().of(call.domain(), from.session()), now);
        return pools.placements().replace(call, from, passed, home).whenComplete((done, failure) -> to.release());
    }

    private boolean admitsRow(Principal payer) {
        return pools.cluster().tables().admits(StateBudgets.STATE_ROOMS, payer.priority());
    }

    @Override
    public void close() {
        subscription.close();
    }
}
