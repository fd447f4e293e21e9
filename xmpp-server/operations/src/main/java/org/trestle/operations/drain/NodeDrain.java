package org.trestle.operations.drain;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.feature.turn.TurnAdminOperations;
import org.trestle.operations.floating.FloatingAddressHealth;
import org.trestle.operations.floating.FloatingAddresses;
import org.trestle.operations.xmpp.XmppAdminOperations;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleTransaction;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.server.DrainProgress;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.policy.DrainingSites;

/**
 * Drains this node before it is stopped: transfers leadership, moves clients and call bridges to other nodes, and redirects new
 * TURN allocations. A restart ends the drain, unless the whole site is being drained. Methods may block, and must not be called on an event loop.
 */
public final class NodeDrain {
    private static final Logger log = LoggerFactory.getLogger(NodeDrain.class);
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /**
     * How long to wait for another node that has just restarted to remove itself from the replicated table of draining
     * nodes. It is also the delay before this node retries a failed write to that table.
     */
    private static final Duration MARK_CLEAR_TIME = Duration.ofSeconds(3);

    /**
     * How long {@code node drain --wait} waits for other nodes to rejoin the cluster. If too few nodes are up after
     * this time, the drain is refused.
     */
    private static final Duration REJOIN_TIMEOUT = Duration.ofSeconds(15);

    private final Dependencies dependencies;
    private final DrainingNodes draining;
    private final DrainingSites sites;
    private final DrainTargets targets;
    private volatile @Nullable ListenerRegistration serving;
    private volatile boolean on;

    /** Whether an operator has drained this node by itself, so that the drain outlasts that of its site. */
    private volatile boolean requested;

    /**
     * The services to drain, and this node's ports.
     *
     * @param isCertified whether this node's certificate is valid for a host
     */
    public record Dependencies(
            Cluster cluster,
            XmppAdminOperations xmpp,
            TurnAdminOperations turn,
            int componentPort,
            int advertisedSharedPort,
            int sharedPort,
            Supplier<CompletionStage<FloatingAddresses>> floatingAddresses,
            Predicate<String> isCertified,
            Timers timers) {}

    public NodeDrain(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.draining = new DrainingNodes(dependencies.cluster().tables());
        this.sites = new DrainingSites(dependencies.cluster());
        this.targets = new DrainTargets(
                dependencies.cluster(),
                draining,
                dependencies.componentPort(),
                dependencies.advertisedSharedPort(),
                dependencies.sharedPort(),
                dependencies.floatingAddresses(),
                dependencies.isCertified(),
                () -> !on
                        && dependencies.cluster().serving()
                        && dependencies.xmpp().status().running());
    }

    /**
     * Registers a listener that runs whenever this node starts serving clients. The listener writes the node's current
     * drain status to the replicated table of draining nodes, which also removes a stale entry from before a restart.
     */
    void watchServingState() {
        serving = dependencies.cluster().onServing(serves -> {
            if (serves) {
                updateDrainingMark();
            }
        });
    }

    private void updateDrainingMark() {
        NodeId self = dependencies.cluster().self();
        Set<NodeId> members = new HashSet<>();
        dependencies.cluster().status().peers().forEach(peer -> members.add(peer.id()));
        draining.all().keySet().stream()
                .filter(node -> node.equals(self) ? !on && !isSiteDraining() : !members.contains(node))
                .forEach(node -> draining.remove(node).exceptionally(this::retryLater));
        if (on && !draining.contains(self)) {
            draining.add(self, dependencies.timers().now()).exceptionally(this::retryLater);
        }
    }

    private @Nullable Void retryLater(Throwable failed) {
        log.debug("cannot record this node's drain state in the cluster; will retry: {}", failed.getMessage());
        dependencies.timers().after(MARK_CLEAR_TIME, () -> {
            if (serving != null && dependencies.cluster().serving()) {
                updateDrainingMark();
            }
        });
        return null;
    }

    /** Starts draining. {@code wait} is how long the operator is prepared to wait for the drain. */
    void start(boolean force, Duration wait) throws ConsoleException {
        if (force) {
            checkAndBegin(true, wait);
        } else {
            // The mark is committed only if no other node has begun to drain since the check.
            ConsoleTransaction.run(() -> {
                checkAndBegin(false, wait);
                return true;
            });
        }
    }

