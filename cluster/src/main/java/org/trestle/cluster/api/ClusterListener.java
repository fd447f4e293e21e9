package org.trestle.cluster.api;

import java.time.Duration;

/**
 * Receives cluster events as this node observes them. Each node observes them slightly differently, and the events in
 * the log are replayed after a restart. Called on cluster threads; must not block.
 */
public interface ClusterListener {
    /** A new leader was elected, or the same leader was re-elected. */
    default void elected(Election election) {}

    /** A member started serving. {@code epoch} identifies this period on all nodes. */
    default void nodeUp(NodeId node, String name, long epoch) {}

    /** A member stopped serving. {@code ago} is the time since the last contact with it. */
    default void nodeDown(NodeId node, String name, long epoch, NodeDownReason reason, Duration ago) {}
}
