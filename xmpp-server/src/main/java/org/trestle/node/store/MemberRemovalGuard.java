package org.trestle.node.store;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.store.replica.ReplicatedStore;

/**
 * Wraps {@link Membership}, and refuses to remove a member while the other members still need to copy message archives
 * or uploaded files from it.
 */
public final class MemberRemovalGuard implements Membership {
    private final Membership membership;
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final ToLongFunction<NodeId> soleCopies;

    /**
     * Wraps {@code membership}.
     *
     * @param soleCopies returns the number of uploaded files whose only copy is on the given member. It returns 0 if
     *     the files cannot be copied at the moment, for example because that member is down
     */
    public MemberRemovalGuard(
            Membership membership, Cluster cluster, ReplicatedStore store, ToLongFunction<NodeId> soleCopies) {
        this.soleCopies = soleCopies;
        this.membership = membership;
        this.cluster = cluster;
        this.store = store;
    }

    @Override
    public CompletionStage<Void> evacuate(
            boolean force, Supplier<CompletionStage<Void>> stopServing, Consumer<String> progress) {
        return check(cluster.self(), force, progress)
                .thenCompose(allowed -> membership.evacuate(force, stopServing, progress));
    }

    @Override
    public CompletionStage<Void> remove(NodeId node, boolean force, Consumer<String> progress) {
        return check(node, force, progress).thenCompose(allowed -> membership.remove(node, force, progress));
    }

    /**
     * Checks that a member can leave without endangering stored data. Fails if the member holds the only copy of an
     * uploaded file, or if too few remaining members have a complete replica of the message store.
     *
     * <p>{@code force} overrides these failures, with one exception: it does not apply if the leaving member has the
     * only complete replica. In that case, the operator can avoid data loss by waiting until the other members have
     * copied it.
     */
    CompletionStage<Void> check(NodeId leaving, boolean force, Consumer<String> progress) {
        long files = soleCopies.applyAsLong(leaving);
        if (files > 0) {
            String risk = "the member that leaves has the only copy of " + files + " uploaded "
                    + (files == 1 ? "file" : "files");
            if (!force) {
                return CompletableFuture.failedFuture(
                        new MembershipException(
                                risk
                                        + ". Wait until \"xmpp upload status\" shows no files with too few copies, or repeat the command with --force"));
            }
            progress.accept("WARNING: " + risk);
        }
        if (store.head() == null) {
            return CompletableFuture.completedFuture(null);
        }
        return MemberReplicaHealth.survey(cluster, store).thenAccept(members -> {
            List<MemberReplicaHealth> remaining = members.stream()
                    .filter(member -> !member.id().equals(leaving))
                    .toList();
            long complete =
                    remaining.stream().filter(MemberReplicaHealth::isComplete).count();
            String incomplete = remaining.stream()
                    .filter(member -> member.health() != null && !member.isComplete())
                    .map(MemberReplicaHealth::name)
                    .collect(Collectors.joining(", "));
            boolean leavingIsComplete =
                    members.stream().anyMatch(member -> member.id().equals(leaving) && member.isComplete());
            if (!cluster.serving() && leaving.equals(cluster.self()) && !leavingIsComplete) {
                progress.accept("WARNING: this node's copy of the archives is incomplete (\"xmpp store status\")");
            }
            if (incomplete.isEmpty()
                    || complete > remaining.size() / 2
                    || remaining.size() == members.size()
                    || !cluster.serving()) {
                return;
            }
            String risk = complete + " of the " + remaining.size()
                    + " remaining members would have a complete copy of the archives, because the store is incomplete on "
                    + incomplete;
            boolean onlyCopy = complete == 0 && leavingIsComplete;
            if (!force || onlyCopy) {
                throw new CompletionException(
                        new MembershipException(risk + ". Wait until \"xmpp store status\" shows them as complete"
                                + (onlyCopy ? "" : ", or repeat the command with --force")));
            }
            progress.accept("WARNING: " + risk);
        });
    }

    @Override
    public CompletionStage<Void> initialize(Consumer<String> progress) {
        return membership.initialize(progress);
    }

    @Override
    public CompletionStage<Invitation> invite(Duration validity) {
        return membership.invite(validity);
    }

    @Override
    public CompletionStage<Void> join(NodeAddress member, String token, boolean dropData, Consumer<String> progress) {
        if (store.head() != null && !cluster.status().clustered()) {
            progress.accept(
                    "the cluster's archives and profiles replace those of this node, whose file is kept for seven days");
        }
        return membership.join(member, token, dropData, progress);
    }

    @Override
    public CompletionStage<Void> form(List<NodeAddress> nodes, Consumer<String> progress) {
        return membership.form(nodes, progress);
    }

    @Override
    public List<RemovedNode> removedNodes() {
        return membership.removedNodes();
    }

    @Override
    public CompletionStage<Void> trust(String bundle) {
        return membership.trust(bundle);
    }
}
