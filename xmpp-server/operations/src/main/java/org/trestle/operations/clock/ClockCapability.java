package org.trestle.operations.clock;

import org.trestle.admin.capability.Capability;
import org.trestle.cluster.api.ClusterTime;
import org.trestle.store.replica.FutureDateRepair;

/** Declares the checks and repairs of the cluster time. */
public final class ClockCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    ClockCommands::definitions,
                    (node, parts) -> new ClockCommands(node.cluster(), parts.time(), parts.repair()))
            .build();

    private ClockCapability() {}

    public record Parts(ClusterTime time, FutureDateRepair repair) {}
}
