package org.trestle.cluster.api;

/**
 * The reason why a node stopped serving. Certain causes are declared before inferred ones; if two reports differ, the
 * earlier constant wins.
 */
public enum NodeDownReason {
    /** Its disk was full, so it stopped. */
    DISK_FULL,
    /** It was shut down gracefully. */
    STOPPED,
    /** It is no longer a member. */
    REMOVED,
    /** It detected that its process had been paused, for example on a frozen or overloaded host. */
    STOOD_STILL,
    /** It kept running but could not reach a majority. */
    CUT_OFF,
    /** Its process ended without a graceful shutdown. */
    KILLED,
    /** It stopped responding for a reason that other nodes cannot determine. */
    SILENT
}
