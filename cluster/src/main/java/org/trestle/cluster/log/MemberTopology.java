package org.trestle.cluster.log;

import java.time.Duration;
import org.trestle.cluster.api.NodeId;

/** What the log needs to know about the sites of its members. Thread-safe. */
public interface MemberTopology {
    /** All members are equal and close to each other. */
    MemberTopology FLAT = new MemberTopology() {};

    /** How suitable a member is as the leader, best first. */
    enum LeaderRank {
        /** It serves clients in the site that should have the leader. */
        PREFERRED,
        ORDINARY,
        /** It leads only until another member has its entries. */
        WITNESS
    }

    default LeaderRank rank(NodeId member) {
        return LeaderRank.ORDINARY;
    }

    /**
     * Returns the round-trip time that the log should hide by pipelining. The result is zero if the time is unknown, or
     * if a member cannot keep pipelined batches in order.
     */
    default Duration distance(NodeId member) {
        return Duration.ZERO;
    }

    /** Returns whether a snapshot may replace the commands up to {@code index} on this node. */
    default boolean mayDiscard(long index) {
        return true;
    }
}
