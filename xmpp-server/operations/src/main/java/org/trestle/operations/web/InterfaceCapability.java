package org.trestle.operations.web;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.runtime.console.Subsystem;

/** Declares the interfaces through which other hosts reach the commands and routes: HTTPS, the edge tunnels, the shared port and SSH. */
public final class InterfaceCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .install((node, parts) -> parts.listeners().forEach(node.hooks()::add))
            .build();

    private InterfaceCapability() {}

    /** @param listeners the interfaces, in the order in which they start */
    public record Parts(List<Subsystem> listeners) {}
}
