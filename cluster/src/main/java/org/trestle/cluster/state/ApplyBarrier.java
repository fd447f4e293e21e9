package org.trestle.cluster.state;

import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.trestle.cluster.api.NodeId;

/** Waits until the other nodes have applied the log up to a given index. */
@FunctionalInterface
public interface ApplyBarrier {

    /**
     * Like {@link #awaitAppliedEverywhere(long)}, but also waits for the node that previously owned the JID or
     * component, even if it is unreachable. That node acts as the owner until it has applied the entry or stopped
     * serving, so completing earlier would allow two owners at once.
     */
    default CompletionStage<Void> awaitAppliedEverywhere(long index, NodeId owner) {
        return awaitAppliedEverywhere(index);
    }

    /** Like {@link #awaitAppliedEverywhere(long)}, but also waits for the slow or silent members that match {@code evenIfSlow}. */
    default CompletionStage<Void> awaitAppliedEverywhere(long index, Predicate<NodeId> evenIfSlow) {
        return awaitAppliedEverywhere(index);
    }

    /** See {@link org.trestle.cluster.api.Tables#awaitAppliedBy}. */
    default CompletionStage<Void> awaitAppliedBy(long index, Predicate<NodeId> isRequired) {
        return awaitAppliedEverywhere(index, isRequired);
    }

    /**
     * Completes when this node and every other reachable member have applied the entry at {@code index} and notified
     * their listeners. Fails with {@link org.trestle.cluster.api.ClusterUnavailableException} if this node loses quorum
     * in the meantime.
     *
     * <p>The implementation decides how long to wait for an unreachable member. Waiting until the member is declared
     * lost guarantees that two nodes never serve the same JID. A shorter wait lets logins complete sooner.
     */
    CompletionStage<Void> awaitAppliedEverywhere(long index);
}
