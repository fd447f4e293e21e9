package org.trestle.cluster.liveness;

import java.util.Collection;
import org.trestle.cluster.api.NodeId;

/** The members according to the replicated state. Reads are local, lock-free and thread-safe. */
public interface MemberEpochView {

    /** Returns all members, including this node. */
    Collection<NodeId> members();

    /** Returns the log index at which the node announced its current epoch, or 0 if it never did. */
    long epoch(NodeId node);

    /** Returns whether the member serves no clients, so that nothing needs to wait until it has applied an entry. */
    default boolean isWitness(NodeId node) {
        return false;
    }

    /** Returns the label of the member's site, which may be empty. */
    default String siteOf(NodeId node) {
        return "";
    }

    /** Returns whether the member has an epoch that has not ended. */
    default boolean isUp(NodeId node) {
        return !ended(node, epoch(node));
    }

    /** Returns whether no client is connected to any node. */
    default boolean isIdle() {
        return false;
    }

    /**
     * Returns whether the epoch has ended because the node was declared lost, was removed, or announced a newer epoch.
     */
    boolean ended(NodeId node, long epoch);
}
