package org.trestle.cluster.api;

/** A node's role in its cluster, as shown to the operator. */
public enum NodeRole {
    LEADER,
    FOLLOWER,
    /** The node knows no leader at the moment, but its lease is still valid. */
    CANDIDATE,
    /** The node has not heard from a quorum for the lease time and has fenced itself. */
    NO_QUORUM,
    /** The node is joining and does not vote yet. */
    JOINING
}
