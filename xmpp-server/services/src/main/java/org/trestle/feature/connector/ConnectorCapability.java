package org.trestle.feature.connector;

import java.util.List;
import java.util.function.Supplier;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.cluster.api.TableKind;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.ports.NodeListQuery;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.placement.Pools;

/** Registers the support for connectors, and the monitoring of components, with the node. */
public final class ConnectorCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .feature(NodeListFeature::new)
            .feature(ProgramReportFeature::new)
            .install(ConnectorCapability::install)
            .commands(
                    "connector init",
                    ConnectorCommands::definitions,
                    (node, parts) -> new ConnectorCommands(
                            node.cluster(), node.callBridges(), node.config().data(), parts.nodes()))
            // A restored cluster must raise the alarm for a bridge that does not return.
            .table(MissingComponentAlarms.TABLE, TableKind.DURABLE_STATE)
            .liveTable("connector-leases", "A lease belongs to a connection. Each connector asks for a new one.")
            .metric(
                    "xmpp.component.missing",
                    "1 if a call bridge or gateway that was connected has been missing for 30 s, and otherwise 0, by `name` and `bridge`.")
            .metric(
                    "xmpp.pool.calls",
                    "The calls on an instance of a pool, by `bridge` and `connector`. It is updated every 5 s.")
            .metric("xmpp.pool.participants", "The participants of those calls, by `bridge` and `connector`.")
            .metric(
                    "xmpp.pool.state",
                    "1 for the present `state` of an instance of a pool, and 0 for the others, by `bridge` and `connector`.")
            .alarm(
                    MissingComponentAlarms.TYPE,
                    "A call bridge or gateway that was connected has had no connection to any node for 30 s. `about` is its name.")
            .alarm(
                    UnresponsiveProgramAlarms.TYPE,
                    "A program behind a connector has stopped answering. If it has lost its lease, the alarm ends when it returns, or after 15 minutes. `about` is its address, followed in a pool by its instance.")
            .alarm(
                    MissingStandbyAlarms.TYPE,
                    "A call bridge, gateway or service account that has had a standby has been without one for 30 s, or a pool has only one of its instances left. `about` is its address.")
            .alarm(
                    NameConflictAlarms.TYPE,
                    "For 30 s, two connectors have had one name, two programs have replaced each other at one connector, or a program has been connected directly beside the holder of a lease. `about` is the address, followed in the first two cases by the connector's name.")
            .alarm(
                    PoolOutageAlarms.POOL_UNAVAILABLE,
                    Layer.LOGIN,
                    "A pool has been unable to serve a new call for 15 s: its instances are drained, gone, not working or refuse all calls, or the state is full.",
                    HealthCheckCategory.BRIDGES)
            .alarm(
                    WaitingRoomAlarms.TYPE,
                    "Rooms of a pool have been unavailable for 15 s, because their home is absent or drained, and no other instance can get all of their settings. `about` is the pool's address, followed by that instance.")
            .build();

    private ConnectorCapability() {}

    /** @param notes supplies what this node has observed about its connectors */
    public record Parts(NodeListQuery nodes, Supplier<List<ConnectorNote>> notes) {}

    private static void install(NodeContext node, Parts parts) {
        MissingComponentAlarms missing = new MissingComponentAlarms(
                node.cluster(), node.callBridges(), node.settings()::domainNames, node.timers(), node.metrics());
        node.hooks().addAlarms(missing);
        Pools pools = Pools.of(node.cluster(), node.callBridges(), node.timers());
        node.hooks().addAlarms(new UnresponsiveProgramAlarms(pools.leases(), node.timers()));
        node.hooks().addAlarms(new MissingStandbyAlarms(pools, node.timers()));
        node.hooks().addAlarms(new PoolOutageAlarms(pools, node.callBridges(), node.settings()::domainNames));
        node.hooks().addAlarms(new WaitingRoomAlarms(pools, node.callBridges(), node.settings()::domainNames));
        node.hooks().addAlarms(new NameConflictAlarms(pools, parts.notes()));
        node.hooks().closeWithNode("the metrics of pools", new PoolMetrics(pools, node.metrics()));
        node.hooks().closeWithNode("the record of components", missing);
    }
}
