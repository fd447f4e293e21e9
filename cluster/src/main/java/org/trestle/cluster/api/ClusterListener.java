package org.trestle.cluster.api;

import java.time.Duration;

/**
 * Receives cluster events as this node observes them. Each node observes them slightly differently, and the events in
 * the log are replayed after a restart. The methods are called on cluster threads and must not block.
 */
public interface ClusterListener {
    /** A new leader was elected, or the same leader was re-elected. */
    default void elected(ObservedLeaderChange election) {}

    /**
     * Called when a member starts serving clients. {@code epoch} identifies this period of service, which lasts until
     * the member stops serving, and is the same on all nodes.
     */
    default void nodeUp(NodeId node, String name, long epoch) {}

    /** A member stopped serving. {@code ago} is the time since the last contact with it. */
    default void nodeDown(NodeId node, String name, long epoch, NodeDownReason reason, Duration ago) {}
}
