package org.trestle.cluster.api;

/**
 * The reason why a node stopped serving. Causes that are known for certain are declared before those that are only
 * inferred. If two reports about the same event differ, the constant that is declared first takes precedence.
 */
public enum NodeDownReason {
    /** The node stopped because its disk was full. */
    DISK_FULL,
    /** The node gave up its clients because its disk made no progress. */
    DISK_STALLED,
    /** The node gave up its clients because one of its threads made no progress. */
    THREAD_STUCK,
    /** The node gave up its clients because it could not exchange data with another node. */
    LINK_BROKEN,
    /** The node was shut down gracefully. */
    STOPPED,
    /** The node is no longer a member. */
    REMOVED,
    /** The node detected that its process had been paused, for example on a frozen or overloaded host. */
    STOOD_STILL,
    /** The node kept running but could not reach a majority. */
    CUT_OFF,
    /** The node's process ended without a graceful shutdown. */
    KILLED,
    /** The node stopped responding for a reason that other nodes cannot determine. */
    SILENT
}
