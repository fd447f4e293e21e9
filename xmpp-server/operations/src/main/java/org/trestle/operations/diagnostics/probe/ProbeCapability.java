package org.trestle.operations.diagnostics.probe;

import org.trestle.admin.capability.Capability;

/** Declares the probes of a call bridge's connection and of the nodes' ports. */
public final class ProbeCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "probe callbridge",
                    ProbeCommands::definitions,
                    (node, parts) -> new ProbeCommands(node.callBridges(), parts.bridges(), parts.ports()))
            .build();

    private ProbeCapability() {}

    public record Parts(BridgeProbe bridges, PortProbe ports) {}
}
