package org.trestle.xmpp.server;

import org.jspecify.annotations.Nullable;

/**
 * The sessions and connections that still depend on a draining node.
 *
 * @param sessions client sessions, including detached ones
 * @param components component connections
 * @param moving the component that was redirected and has not reached another node yet, or null
 * @param replicating whether other nodes are still restoring sessions of this draining node, or replicating their own to a
 *     new standby
 */
public record DrainProgress(
        int sessions, int components, @Nullable String moving, boolean replicating) {
    public static final DrainProgress NOTHING = new DrainProgress(0, 0, null, false);
}
