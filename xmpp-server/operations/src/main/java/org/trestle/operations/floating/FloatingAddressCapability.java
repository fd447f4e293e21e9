package org.trestle.operations.floating;

import org.trestle.admin.capability.Capability;
import org.trestle.cluster.api.TableKind;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.ports.FloatingAddressStore;

/** Declares the supervision of floating addresses, and the metrics of {@link HalfOpenConnections}, which a node creates before it opens a port. */
public final class FloatingAddressCapability {
    public static final Capability<FloatingAddressMonitor> DECLARATION = Capability.builder(
                    FloatingAddressMonitor.class)
            .commands(
                    "xmpp cluster forget-address",
                    FloatingAddressCommands::definitions,
                    (node, monitor) -> new FloatingAddressCommands(node.cluster(), monitor))
            .install((node, monitor) -> {
                node.hooks().add(monitor);
                node.hooks().addAlarms(monitor);
            })
            .table(FloatingAddressStore.TABLE, TableKind.DURABLE_STATE)
            .alarm(
                    FloatingAddressHealth.UNAVAILABLE,
                    Layer.CLUSTER,
                    "No running node has a floating address, or the node that has it accepts no clients. `about` is the address.")
            .alarm(
                    FloatingAddressHealth.DUPLICATE,
                    Layer.CLUSTER,
                    "Several machines have the same floating address, usually because a firewall drops VRRP. `about` is the address.")
            .alarm(
                    FloatingAddressHealth.UNPROTECTED,
                    Layer.CLUSTER,
                    "No other machine can take over a floating address, or a node's machine runs no keepalived. `about` is the address or the node.")
            .metric(
                    "floating.connections",
                    "Connections at other nodes' floating addresses, which this node would probe if it took over the address.")
            .metric(
                    "floating.probes",
                    "Probes for half-open connections at addresses that have moved here, by `result`: `sent`, even if a NAT or firewall drops it; `failed`; or `reused` if a new connection has the endpoints.")
            .metric(
                    "floating.unrecorded",
                    "Connections that no node will probe, because this node has recorded too many.")
            .build();

    private FloatingAddressCapability() {}
}
