package org.trestle.xmpp.lease;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.connector.StandbyAnswer;
import org.trestle.protocol.jid.Jid;

/**
 * The table of {@link Lease}s, by their {@link LeaseAddress}es. Every change is conditional on the row
 * that it was derived from, so no timeout can give an address two holders. A standby is first invited, and gets the lease only when
 * its {@link Readiness} suffices, so a holder is never replaced by a program that does not work. Thread-safe.
 *
 * <p>A program that has just connected gets a vacant lease without an invitation, so a hung or slow standby never delays a restarted instance.
 * A holder that must yield has 4 s for that, and 15 s more if its connector runs {@code demote}.
 */
public final class ConnectorLeases {
    public static final String TABLE = "connector-leases";

    /** The connections that the standby instances of one address may have. A component's instance has two. */
    static final int MAX_STANDBYS = 32;

    /** Beyond this number of rows, a service account's row is deleted with its session. The limits of sessions bound the rest. */
    private static final int MAX_ROWS_WITH_HISTORY = 1000;

    /** A standby repeats its request within this time. A single request may have been delayed by an outage. */
    private static final Duration REPEAT_TIME = Duration.ofSeconds(2);

    /** One request of a connector, for the session with this ID. */
    public record Claim(String address, String session, LeaseRequest request, InetSocketAddress peer) {
        private Lease.Instance instance() {
            return new Lease.Instance(request.instance(), Lease.Instance.hostOf(peer));
        }
    }

    public enum Verdict {
        GRANTED,
        /** Another instance is active, or has not been fenced yet. The connector should ask again. */
        STANDBY,
        /** The session has lost its lease, and can never get it back. */
        ENDED,
        TOO_MANY_STANDBYS
    }

    private record LastRequest(long nanos, boolean wasIsolated) {}

    private record DecodedPool(List<Row> rows, Map<String, Lease> leases) {}

    /** Every stanza for a pool needs its leases, so they are decoded only when a row has changed. */
    private final Map<String, DecodedPool> pools = new ConcurrentHashMap<>();

    private final Cluster cluster;
    private final Timers timers;
    private final Map<String, Map<Lease.Standby, LastRequest>> lastRequests = new ConcurrentHashMap<>();

    public ConnectorLeases(Cluster cluster, Timers timers) {
        this.cluster = cluster;
        this.timers = timers;
    }

    public static String addressOf(Binding session) {
        return session.account() + '/' + session.resource();
    }

    public static boolean isComponent(String address) {
        return address.indexOf('/') < 0;
    }

    /** Returns the lease, which is vacant if no connector has asked for it. */
    public Lease of(String address) {
        return Lease.of(cluster.tables().get(TABLE, address));
    }

    /** Returns the lease that a session of this JID holds or has held. Without one, it returns the lease of the JID itself. */
    public Lease of(String jid, String session) {
        Map.Entry<String, Lease> inPool = findInPool(jid, session);
        return inPool == null ? of(jid) : inPool.getValue();
    }

    /** Returns the address of the lease that a session holds or has held in the pool at this JID, or null. */
    public @Nullable String addressInPool(String jid, String session) {
        Map.Entry<String, Lease> inPool = findInPool(jid, session);
        return inPool == null ? null : inPool.getKey();
    }

    private Map.@Nullable Entry<String, Lease> findInPool(String jid, String session) {
        for (Map.Entry<String, Lease> each : poolOf(jid).entrySet()) {
            if (each.getValue().isHeldBy(session) || each.getValue().wasHeldBy(session)) {
                return each;
            }
        }
        return null;
    }

    /** Returns the leases of a pool's instances by their addresses, in order. A decision does not depend on this read. */
    public Map<String, Lease> poolOf(String jid) {
        List<Row> rows = isComponent(jid)
                ? ReadSet.untracked(() -> cluster.tables().rows(TABLE, LeaseAddress.inPool(jid, "")))
                : List.of();
        if (rows.isEmpty()) {
            pools.remove(jid);
            return Map.of();
        }
        DecodedPool known = pools.get(jid);
        if (known == null || !known.rows.equals(rows)) {
            known = new DecodedPool(rows, decode(rows));
            pools.put(jid, known);
        }
        return known.leases;
    }

    /** Returns whether the lease of a JID, or that of any instance in its pool, matches. */
    public boolean hasLease(String jid, Predicate<Lease> condition) {
        return poolOf(jid).values().stream().anyMatch(condition) || condition.test(of(jid));
    }

