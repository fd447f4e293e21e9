package org.trestle.operations.drain;

import static org.trestle.cluster.api.ClusterRow.RESTART_SLOT;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterRow;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.LeaseAddress;

/**
 * The replicated row that lets one member restart at a time. A member takes it before it stops, and its next process
 * releases it when it serves and the replicas are complete. Every write checks the row's version.
 * Thread-safe.
 *
 * <p>After a reboot, the node keeps the slot for up to a minute while a call bridge lacks its standby instance.
 */
final class RestartSlot {
    /** After this time any member releases the slot, so that an abandoned restart does not block the others. */
    static final Duration MAX_HOLD_TIME = Duration.ofMinutes(5);

    /** This is shorter than {@link RestartMonitor#STALL_TIMEOUT}, so that the next reboot keeps waiting. */
    static final Duration BRIDGE_RETURN_TIMEOUT = Duration.ofSeconds(60);

    private static final Logger log = LoggerFactory.getLogger(RestartSlot.class);
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /**
     * @param process identifies the process that has taken the slot
     * @param returns false if the member stops without a restart
     * @param reboots whether its whole machine may be restarting, which takes minutes
     * @param version the version of the row
     */
    record Holder(String node, String process, boolean returns, boolean reboots, long version) {
        @Nullable
        Peer memberOf(Cluster cluster) {
            return cluster.status().peers().stream()
                    .filter(peer -> peer.id().value().equals(node))
                    .findFirst()
                    .orElse(null);
        }
    }

    private final Cluster cluster;
    private final Timers timers;
    private final RestartMonitor monitor;
    private final BooleanSupplier recovered;
    private final String process = UUID.randomUUID().toString();
    private volatile boolean closed;

    // These fields measure the age of the row. They are confined to the timer's thread.
    private long seenVersion = Change.ABSENT;
    private long seenAtNanos;

    RestartSlot(Cluster cluster, Timers timers, RestartMonitor monitor, BooleanSupplier recovered) {
        this.monitor = monitor;
        this.cluster = cluster;
        this.timers = timers;
        this.recovered = recovered;
    }

    /** Returns the holder, or null if the slot is free. */
    @Nullable
    Holder holder() {
        return holder(cluster);
    }

    static @Nullable Holder holder(Cluster cluster) {
        Row row = cluster.tables().get(ClusterRow.TABLE, RESTART_SLOT.key());
        if (row == null) {
            return null;
        }
        try {
            // A row from below feature level 10 does not say whether its holder reboots.
            return FORMAT.read(
                    row.value(),
                    in -> new Holder(
                            in.readUTF(),
                            in.readUTF(),
                            in.readBoolean(),
                            in.available() == 0 || in.readBoolean(),
                            row.version()));
        } catch (UnreadableDataException unreadable) {
            // It is no member, so the slot is released.
            return new Holder("an unknown node", "", false, false, row.version());
        }
    }

    boolean isSelf(Holder holder) {
        return holder.node().equals(cluster.self().value());
    }

    boolean isHeldByThisProcess() {
        Holder holder = holder();
        return holder != null && holder.process().equals(process);
    }

    String nameOf(Holder holder) {
        Peer member = holder.memberOf(cluster);
        return member == null ? holder.node() : member.name();
    }

    /** See {@link RestartMonitor#isStalled}. */
    boolean isStalled(Holder holder, boolean urgent) {
        return monitor.isStalled(holder, urgent);
    }

    /**
     * Takes the slot if its holder is still {@code expected}, and returns whether it has done so.
     *
     * @param working the services that must work again after the restart
     */
    CompletionStage<Boolean> take(@Nullable Holder expected, boolean returns, boolean reboots, Set<String> working) {
        byte[] value = FORMAT.write(out -> {
            out.writeUTF(cluster.self().value());
            out.writeUTF(process);
            out.writeBoolean(returns);
            out.writeBoolean(reboots);
        });
        Change.Builder change = Change.of()
                .put(
                        ClusterRow.TABLE,
                        RESTART_SLOT.key(),
                        value,
                        expected == null ? Change.ABSENT : expected.version());
        new IncompleteRestarts(cluster).begin(change, returns, working);
        return commit(change);
    }

    /** Releases the slot if it still has this holder, and returns whether it has done so. */
    CompletionStage<Boolean> release(Holder holder, String reason) {
        String name = nameOf(holder);
        return commit(Change.of().delete(ClusterRow.TABLE, RESTART_SLOT.key(), holder.version()))
                .thenApply(released -> {
                    if (released) {
                        log.info("released the restart slot of {}: {}", name, reason);
                    }
                    return released;
                });
    }

    private CompletionStage<Boolean> commit(Change.Builder change) {
        return cluster.tables().commit(change.build()).thenApply(Tables.Outcome::applied);
    }

    /** Checks periodically whether the slot must be released. The next check repeats a commit that has failed. */
    void watch() {
        timers.after(CHECK_INTERVAL, () -> {
            if (!closed) {
                releaseIfDue().whenComplete((released, failure) -> watch());
            }
        });
    }

    private CompletionStage<Boolean> releaseIfDue() {
        Holder holder = cluster.serving() ? holder() : null;
        if (holder == null) {
            return CompletableFuture.completedFuture(false);
        }
        monitor.observe(holder);
        if (holder.version() != seenVersion) {
            seenVersion = holder.version();
            seenAtNanos = timers.nanos();
        }
        String reason = reasonToRelease(holder);
        return reason == null ? CompletableFuture.completedFuture(false) : release(holder, reason);
    }

    private @Nullable String reasonToRelease(Holder holder) {
        Peer member = holder.memberOf(cluster);
        if (member == null) {
            return "it is no longer a member";
        }
        if (!holder.returns() && !member.up()) {
            return "it has stopped";
        }
        if (isSelf(holder)
                && !holder.process().equals(process)
                && recovered.getAsBoolean()
                && haveAllStandbys()
                && !(holder.reboots() && awaitsBridgeInstance())) {
            return "it serves again, and the replicas are complete";
        }
        return timers.nanos() - seenAtNanos >= MAX_HOLD_TIME.toNanos()
                ? "its restart has not finished within " + MAX_HOLD_TIME.toMinutes() + " minutes"
                : null;
    }

    /** A rebooted machine starts its bridges after its node, and the next machine may have their only other instances. */
    private boolean awaitsBridgeInstance() {
        return timers.nanos() - seenAtNanos < BRIDGE_RETURN_TIMEOUT.toNanos()
                && new ConnectorLeases(cluster, timers)
                        .all().entrySet().stream()
                                .anyMatch(each -> LeaseAddress.isInPool(each.getKey())
                                        ? !each.getValue().isInUse()
                                        : each.getValue().pairing().standbySeen() != null
                                                && each.getValue()
                                                        .standbyInstances()
                                                        .isEmpty());
    }

    /** Returns whether every node that can have a standby has replicated its sessions to one. */
    private boolean haveAllStandbys() {
        StandbyAssignment standbys = cluster.standbys();
        List<NodeId> nodes = cluster.status().servers().stream()
                .map(Peer::id)
                .filter(standbys::acceptsReplicas)
                .toList();
        return nodes.size() < 2
                || nodes.stream().map(standbys::standbyOf).allMatch(each -> each != null && nodes.contains(each));
    }

    void close() {
        closed = true;
    }
}
