package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.ObservedLeaderChange;

/**
 * Records the cluster events that this node observes. Events are recorded only while the node is serving clients. After
 * a start or a partition, the node first replays many old events, whose real times it does not know.
 */
final class JournalRecorder implements ClusterListener, ClusterSessionDirectory.Listener {
    /** A bridge that stops closes all its connections within this time, which is no failover. */
    private static final Duration STOP_TIME = Duration.ofSeconds(1);

    private final Cluster cluster;
    private final Predicate<String> isPool;
    private final Function<NodeId, String> names;
    private final Timers timers;
    private final Consumer<JournalEntry> journal;
    private final Function<String, @Nullable BridgeFailoverJournalEntry> openLosses;
    private final Map<String, BridgeLocation> locations = new ConcurrentHashMap<>();
    private volatile @Nullable NodeUptimeJournalEntry own;
    private volatile boolean started;

    /**
     * The node that has, or last had, a call bridge's active connection.
     *
     * @param gone the time at which the call bridge lost its last connection, or null while it is connected
     * @param lost whether the call bridge was disconnected without its program having closed the connection
     */
    private record BridgeLocation(
            ComponentConnectionEntry connection,
            String node,
            @Nullable Instant gone,
            boolean lost) {}

    /** @param openLosses returns the recorded loss from which a call bridge has not returned, or null */
    JournalRecorder(
            Cluster cluster,
            Predicate<String> isPool,
            Function<NodeId, String> names,
            Timers timers,
            Consumer<JournalEntry> journal,
            Function<String, @Nullable BridgeFailoverJournalEntry> openLosses) {
        this.openLosses = openLosses;
        this.cluster = cluster;
        this.isPool = isPool;
        this.names = names;
        this.timers = timers;
        this.journal = journal;
    }

    @Override
    public void elected(ObservedLeaderChange election) {
        NodeId before = election.before();
        ObservedLeaderChange.StepDownReason stepDownReason = election.stepDownReason();
        journal.accept(new LeaderElectionJournalEntry(
                election.term(),
                election.leader().value(),
                names.apply(election.leader()),
                election.at(),
                before == null ? null : names.apply(before),
                election.gap(),
                stepDownReason == null ? null : StepDownOrOutageReason.of(stepDownReason)));
    }

    @Override
    public void nodeUp(NodeId node, String name, long epoch) {
        NodeUptimeJournalEntry run = new NodeUptimeJournalEntry(node.value(), name, epoch, timers.now(), null, null);
        if (node.equals(cluster.self())) {
            // Save the entry for this node's own start, so that serving(true) can add it to the journal. It cannot be
            // added now, because events are recorded only once the node is serving clients.
            own = run;
        }
        if (started && cluster.serving()) {
            journal.accept(run);
        }
    }

    /**
     * Starts recording events in the journal. The listener callbacks that arrive before this call only describe the
     * cluster's initial state, so they are not recorded.
     */
    void begin() {
        started = true;
    }

    void serving(boolean now) {
        NodeUptimeJournalEntry run = own;
        if (now && run != null) {
            journal.accept(run);
        }
    }

    /** Records that this node is shutting down gracefully. */
    void stopping() {
        NodeUptimeJournalEntry run = own;
        if (run != null && cluster.serving()) {
            journal.accept(new NodeUptimeJournalEntry(
                    run.node(), run.name(), run.epoch(), run.from(), timers.now(), NodeDownReason.STOPPED));
        }
    }

    @Override
    public void nodeDown(NodeId node, String name, long epoch, NodeDownReason reason, Duration ago) {
        // A member reports its full disk directly, so that event is never a replayed one.
        if (cluster.serving() || node.equals(cluster.self()) || (reason == NodeDownReason.DISK_FULL && epoch != 0)) {
            journal.accept(new NodeUptimeJournalEntry(
                    node.value(), name, epoch, null, timers.now().minus(ago), reason));
        }
    }

