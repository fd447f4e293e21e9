package org.trestle.server;

import org.jspecify.annotations.Nullable;

/**
 * The sessions and connections that still depend on a draining node.
 *
 * @param sessions client sessions, including those that have lost their connection and await resumption
 * @param components component connections
 * @param moving the component that was redirected and has not reached another node yet, or null
 * @param replicating whether other nodes still need this node, either to fetch the state of its sessions or as their
 *     standby until they have replicated to a new one
 */
public record DrainProgress(
        int sessions, int components, @Nullable String moving, boolean replicating) {
    public static final DrainProgress NOTHING = new DrainProgress(0, 0, null, false);
}
