package org.trestle.operations.diagnostics;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.runtime.console.Subsystem;

/** Declares the checks of a node's host and process. */
public final class HostCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .install((node, parts) -> parts.checks().forEach(node.hooks()::add))
            .build();

    private HostCapability() {}

    public record Parts(List<Subsystem> checks) {}
}