    void onDrainStarted(NodeId node, long version) {
        if (cluster.serving()) {
            journal.accept(new NodeDrainJournalEntry(names.apply(node), version, timers.now()));
        }
    }

    /** Forgets the disconnected call bridges that no longer exist. */
    void forgetDeleted(Predicate<String> exists) {
        locations.entrySet().removeIf(each -> each.getValue().gone() != null && !exists.test(each.getKey()));
    }

    @Override
    public void attached(ComponentConnectionEntry attachment) {
        updateLocation(attachment.domain(), false);
    }

    @Override
    public void detached(ComponentConnectionEntry attachment, ClusterSessionDirectory.Cause cause) {
        boolean lost = cause == ClusterSessionDirectory.Cause.NODE_LOST;
        updateLocation(attachment.domain(), lost || cause == ClusterSessionDirectory.Cause.INTERRUPTED);
        ComponentConnectionEntry remaining = cluster.directory().active(attachment.domain());
        if (remaining != null && !remaining.node().equals(attachment.node()) && !isPool.test(attachment.domain())) {
            recordFailover(attachment, remaining, lost);
        }
    }

    /**
     * Records that a bridge has lost one connection, and continues over another. The lost one need not be the active one: a
     * connector sends over its older connection, and a bridge may have replaced a dead one before its node noticed.
     */
    private void recordFailover(ComponentConnectionEntry ended, ComponentConnectionEntry remaining, boolean lost) {
        if (!cluster.serving()) {
            return;
        }
        JournalEntry entry = new BridgeFailoverJournalEntry(
                ended.domain(),
                ended.index() + ">" + remaining.index(),
                timers.now(),
                names.apply(ended.node()),
                names.apply(remaining.node()),
                null);
        if (lost) {
            journal.accept(entry);
            return;
        }
        timers.after(STOP_TIME, () -> {
            if (cluster.directory().attachments(ended.domain()).contains(remaining)) {
                journal.accept(entry);
            }
        });
    }

    private void updateLocation(String jid, boolean lost) {
        if (isPool.test(jid)) {
            locations.remove(jid); // A pool receives on several nodes at once.
            return;
        }
        ComponentConnectionEntry now = cluster.directory().active(jid);
        BridgeLocation before = locations.get(jid);
        if (now == null) {
            if (before != null && before.gone() == null) {
                locations.put(jid, new BridgeLocation(before.connection(), before.node(), timers.now(), lost));
                if (lost) {
                    recordMove(jid, before, null);
                }
            }
        } else if (before == null || before.connection().index() != now.index()) {
            BridgeLocation place = new BridgeLocation(now, names.apply(now.node()), null, false);
            locations.put(jid, place);
            // A further connection of a connected bridge is no failover.
            if (before != null
                    && before.gone() != null
                    && (before.lost() || !before.connection().node().equals(now.node()))) {
                recordMove(jid, before, place);
            } else if (before == null && cluster.serving()) {
                recordReturnAfterRestart(jid, place);
            }
        }
    }

    /** The previous process of this node may have recorded the loss, and may have been the only one to see it. */
    private void recordReturnAfterRestart(String jid, BridgeLocation place) {
        BridgeFailoverJournalEntry loss = openLosses.apply(jid);
        if (loss != null) {
            Instant now = timers.now();
            journal.accept(new BridgeFailoverJournalEntry(
                    jid,
                    loss.lostConnection() + place.connection().index(),
                    now,
                    loss.from(),
                    place.node(),
                    Duration.between(loss.at(), now)));
        }
    }

    private void recordMove(String jid, BridgeLocation before, @Nullable BridgeLocation after) {
        if (!cluster.serving()) {
            return;
        }
        Instant now = timers.now();
        Instant gone = before.gone();
        journal.accept(new BridgeFailoverJournalEntry(
                jid,
                before.connection().index() + ">"
                        + (after == null ? "" : after.connection().index()),
                now,
                before.node(),
                after == null ? null : after.node(),
                after == null || gone == null ? null : Duration.between(gone, now)));
    }
}