    /** Returns the session that has a service account's address, with or without the lease. Returns null for a component. */
    public @Nullable Binding bindingOf(String address) {
        int slash = address.indexOf('/');
        return slash < 0
                ? null
                : cluster.directory().binding(address.substring(0, slash), address.substring(slash + 1));
    }

    /** Returns the leases in the order of their addresses. */
    public Map<String, Lease> all() {
        return decode(cluster.tables().rows(TABLE));
    }

    private static Map<String, Lease> decode(List<Row> rows) {
        Map<String, Lease> all = new LinkedHashMap<>();
        rows.forEach(row -> all.put(row.key(), Lease.of(row)));
        return Collections.unmodifiableMap(all);
    }

    /** Returns whether an instance other than this session waits for the address, or has taken it over. */
    public boolean hasStandby(Jid address, String session) {
        Lease lease = of(address.toString());
        return !lease.standbys().isEmpty() || (lease.holder() != null && !lease.isHeldBy(session));
    }

    /** Reports the address and the ID of each session that loses its lease, on the thread that applies the log. */
    public ListenerRegistration onEnded(BiConsumer<String, String> listener) {
        return cluster.tables().watch(TABLE, (before, after) -> {
            Lease.Holder former = Lease.of(before).holder();
            if (before != null
                    && former != null
                    && !Lease.of(after).isHeldBy(former.session())
                    && !hasLease(LeaseAddress.jidOf(before.key()), each -> each.isHeldBy(former.session()))) {
                listener.accept(before.key(), former.session());
            }
        });
    }

    /** Reports the address and the new state of each changed lease, on the thread that applies the log. */
    public ListenerRegistration onChanged(BiConsumer<String, Lease> listener) {
        return cluster.tables().watch(TABLE, (before, after) -> {
            if (after != null) {
                listener.accept(after.key(), Lease.of(after));
            }
        });
    }

