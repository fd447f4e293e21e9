package org.trestle.cluster.node;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.liveness.LivenessCommands;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.MemberRecord;

/**
 * Commits the log entry that declares this node up, with its currently configured name and addresses. Also records how
 * much memory the node allows for the replicated state, and its feature level. The node does not come up below
 * {@link Cluster#OLDEST_LEVEL}.
 */
final class NodeUpAnnouncer implements LivenessCommands {
    private static final Logger LOG = LoggerFactory.getLogger(NodeUpAnnouncer.class);

    private final MemberCommandSubmitter nodes;
    private final Tables tables;
    private final Supplier<@Nullable Change> memory;
    private final Supplier<MemberRecord> self;
    private final ClusterState state;

    /**
     * Whether this process has already committed an entry that declares the node up. If so, the node's sessions in the
     * session directory were created by this process and are still in its memory.
     */
    private volatile boolean hasAnnounced;

    private volatile boolean keepsSessions = true;
    private volatile String rejection = "";

    /**
     * Creates an announcer for the member {@code self}.
     *
     * @param memory supplies a change that records this node's memory limit, or null if the limit is already recorded.
     *     The change is committed before the node counts as up
     */
    NodeUpAnnouncer(
            MemberCommandSubmitter nodes,
            Tables tables,
            Supplier<@Nullable Change> memory,
            ClusterState state,
            Supplier<MemberRecord> self) {
        this.state = state;
        this.nodes = nodes;
        this.tables = tables;
        this.memory = memory;
        this.self = self;
    }

    @Override
    public CompletionStage<Long> announce() {
        // A node that is still replaying its log may not have seen that an earlier release has replaced its level
        // since.
        boolean mayBeStale = state.level() < Cluster.CURRENT_LEVEL
                && state.levelOf(self.get().id()) == Cluster.CURRENT_LEVEL;
        CompletionStage<Void> current = mayBeStale ? tables.barrier() : CompletableFuture.completedFuture(null);
        CompletionStage<?> recorded = current.thenCompose(replayed -> {
            Change change = memory.get();
            return change == null ? CompletableFuture.completedFuture(null) : tables.commit(change);
        });
        return recorded.thenCompose(done -> reachOldestLevel())
                .thenCompose(done -> beginEpoch())
                .thenCompose(result -> {
                    if (result.done()) {
                        hasAnnounced = true;
                        rejection = "";
                        return CompletableFuture.completedFuture(result.index());
                    }
                    String reason = switch (result.verdict()) {
                        case ADDRESS_TAKEN ->
                            "node " + result.detail() + " has the address "
                                    + self.get().cluster() + " and is up: give one of the two another address";
                        case REMOVED -> "this node was removed from the cluster";
                        default -> result.detail();
                    };
                    if (!reason.equals(rejection)) {
                        rejection = reason;
                        LOG.warn("the cluster rejected this node's announcement: {}", reason);
                    }
                    return CompletableFuture.failedFuture(new ClusterUnavailableException(reason));
                });
    }

    /**
     * Raises the level of an older cluster, or fails while a member of an earlier release may still run. That includes the
     * previous release, whose operator can still return to the release before it. A member that has been declared lost is not
     * waited for. It can return only with a supported release, because the links refuse any other.
     */
    private CompletionStage<Void> reachOldestLevel() {
        List<MemberRecord> outdated = state.outdatedMembers();
        if (outdated.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        List<String> running = state.members().stream()
                .filter(member -> !member.id().equals(self.get().id()))
                .filter(member -> state.levelOf(member.id()) < Cluster.CURRENT_LEVEL)
                .filter(member -> state.epochs().up(member.id()))
                .map(MemberRecord::name)
                .toList();
        if (running.isEmpty()) {
            return tables.commit(state.oldestLevelChange(outdated)).thenCompose(outcome -> reachOldestLevel());
        }
        String reason = "the cluster is below feature level " + Cluster.OLDEST_LEVEL
                + ", so this node does not serve while an earlier release may run on " + String.join(", ", running)
                + ". " + UpgradeCheck.REMEDY;
        if (!reason.equals(rejection)) {
            rejection = reason;
            LOG.info("{}", reason);
        }
        return CompletableFuture.failedFuture(new ClusterUnavailableException(reason));
    }

    private CompletionStage<MemberCommandSubmitter.Result> beginEpoch() {
        return hasAnnounced && keepsSessions ? nodes.recovered(self.get()) : nodes.up(self.get());
    }

    /** See {@link Cluster#keepSessionsAfterFencing}. */
    void keepSessions(boolean keep) {
        keepsSessions = keep;
    }

    @Override
    public CompletionStage<Void> declareLost(NodeId node, long epoch) {
        return nodes.lost(node, epoch).thenAccept(result -> {});
    }

    /**
     * Returns why the cluster rejected this node's latest announcement that it is up, or an empty string if the
     * announcement was accepted.
     */
    String rejection() {
        return rejection;
    }
}
