package org.trestle.cluster.api;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.trestle.base.address.NodeAddress;

/**
 * The operator's commands for cluster membership. Each is idempotent and, when repeated after a crash at any step,
 * continues where it stopped. Failures are {@link MembershipException}s whose message says what to do next.
 * {@code progress} receives a description of each step as it begins.
 */
public interface Membership {

    /**
     * An invitation to join.
     *
     * @param token the string that the operator copies: the invitation's ID and secret, and the fingerprint of the
     *     cluster's CA
     */
    record Invitation(String token, Instant expires) {
        @Override
        public String toString() {
            return "Invitation[expires=" + expires + "]";
        }
    }

    /** A removed node. Members remember only the most recent ones. */
    record RemovedNode(NodeId id, String name, Instant removed) {}

    /** Turns a stand-alone node into the first member of a cluster. Succeeds if that has already been done. */
    CompletionStage<Void> initialize(Consumer<String> progress);

    /** Creates a token with which one node may join until it expires. The replicated state stores only its hash. */
    CompletionStage<Invitation> invite(Duration validity);

    /**
     * Joins the cluster to which {@code member} belongs. Completes when this node is a voter. If the token is empty,
     * this node authenticates with the certificate that {@link #trust} installed.
     *
     * @param dropData whether rows that only this node has may be discarded; otherwise they make the join fail
     */
    CompletionStage<Void> join(NodeAddress member, String token, boolean dropData, Consumer<String> progress);

    /**
     * Forms a cluster from new nodes that all have the same node list and the same {@linkplain #trust trust bundle}. If
     * one of the listed nodes is already in a cluster, this node joins that cluster. If all report that they are new,
     * the first listed node initializes a cluster. The call fails while no cluster exists to join, and may be retried.
     * It does nothing on a node that is already in a cluster.
     */
    CompletionStage<Void> form(List<NodeAddress> nodes, Consumer<String> progress);

    /**
     * Leaves the cluster. The other members forget this node, which keeps a copy of the tables and continues
     * stand-alone. Without quorum this requires {@code force}, and the node then applies its whole log, including
     * entries not known to be committed.
     *
     * @param stopServing makes this node refuse connections. It is called after all checks have passed, and only if the
     *     cluster has other members, because this node's clients could no longer reach the clients of those members
     */
    CompletionStage<Void> evacuate(
            boolean force, Supplier<CompletionStage<Void>> stopServing, Consumer<String> progress);

    /**
     * Leaves the cluster. This overload is for a node that already refuses client connections, so it takes no callback
     * to stop serving.
     */
    default CompletionStage<Void> evacuate(boolean force, Consumer<String> progress) {
        return evacuate(force, () -> CompletableFuture.completedFuture(null), progress);
    }

    /** Removes another member, which must be down unless {@code force} is set. Succeeds if it was already removed. */
    CompletionStage<Void> remove(NodeId node, boolean force, Consumer<String> progress);

    /** Returns the removed nodes that are still remembered, most recent first. */
    List<RemovedNode> removedNodes();

    /**
     * Installs a bundle of certificates (PEM). A node that holds one of them may join this node's cluster without a
     * token, and this node may join that node's cluster in the same way.
     */
    CompletionStage<Void> trust(String bundle);
}
