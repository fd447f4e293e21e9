package org.trestle.server;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.component.UnmovedComponent;

/**
 * The sessions and connections that still depend on a draining node.
 *
 * @param sessions client sessions, including those that have lost their connection and await resumption
 * @param components component connections
 * @param moving the component that was redirected and has not reached another node yet, or null
 * @param replicating whether other nodes still need this node, either to fetch the state of its sessions or as their
 *     standby until they have replicated to a new one
 * @param unmoved the components that the drain has failed to move
 */
public record DrainProgress(
        int sessions, int components, @Nullable String moving, boolean replicating, List<UnmovedComponent> unmoved) {
    public static final DrainProgress NOTHING = new DrainProgress(0, 0, null, false);

    public DrainProgress(int sessions, int components, @Nullable String moving, boolean replicating) {
        this(sessions, components, moving, replicating, List.of());
    }

    /** Returns whether a component or a session's replica is on its way to another node. */
    public boolean isHandingOver() {
        return moving != null || replicating || has(UnmovedComponent.State.AWAITED);
    }

    /** Returns whether each remaining connection belongs to a component that has reached no other node. */
    public boolean onlyStayingComponents() {
        return components
                <= unmoved.stream().mapToInt(UnmovedComponent::connections).sum();
    }

    public boolean has(UnmovedComponent.State state) {
        return unmoved.stream().anyMatch(each -> each.state() == state);
    }
}
