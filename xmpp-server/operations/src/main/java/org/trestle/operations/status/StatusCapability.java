package org.trestle.operations.status;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;

/** Declares {@code trestle status}, which combines the commands of the cluster, the call bridges and the alarms. */
public final class StatusCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .commands(
                    "status",
                    StatusCommand::definitions,
                    node -> StatusCommand.of(
                            node.cluster(), node.hooks(), node.options().chosenPorts()))
            .build();

    private StatusCapability() {}
}