    /**
     * Acquires or renews a lease, or records a standby.
     *
     * @param isOccupied whether the session directory still lists another instance
     */
    public CompletionStage<Verdict> claim(Claim claim, BooleanSupplier isOccupied) {
        // A node that lags behind the log must not tell a holder that its lease has ended.
        CompletionStage<Void> current =
                claim.request.isRenewal() && !of(claim.address).isHeldBy(claim.session)
                        ? cluster.tables().barrier()
                        : CompletableFuture.completedFuture(null);
        Lease.Standby standby = new Lease.Standby(claim.instance(), cluster.self());
        return current.thenCompose(applied -> update(claim.address, lease -> decide(lease, claim, standby, isOccupied)))
                .thenApply(lease -> {
                    if (lease.isHeldBy(claim.session)) {
                        // The former holder may have connected just before the commit. Later connections see the new
                        // row.
                        return !claim.request.isRenewal() && isOccupied.getAsBoolean()
                                ? Verdict.STANDBY
                                : Verdict.GRANTED;
                    }
                    if (hasEnded(lease, claim)) {
                        return Verdict.ENDED;
                    }
                    if (!lease.standbys().contains(standby)) {
                        return Verdict.TOO_MANY_STANDBYS;
                    }
                    lastRequests
                            .computeIfAbsent(claim.address, first -> new ConcurrentHashMap<>())
                            .put(standby, new LastRequest(timers.nanos(), claim.request.wasIsolated()));
                    return Verdict.STANDBY;
                })
                .thenCompose(verdict -> verdict == Verdict.GRANTED && mayHavePredecessor(claim)
                        ? cluster.tables()
                                .awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS)
                                .thenApply(applied -> verdict)
                        : CompletableFuture.completedFuture(verdict));
    }

    /** Every node must have fenced a former instance, and withdrawn its presence, before the new one sends. */
    private boolean mayHavePredecessor(Claim claim) {
        return !claim.request.isRenewal()
                && (isComponent(claim.address) || !of(claim.address).history().isEmpty());
    }

    private static boolean hasEnded(Lease lease, Claim claim) {
        return claim.request.isRenewal() || lease.wasHeldBy(claim.session);
    }

    private Lease decide(Lease lease, Claim claim, Lease.Standby standby, BooleanSupplier isOccupied) {
        Lease.Holder holder = lease.holder();
        String name = claim.request.instance();
        if (holder != null && lease.isHeldBy(claim.session)) {
            return lease.withHolder(holder.renewedBy(claim.instance()));
        }
        if (hasEnded(lease, claim)) {
            return lease;
        }
        Readiness readiness = claim.request.readiness();
        // A link binds again if its first connection breaks before the session is resumable.
        boolean mayAcquire = holder == null
                ? isInvited(lease, claim) && readiness.mayFillVacancy() && !isOccupied.getAsBoolean()
                : holder.link().equals(claim.request.link());
        if (mayAcquire) {
            return acquired(lease, claim);
        }
        Lease waiting = lease.withStandby(standby);
        if (waiting.standbys().size() > MAX_STANDBYS) {
            return lease;
        }
        // An outage that has also hit the standby says nothing about the holder, which needs time to return.
        LastRequest previous = recentRequest(claim.address, standby);
        boolean hasStayedInContact = previous != null && !previous.wasIsolated && !claim.request.wasIsolated();
        if (holder != null && holder.isOverdue() && hasStayedInContact && readiness.mayFillVacancy()) {
            return waiting.vacated(Lease.Cause.UNREACHABLE, timers.now(), name);
        }
        if (needsSuccessor(lease, name) && readiness.mayReplaceHolder()) {
            return waiting.yieldingTo(name);
        }
        return waiting;
    }

    /** Returns whether the holder, although it may be connected, should give way to this instance. */
    private boolean needsSuccessor(Lease lease, String instance) {
        Lease.Holder holder = lease.holder();
        return holder != null
                && lease.successor().isEmpty()
                && (holder.isUnresponsive() || lease.pairing().isSwitchingTo(instance, timers.now()));
    }

    private boolean isInvited(Lease lease, Claim claim) {
        Lease.Holder holder = lease.holder();
        String name = claim.request.instance();
        if (!lease.successor().isEmpty()) {
            return lease.successor().equals(name);
        }
        return holder == null
                || lease.isHeldBy(claim.session)
                || (holder.isOverdue() && !claim.request.wasIsolated())
                || needsSuccessor(lease, name);
    }

    /** Returns the answer for a claim whose verdict is {@link Verdict#STANDBY}. */
    public StandbyAnswer answerTo(Claim claim) {
        Lease lease = of(claim.address);
        return new StandbyAnswer(isInvited(lease, claim), lease.pairing().pings());
    }

    private Lease acquired(Lease lease, Claim claim) {
        return lease.withHolder(new Lease.Holder(
                        claim.instance(),
                        claim.request.link(),
                        claim.session,
                        timers.now(),
                        0,
                        false,
                        ProgramState.UNKNOWN))
                .withoutStandbys(each -> each.instance().name().equals(claim.request.instance()));
    }

    /** Renews the lease of a session that is being resumed. */
    public CompletionStage<Lease> renew(Claim claim) {
        return update(claim.address, lease -> {
            Lease.Holder holder = lease.holder();
            return holder != null && lease.isHeldBy(claim.session)
                    ? lease.withHolder(holder.renewedBy(claim.instance()))
                    : lease;
        });
    }

    /**
     * Records the state of the holder's program, unless another link holds the lease.
     *
     * @param pings null if the connector does not know that
     * @param isStopping whether the connector stops its program before it releases the lease
     */
    public CompletionStage<Lease> report(
            String jid, String link, ProgramState program, @Nullable PingHabit pings, boolean isStopping) {
        String address = poolOf(jid).entrySet().stream()
                .filter(each -> each.getValue().holder() != null
                        && each.getValue().holder().link().equals(link))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(jid);
        return update(address, lease -> {
            Lease.Holder holder = lease.holder();
            if (holder == null || !holder.link().equals(link)) {
                return lease;
            }
            Pairing pairing = pings == null ? lease.pairing() : lease.pairing().withPings(pings);
            return lease.withHolder(holder.withProgram(program))
                    .withPairing(isStopping ? pairing.withStopping(true) : pairing);
        });
    }

    /** Ends a lease if this session holds it. If the commit fails, the lease expires instead. */
    public CompletionStage<Lease> release(String address, String session) {
        return release(address, session, Lease.Cause.CLOSED);
    }

    public CompletionStage<Lease> release(String address, String session, Lease.Cause cause) {
        return update(address, lease -> {
            if (!lease.isHeldBy(session)) {
                return lease;
            }
            // Some programs bind a new resource for every call.
            boolean isSingleUse = !isComponent(address)
                    && lease.standbys().isEmpty()
                    && lease.history().isEmpty()
                    && !Objects.requireNonNull(lease.holder()).isUnresponsive();
            return isSingleUse ? Lease.UNUSED : lease.vacated(cause, timers.now(), "");
        });
    }

    /**
     * Invites a standby to replace the holder, which keeps the lease until that standby is ready. It changes nothing
     * without a holder.
     *
     * @param instance the name of a standby, or an empty string for any
     * @param deadline when the invitation ends
     */
    public CompletionStage<Lease> switchTo(String address, String instance, Instant deadline) {
        return update(
                address,
                lease -> lease.holder() == null
                        ? lease
                        : lease.withPairing(lease.pairing().withSwitch(new Pairing.Switch(instance, deadline))));
    }

    /** Withdraws the invitation of {@link #switchTo}, unless a standby has accepted it. */
    public CompletionStage<Lease> cancelSwitch(String address) {
        return update(address, lease -> lease.withPairing(lease.pairing().withSwitch(null)));
    }

    /** Stops expecting a standby for this address, until another one waits. */
    public CompletionStage<Lease> retireStandby(String address) {
        return update(address, lease -> lease.withPairing(lease.pairing().withStandbySeen(null)));
    }

    /**
     * Lets a holder continue under another address, because its bridge has become a pool or has ceased to be one. If that address has a
     * holder, the lease ends instead.
     */
    public CompletionStage<?> transfer(String from, String to) {
        return OptimisticUpdate.commit(
                change -> cluster.tables().commitInEpoch(cluster.self(), change),
                () -> new OptimisticUpdate.Plan<>(planTransfer(from, to), true),
                () -> new ClusterUnavailableException("the lease of " + from + " keeps changing; try again"));
    }

    private @Nullable Change planTransfer(String from, String to) {
        Lease source = of(from);
        Lease target = of(to);
        Lease.Holder holder = source.holder();
        if (holder == null) {
            return null;
        }
        if (target.holder() != null) {
            return write(from, source.vacated(Lease.Cause.SWITCHED, timers.now(), ""), Change.ANY);
        }
        Lease moved = target.withHolder(holder)
                .withPairing(source.pairing().withSwitch(null).withStandbySeen(null));
        return Change.of()
                .add(write(from, Lease.UNUSED, Change.ANY))
                .add(write(to, moved, Change.ANY))
                .build();
    }

    /** Deletes the history of an address that no instance uses. */
    public CompletionStage<Lease> forget(String address) {
        return update(address, lease -> lease.isInUse() ? lease : Lease.UNUSED);
    }

    /** Returns whether a standby has just asked this node for the lease. */
    public boolean isAsking(String address, Lease.Standby standby) {
        return recentRequest(address, standby) != null;
    }

    private @Nullable LastRequest recentRequest(String address, Lease.Standby standby) {
        LastRequest last = lastRequests.getOrDefault(address, Map.of()).get(standby);
        return last != null && isRecent(last) ? last : null;
    }

    private boolean isRecent(LastRequest request) {
        return timers.nanos() - request.nanos < REPEAT_TIME.toNanos();
    }

    /** Forgets the standbys that have stopped asking this node. */
    public void expireRequests() {
        lastRequests.values().forEach(standbys -> standbys.values().removeIf(each -> !isRecent(each)));
        lastRequests.values().removeIf(Map::isEmpty);
    }

    /** Changes a lease, and returns its new state. The function is called again after each conflict. */
    public CompletionStage<Lease> update(String address, UnaryOperator<Lease> transition) {
        return OptimisticUpdate.commit(
                change -> cluster.tables().commitInEpoch(cluster.self(), change),
                () -> {
                    Row row = cluster.tables().get(TABLE, address);
                    Lease before = Lease.of(row);
                    Lease after = transition.apply(before);
                    return new OptimisticUpdate.Plan<>(
                            after.equals(before)
                                    ? null
                                    : write(address, after, row == null ? Change.ABSENT : row.version()),
                            after);
                },
                () -> new ClusterUnavailableException("the lease of " + address + " keeps changing; try again"));
    }

    private Change write(String address, Lease lease, long version) {
        boolean isKept = lease.isInUse()
                || (!lease.history().isEmpty()
                        && (isComponent(address) || cluster.tables().hasFewerRows(TABLE, MAX_ROWS_WITH_HISTORY)));
        return (isKept
                        ? Change.of().put(TABLE, address, lease.encode(), version)
                        : Change.of().delete(TABLE, address, version))
                .build();
    }
}
