package org.trestle.operations.store;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreVerification;

/**
 * Wraps {@link Membership}, and refuses to remove a member while the other members still need to copy message archives
 * or uploaded files from it. It also refuses a join that would discard this node's own records. The methods that
 * change the membership block while they verify the stored data.
 */
public final class MemberRemovalGuard implements Membership {
    private final Membership membership;
    private final Cluster cluster;
    private final ReplicatedStore store;
    private final ToLongFunction<NodeId> soleCopies;

    /**
     * Wraps {@code membership}.
     *
     * @param soleCopies returns the number of uploaded files whose only intact copy is on the given member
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
        return removeChecked(cluster.self(), force, progress, () -> membership.evacuate(force, stopServing, progress));
    }

    @Override
    public CompletionStage<Void> remove(NodeId node, boolean force, Consumer<String> progress) {
        return removeChecked(node, force, progress, () -> membership.remove(node, force, progress));
    }

    /** Runs the check and the removal under the cluster's lock, unless there is no quorum or nobody to rely on. */
    private CompletionStage<Void> removeChecked(
            NodeId leaving, boolean force, Consumer<String> progress, Supplier<CompletionStage<Void>> removal) {
        if (cluster.status().peers().size() == 1 || !hasQuorum()) {
            return check(leaving, force, progress).thenCompose(allowed -> removal.get());
        }
        try {
            DestructiveOperationLock.run(cluster, "xmpp cluster remove", leaving, () -> {
                Await.membership(check(leaving, force, progress));
                DestructiveOperationLock.pin(cluster);
                Await.membership(removal.get());
                return true;
            });
            return CompletableFuture.completedFuture(null);
        } catch (ConsoleException | IOException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    private boolean hasQuorum() {
        try {
            if (cluster.serving()) {
                Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
                return true;
            }
            return false;
        } catch (ConsoleException lost) {
            return false;
        }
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
        ClusterStatus status = cluster.status();
        if (!force
                && status.peers().size() > 1
                && status.servers().stream().allMatch(server -> server.id().equals(leaving))) {
            return CompletableFuture.failedFuture(new MembershipException(
                    "only witnesses would remain, and they serve no clients and have no store. Remove them first, or"
                            + " repeat the command with --force"));
        }
        long files = soleCopies.applyAsLong(leaving);
        if (files > 0) {
            String risk = "the member that leaves has the only copy of " + files + " uploaded "
                    + (files == 1 ? "file" : "files");
            if (!force) {
                return CompletableFuture.failedFuture(
                        new MembershipException(
                                risk + (isUp(leaving) ? ". Wait" : ". Start it, and wait")
                                        + " until \"xmpp upload status\" shows no files with too few copies, or repeat the command with --force"));
            }
            progress.accept("WARNING: " + risk);
        }
        if (store.head() == null) {
            return CompletableFuture.completedFuture(null);
        }
        String doubt = verify(leaving, force, progress);
        if (doubt != null) {
            String risk = doubt + ", so the member that leaves may have records that the others lack";
            if (!force) {
                return CompletableFuture.failedFuture(new MembershipException(
                        risk + ". Follow \"xmpp alarms\" to repair the copies, or repeat the command with --force"));
            }
            progress.accept("WARNING: " + risk);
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

    /**
     * Verifies the copies, so that the health that the members report next is current. Returns why they may differ,
     * or null if they do not. Forcing the removal of a member that is down skips this, because its result could not change the outcome.
     */
    private @Nullable String verify(NodeId leaving, boolean force, Consumer<String> progress) {
        List<ClusterStatus.Peer> peers = cluster.status().servers();
        if (!cluster.serving()
                || peers.size() == 1
                || peers.stream().noneMatch(peer -> peer.id().equals(leaving))
                || (force && !isUp(leaving))
                || !store.health().isComplete()) {
            return null;
        }
        try {
            StoreVerification result = new StoreVerifier(store).verify(progress);
            return result.damage() != null || result.differing().isEmpty()
                    ? null
                    : "the store of this node differs from the copy on "
                            + MemberReplicaHealth.names(cluster, result.differing());
        } catch (ConsoleException failure) {
            return "the store could not be verified (" + failure.getMessage() + ")";
        }
    }

    private boolean isUp(NodeId member) {
        return cluster.status().peers().stream().anyMatch(peer -> peer.id().equals(member) && peer.up());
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
        LatestStoreWritePosition head = store.head();
        if (head != null && !cluster.status().clustered()) {
            // Records from before this node left a cluster are still in that cluster, so only later ones count.
            long own = dropData ? 0 : countRecordsAfter(head.forkBoundary());
            if (own > 0) {
                return CompletableFuture.failedFuture(new MembershipException("joining would permanently delete "
                        + DataLoss.of(
                                        own,
                                        "archived message or profile record",
                                        "archived messages and profile records")
                                .describe()
                        + " that only this node has. Nothing was changed; save them with \"xmpp export\" if you need them,"
                        + " and repeat the command with --drop-data"));
            }
            progress.accept(
                    "the cluster's archives and profiles replace those of this node, whose file is kept for seven days");
        }
        return membership.join(member, token, dropData, progress);
    }

    /** Returns 0 if the store cannot be read, so that joining remains a way to replace a failed store. */
    private long countRecordsAfter(long sequence) {
        return store.locally(copy -> copy.engine().countAfter(sequence), 0L)
                .exceptionally(unreadable -> 0L)
                .toCompletableFuture()
                .join();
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
