package org.trestle.operations.clock;

import org.trestle.admin.capability.Capability;
import org.trestle.cluster.api.ClusterTime;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.store.replica.FutureDateRepair;

/** Declares the checks and repairs of the cluster time. */
public final class ClockCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "xmpp clock",
                    ClockCommands::definitions,
                    (node, parts) -> new ClockCommands(node.cluster(), parts.time(), parts.repair()))
            .alarm(
                    ClockAlarms.CLOCK_OFF,
                    Layer.MACHINE,
                    "The clock of a node differs from the clocks of the other nodes.")
            .alarm(
                    ClockAlarms.CLOCK_JUMPED,
                    Layer.MACHINE,
                    "The majority of the clocks has jumped. Nothing is deleted because of the jump until it is confirmed.")
            .alarm(
                    ClockAlarms.STORE_TIME_AHEAD,
                    Layer.MACHINE,
                    "Messages are archived with a date in the future, because a clock was once ahead.")
            .build();

    private ClockCapability() {}

    public record Parts(ClusterTime time, FutureDateRepair repair) {}
}
