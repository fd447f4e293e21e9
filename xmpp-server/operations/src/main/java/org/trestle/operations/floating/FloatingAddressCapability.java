package org.trestle.operations.floating;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Declares the metrics of {@link HalfOpenConnections}, which a node creates before it opens a port. */
public final class FloatingAddressCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .metric(
                    "floating.connections",
                    "Connections at other nodes' floating addresses, which this node would probe if it took over the address.")
            .metric(
                    "floating.probes",
                    "Probes for the half-open connections of lost nodes, by `result`: `sent`, `failed`, or `reused` if a new connection has the endpoints.")
            .metric(
                    "floating.unrecorded",
                    "Connections that no node will probe, because this node has recorded too many.")
            .build();

    private FloatingAddressCapability() {}
}
