package org.trestle.feature.edge.admin;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.link.LinkFailure;
import org.trestle.feature.edge.link.LinkState;

/**
 * A snapshot of everything that the cluster knows about one edge proxy.
 *
 * @param link the state of this node's link to the edge
 * @param tunnels the state of each responding node's link to the edge
 * @param report the edge's own status report; null if this node's link is down
 */
public record EdgeStatusSnapshot(
        LinkState link, List<Tunnel> tunnels, @Nullable EdgeStatusReport report) {
    /**
     * The state of one node's link to an edge proxy.
     *
     * @param accepting whether the node accepts new clients
     * @param age the time since the link came up or went down
     * @param failure the latest failure; null if there was none
     */
    public record Tunnel(
            String node,
            boolean up,
            boolean accepting,
            Duration age,
            Duration roundTrip,
            int clients,
            @Nullable LinkFailure failure) {

        /**
         * Returns the reason why the link to the edge proxy is down. The text completes a sentence that begins with
         * "the tunnel".
         */
        String problem() {
            return failure == null ? "is still being opened" : failure.description();
        }
    }

    /** The overall state of the links between the nodes and one edge proxy. */
    public enum State {
        /** Every node that responded to the query is connected to the edge proxy. */
        UP,
        /** Some nodes are not connected to the edge proxy. */
        DEGRADED,
        DRAINING,
        /** No node is connected to the edge proxy. */
        DOWN;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public EdgeRecord edge() {
        return link.edge();
    }

    public State state() {
        if (tunnels.stream().noneMatch(Tunnel::up)) {
            return State.DOWN;
        }
        if (edge().draining()) {
            return State.DRAINING;
        }
        return tunnels.stream().allMatch(Tunnel::up) ? State.UP : State.DEGRADED;
    }

    /** Returns whether the edge accepts new clients. */
    public boolean isServing() {
        return !edge().draining() && tunnels.stream().anyMatch(tunnel -> tunnel.up() && tunnel.accepting());
    }

    public int clients() {
        return tunnels.stream().mapToInt(Tunnel::clients).sum();
    }
}