    private void checkAndBegin(boolean force, Duration wait) throws ConsoleException {
        Cluster cluster = dependencies.cluster();
        ClusterStatus status = cluster.status();
        if (!on && !force && status.voters() > 1 && reasonToRefuse(status) != null) {
            // The drain is unsafe at the moment, but wait briefly before refusing it. In a rolling restart, the node
            // that was restarted last may be running again and about to rejoin the cluster.
            Duration timeout = wait.compareTo(REJOIN_TIMEOUT) < 0 ? wait : REJOIN_TIMEOUT;
            if (!new NodeStopCheck(status, draining).drainingPeers().isEmpty()
                    && timeout.compareTo(MARK_CLEAR_TIME) < 0) {
                timeout = MARK_CLEAR_TIME;
            }
            Await.done(until(() -> reasonToRefuse(cluster.status()) == null, timeout), timeout.plus(MARK_CLEAR_TIME));
        }
        String refusal = on ? null : reasonToRefuse(cluster.status());
        if (refusal != null && !force) {
            throw new ConsoleException(ErrorCategory.CONFLICT, refusal + "; nothing was changed");
        }
        if (!on && !force) {
            requireMovableAddresses(wait);
        }
        synchronized (this) {
            begin(force);
            requested = true;
        }
    }

    /** Refuses to strand a floating address. It waits briefly for a node that has rejoined, but does not accept clients yet. */
    private void requireMovableAddresses(Duration wait) throws ConsoleException {
        NodeId self = dependencies.cluster().self();
        long end = dependencies.timers().nanos() + Math.min(wait.toNanos(), REJOIN_TIMEOUT.toNanos());
        FloatingAddressHealth addresses = floatingAddresses();
        while (addresses.objectionToDrain(self) != null
                && !addresses.lacksBackup(self)
                && dependencies.timers().nanos() - end < 0) {
            Await.withoutTimeout(pause());
            addresses = floatingAddresses();
        }
        refuseIf(addresses.objectionToDrain(self), "trestle node drain --force");
    }

    /** Refuses a planned restart whose drain would be refused because of a floating address. */
    public void requireMovableAddressesForRestart() throws ConsoleException {
        refuseIf(floatingAddresses().objectionToRestart(dependencies.cluster().self()), "trestle node restart --force");
    }

    private FloatingAddressHealth floatingAddresses() throws ConsoleException {
        return new FloatingAddressHealth(
                Await.withoutTimeout(dependencies.floatingAddresses().get()),
                dependencies.cluster().status().servers());
    }

