package org.trestle.operations.drain;

import java.util.function.BooleanSupplier;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.runtime.console.DiagnosticFinding.Layer;

/** Declares the drains of nodes and of sites, and the restart slot. */
public final class DrainCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands("node", DrainCommands::definitions, (node, parts) -> new DrainCommands(parts.drain()))
            .commands("node", RestartSlotCommands::definitions, DrainCapability::restartSlot)
            .commands(
                    "site",
                    SiteDrainCommands::definitions,
                    (node, parts) -> new SiteDrainCommands(siteDrain(node, parts)))
            .liveTable("draining", "It names nodes, and a restored cluster has new ones.")
            .alarm(DrainAlarms.SITE_DRAINING, "An operator has drained a site for maintenance. `about` is the site.")
            .alarm(
                    DrainAlarms.PEER_DRAINING,
                    Layer.CLUSTER,
                    "An operator has drained a node, and it does not accept connections.")
            .alarm(
                    RestartMonitor.RESTART_BLOCKED,
                    Layer.CLUSTER,
                    "A node has lost a service in its restart, has not returned, or holds the restart slot without progress. No other node gets the slot.")
            .build();

    private DrainCapability() {}

    /** @param isStoreComplete whether this node's copy of the store is complete */
    public record Parts(
            NodeDrain drain,
            RestartMonitor restarts,
            RestartSlotCommands.StartCheck startCheck,
            BooleanSupplier isStoreComplete) {}

    private static RestartSlotCommands restartSlot(NodeContext node, Parts parts) {
        return new RestartSlotCommands(
                node.cluster(),
                node.timers(),
                parts.restarts(),
                () -> {
                    parts.drain().requireMovableAddressesForRestart();
                    parts.startCheck().require();
                },
                () -> parts.drain().hasResumedStandbyRole()
                        && parts.isStoreComplete().getAsBoolean(),
                node.hooks()::subsystems);
    }

    private static SiteDrain siteDrain(NodeContext node, Parts parts) {
        return new SiteDrain(
                new SiteDrain.Dependencies(node.cluster(), parts.drain(), node.hooks(), node.timers(), node.metrics()));
    }
}
