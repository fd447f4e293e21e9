package org.trestle.xmpp.placement;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;

/**
 * The call bridges whose instances are all active, as this node's copy of the log shows them. Stateless and thread-safe.
 *
 * @param isPool whether a domain belongs to a call bridge with that setting
 */
public record Pools(Cluster cluster, ConnectorLeases leases, Predicate<String> isPool, Timers timers) {
    public static final int MAX_INSTANCES = 16;

    /** The leases of a pool, including those of instances that have gone. */
    public static final int MAX_LEASES = 4 * MAX_INSTANCES;

    public static final int MAX_CHANGES_PER_BATCH = 1000;

    /** Creates the view for callers that ask only about the addresses of components. */
    public static Pools of(Cluster cluster, CallBridges bridges, Timers timers) {
        Predicate<String> isPool =
                each -> bridges.isPool(ComponentAddresses.presumedNameOf(each, bridges::isComponent));
        return new Pools(cluster, new ConnectorLeases(cluster, timers), isPool, timers);
    }

    public boolean isPool(String domain) {
        return isPool.test(domain);
    }

    public Instant now() {
        return timers.now();
    }

    public CallPlacementStore placements() {
        return new CallPlacementStore(cluster.tables());
    }

    public AddressHomeStore homes() {
        return new AddressHomeStore(cluster.tables());
    }

    public InstanceHealthStore health() {
        return new InstanceHealthStore(cluster.tables(), timers);
    }

    /** Returns the instance with this session, or null. */
    public @Nullable PoolInstance instanceOf(String session) {
        return find(ConnectorSessions.domainOf(session), each -> each.session().equals(session));
    }

    /** Returns the connected instance with this name, or null. */
    public @Nullable PoolInstance instance(String domain, @Nullable String name) {
        return find(domain, each -> each.name().equals(name));
    }

    private @Nullable PoolInstance find(String domain, Predicate<PoolInstance> matches) {
        return instances(domain).stream().filter(matches).findFirst().orElse(null);
    }

    public boolean acceptsCalls(String domain, @Nullable String name) {
        return find(domain, each -> each.name().equals(name) && each.acceptsCalls()) != null;
    }

    public BridgeDrains drains() {
        return new BridgeDrains(cluster.tables());
    }

    /** Returns the instances that hold a lease, in the order of their names. */
    public List<PoolInstance> instances(String domain) {
        List<PoolInstance> all = new ArrayList<>();
        for (Lease lease : leases.poolOf(domain).values()) {
            Lease.Holder holder = lease.holder();
            if (holder != null) {
                ComponentConnectionEntry connection = connectionOf(holder.session());
                boolean isReady = connection != null && !lease.isYielding() && works(domain, holder);
                BridgeDrains.Drain drain = drains().of(domain, holder.instance().name());
                all.add(new PoolInstance(holder, connection, drain, isReady));
            }
        }
        return all;
    }

    /** Returns whether the program of an instance has answered, or cannot be expected to. */
    public boolean works(String domain, Lease.Holder holder) {
        return holder.program() == ProgramState.WORKING
                || (holder.program() == ProgramState.UNKNOWN && pingHabit(domain) == PingHabit.IGNORES);
    }

    /** Returns how the pool's program treats pings, which shows what the silence of a new instance means. */
    public PingHabit pingHabit(String domain) {
        return leases.poolOf(domain).values().stream()
                        .anyMatch(each -> each.pairing().pings() != PingHabit.IGNORES)
                ? PingHabit.ANSWERS
                : PingHabit.IGNORES;
    }

    /** Returns the connection that receives the stanzas of a connector's session, or null. */
    public @Nullable ComponentConnectionEntry connectionOf(String session) {
        return ConnectorSessions.newestConnection(cluster.directory(), session);
    }

    /** Returns that connection if it is on this node, and otherwise null. */
    public @Nullable ComponentConnectionEntry localConnectionOf(String session) {
        ComponentConnectionEntry connection = connectionOf(session);
        return connection != null && connection.node().equals(cluster.self()) ? connection : null;
    }

    public CompletionStage<?> setState(CallPlacement placement, CallPlacement.State state) {
        return placements().replace(placement.call(), placement, placement.in(state, now()));
    }

    /** Commits the changes of up to {@link #MAX_CHANGES_PER_BATCH} subjects in one batch. The function returns null for no change. */
    public <T> CompletionStage<?> changeInBatch(List<T> subjects, Function<T, @Nullable CompletionStage<?>> change) {
        List<CompletableFuture<?>> commits = new ArrayList<>();
        cluster.tables().batch(() -> {
            for (T each : subjects) {
                CompletionStage<?> commit = commits.size() < MAX_CHANGES_PER_BATCH ? change.apply(each) : null;
                if (commit != null) {
                    commits.add(commit.toCompletableFuture());
                }
            }
        });
        return CompletableFuture.allOf(commits.toArray(CompletableFuture[]::new));
    }

    public boolean isDraining(CallPlacement placement) {
        return drains().of(placement.call().domain(), placement.owner()) != BridgeDrains.Drain.NONE;
    }

    public boolean isLeased(String domain, String session) {
        return leases.of(domain, session).isHeldBy(session);
    }

    /** Returns the owners of a call in the form of a lease. */
    public Lease leaseOf(CallPlacement placement) {
        return placement.asLease(leases.of(placement.call().domain(), placement.session()));
    }

    /** Returns whether the log may already have given a call to another instance, although this node has not applied that. */
    public boolean isChangingOwner(CallPlacement placement) {
        return placement.state() != CallPlacement.State.RUNNING
                || !isLeased(placement.call().domain(), placement.session());
    }
}