    private static void refuseIf(@Nullable String objection, String override) throws ConsoleException {
        if (objection != null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, objection + ", or run \"" + override + "\"; nothing was changed");
        }
    }

    /** Returns whether an operator has drained this node itself, and not only its site. */
    boolean isRequested() {
        return requested;
    }

    private boolean isSiteDraining() {
        return sites.isInEffect(site());
    }

    private String site() {
        return dependencies.cluster().sites().siteOf(dependencies.cluster().self());
    }

    /** Returns whether {@link #followSite} has something to do. Does not block. */
    boolean differsFromSite() {
        Cluster cluster = dependencies.cluster();
        boolean wanted = requested || isSiteDraining();
        return !site().isEmpty()
                && cluster.serving()
                && (on != wanted || (!requested && draining.contains(cluster.self()) != wanted));
    }

    /** Starts or ends this node's drain together with that of its site. */
    void followSite() throws ConsoleException {
        synchronized (this) {
            if (!differsFromSite()) {
                return;
            }
            if (isSiteDraining()) {
                begin(false);
            } else if (!requested) {
                finish();
            }
        }
    }

    private void begin(boolean force) throws ConsoleException {
        Cluster cluster = dependencies.cluster();
        try {
            if (!draining.contains(cluster.self())) {
                Await.appliedEverywhere(
                        cluster,
                        draining.add(cluster.self(), dependencies.timers().now()));
            }
        } catch (ConsoleException failure) {
            if (!force) {
                throw failure;
            }
            log.warn("cannot notify the other nodes that this node is draining: {}", failure.getMessage());
        }
        boolean wasDraining = on;
        on = true;
        targets.setForced(force || targets.isForced());
        log.info("this node is draining");
        transferLeadership();
        dependencies.turn().setRedirecting(true);
        Await.withoutTimeout(targets.refresh());
        if (!wasDraining) {
            dependencies.xmpp().evacuate(targets);
            scheduleRefresh();
        }
    }

    /**
     * Returns the reason why draining this node would interrupt the service, such as a loss of quorum, or null if it is
     * safe.
     */
    private @Nullable String reasonToRefuse(ClusterStatus status) {
        if (status.voters() == 1) {
            return "this node is alone, so no other node can take over its clients and calls; \"trestle "
                    + "node drain --force\" drains it anyway";
        }
        String objection = new NodeStopCheck(status, draining).objection();
        return objection == null
                ? null
                : objection
                        + ": wait until all nodes are up (\"xmpp cluster status\"), or run \"trestle node drain --force\"";
    }

    /** Transfers leadership. If that fails, the other nodes hold an election when this node stops. */
    private void transferLeadership() {
        Cluster cluster = dependencies.cluster();
        try {
            Await.done(cluster.avoidLeadership(true), TIMEOUT);
            Await.done(
                    until(() -> !cluster.self().equals(cluster.status().leader()), TIMEOUT), TIMEOUT.multipliedBy(2));
        } catch (ConsoleException failure) {
            log.warn("leadership transfer failed; this node remains the leader: {}", failure.getMessage());
        }
    }

    private CompletionStage<Void> until(BooleanSupplier wanted, Duration timeout) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        until(wanted, dependencies.timers().nanos() + timeout.toNanos(), done);
        return done;
    }

    private void until(BooleanSupplier wanted, long end, CompletableFuture<Void> done) {
        if (wanted.getAsBoolean() || dependencies.timers().nanos() - end >= 0) {
            done.complete(null);
        } else {
            dependencies.timers().after(POLL_INTERVAL, () -> until(wanted, end, done));
        }
    }

    private void scheduleRefresh() {
        dependencies.timers().after(REFRESH_INTERVAL, () -> {
            if (on) {
                targets.refresh().whenComplete((done, failed) -> scheduleRefresh());
            }
        });
    }

    void end() throws ConsoleException {
        synchronized (this) {
            if (isSiteDraining()) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "the whole site " + site() + " is being drained; \"trestle site undrain " + site()
                                + "\" ends that; nothing was changed");
            }
            requested = false;
            finish();
        }
    }

    private void finish() throws ConsoleException {
        on = false;
        dependencies.xmpp().evacuate(null);
        targets.setForced(false);
        dependencies.turn().setRedirecting(false);
        Await.done(dependencies.cluster().avoidLeadership(false), TIMEOUT);
        Await.appliedEverywhere(
                dependencies.cluster(), draining.remove(dependencies.cluster().self()));
        log.info("drain ended; this node accepts clients again");
    }

    /** Returns a stage that completes after the interval between progress checks. */
    CompletionStage<Void> pause() {
        return until(() -> false, POLL_INTERVAL.multipliedBy(5));
    }

    NodeDrainReport report() throws ConsoleException {
        ClusterStatus status = dependencies.cluster().status();
        String name = status.peers().stream()
                .filter(peer -> peer.id().equals(status.self()))
                .map(Peer::name)
                .findFirst()
                .orElse(status.self().value());
        Instant since = draining.all().get(status.self());
        Instant now = dependencies.timers().now();
        return new NodeDrainReport(
                name,
                describeAccepted(status.role()),
                on,
                isSiteDraining() ? site() : null,
                since == null ? null : Duration.between(since, now),
                status.self().equals(status.leader()),
                dependencies.xmpp().remaining(),
                dependencies.turn().allocationStartTimes().stream()
                        .map(start -> Duration.between(start, now))
                        .toList());
    }

    /** Returns this node's part of the status of a site's drain. */
    SiteMemberLoad load() throws ConsoleException {
        DrainProgress streams = dependencies.xmpp().remaining();
        TurnAdminOperations.RelayStatus relay = dependencies.turn().status();
        return new SiteMemberLoad(
                on,
                !on
                        && dependencies.cluster().serving()
                        && dependencies.xmpp().status().running()
                        && dependencies.xmpp().drainedTo() == null,
                relay.running() && relay.deadline() == null,
                streams.sessions(),
                dependencies.xmpp().maxSessions(),
                streams.components(),
                dependencies.turn().allocationStartTimes().size(),
                streams.isHandingOver(),
                NodeDrainReport.describe(streams.unmoved()));
    }

    /** Returns whether this node is available as a standby, or is not meant to be one. Does not block. */
    public boolean hasResumedStandbyRole() {
        Cluster cluster = dependencies.cluster();
        return cluster.standbys().acceptsReplicas(cluster.self())
                || on
                || !dependencies.xmpp().status().running()
                || dependencies.xmpp().drainedTo() != null;
    }

    private String describeAccepted(NodeRole role) {
        if (role == NodeRole.NO_QUORUM || role == NodeRole.JOINING) {
            return "refuses logins because it has no quorum; \"xmpp cluster status\" shows what to do";
        }
        List<String> accepted = new ArrayList<>();
        boolean xmpp = dependencies.xmpp().status().running();
        if (xmpp && dependencies.xmpp().drainedTo() == null) {
            accepted.add("clients");
        }
        if (xmpp) {
            accepted.add("call bridges");
        }
        TurnAdminOperations.RelayStatus relay = dependencies.turn().status();
        if (relay.running() && relay.deadline() == null) {
            accepted.add("calls");
        }
        return switch (accepted.size()) {
            case 3 -> "accepts clients, call bridges and calls";
            case 0 -> "accepts no connections; \"xmpp status\" and \"turn status\" show why";
            default ->
                "accepts only " + String.join(" and ", accepted) + "; \"xmpp status\" and \"turn status\" show why";
        };
    }

    void close() {
        on = false;
        ListenerRegistration known = serving;
        if (known != null) {
            known.close();
        }
    }
}
