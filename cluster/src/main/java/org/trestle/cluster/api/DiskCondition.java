package org.trestle.cluster.api;

/** Whether a node's disks make progress. Nodes exchange the ordinals, so new constants must be appended. */
public enum DiskCondition {
    HEALTHY,
    /** An operation has been blocked for half of the stall timeout. */
    SUSPECTED,
    /** An operation was blocked for the whole stall timeout, and the disk has not worked for that long since. */
    STALLED
}
