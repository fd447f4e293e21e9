package org.trestle.cluster.api;

/** Whether a node may act for its clients, according to its clock. */
public enum LeaseState {
    VALID,
    /**
     * The lease has expired, and the node does not know yet whether it was declared lost. It keeps its streams and
     * sessions, but handles no input and exchanges no frames. Only after a pause of the process does this state last.
     */
    IN_DOUBT,
    /** The node is fenced, or is about to be. Other nodes may have taken over its sessions. */
    ENDED
}
