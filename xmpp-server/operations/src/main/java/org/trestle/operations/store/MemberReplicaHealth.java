package org.trestle.operations.store;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.NodeId;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreHealth;

/**
 * The health of one member's replica of the store of archives and profiles.
 *
 * @param health null if the member did not answer
 */
record MemberReplicaHealth(NodeId id, String name, @Nullable StoreHealth health) {

    /** Queries every member that is up for the health of its store. The returned stage never fails. */
    static CompletionStage<List<MemberReplicaHealth>> survey(Cluster cluster, ReplicatedStore store) {
        return MemberQuery.servers(cluster.members())
                .withoutWaitingForDownMembers()
                .ask(store::health)
                .thenApply(replies -> replies.map(
                        answer -> new MemberReplicaHealth(answer.id(), answer.name(), answer.value()),
                        missing -> new MemberReplicaHealth(missing.id(), missing.name(), null)));
    }

    /** Returns the names of these members, separated by commas. */
    static String names(Cluster cluster, Set<NodeId> members) {
        List<ClusterStatus.Peer> peers = cluster.status().peers();
        return peers.stream()
                .filter(peer -> members.contains(peer.id()))
                .map(peer -> peer.uniqueName(peers))
                .collect(Collectors.joining(", "));
    }

    boolean isComplete() {
        return health != null && health.isComplete();
    }

    /** Returns the state as operators see it. */
    String state() {
        if (health == null) {
            return "no answer";
        }
        return switch (health.state()) {
            case COMPLETE -> "complete";
            case CATCHING_UP -> "catching up";
            case FAILED -> "failed";
            case DAMAGED -> "damaged";
        };
    }
}
