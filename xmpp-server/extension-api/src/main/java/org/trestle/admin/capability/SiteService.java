package org.trestle.admin.capability;

/**
 * An edge or a call bridge, as this node sees it.
 *
 * @param site its site label; empty if it has none, or if this node has not reached it since the node's start
 * @param up whether it is connected
 * @param draining whether it takes no new clients or calls, because it or its site is being drained
 */
public record SiteService(Kind kind, String name, String site, boolean up, boolean draining) {
    /** The programs that run beside the nodes. */
    public enum Kind {
        EDGE,
        CALL_BRIDGE
    }
}
