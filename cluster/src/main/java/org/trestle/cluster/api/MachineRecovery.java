package org.trestle.cluster.api;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.base.address.NodeAddress;

/**
 * The operator's commands for a cluster whose machines were restored or moved. They need no quorum. Failures are
 * {@link MembershipException}s whose message says what to do next.
 */
public interface MachineRecovery {
    /**
     * Ends a {@link HistoryFork} in favor of this node's history. If this node has a quorum, its cluster continues to
     * serve; otherwise it starts a new cluster from its log. Completes when the other nodes have joined.
     */
    CompletionStage<Void> keepHistory(Consumer<String> progress);

    /**
     * Makes this node reach members at these addresses, until the cluster has recorded them. Completes with those other
     * members that answer there.
     */
    CompletionStage<Set<NodeId>> relocate(Map<NodeId, NodeAddress> addresses);
}
