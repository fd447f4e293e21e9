package org.trestle.admin.ssh;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import org.trestle.admin.capability.Capability;

/** Declares the operators' access over SSH. The listener starts with the other interfaces, after all commands exist. */
public final class SshCapability {
    public static final Capability<SshCommands.Dependencies> DECLARATION = Capability.builder(
                    SshCommands.Dependencies.class)
            .commands("user", SshCommands::definitions, (node, parts) -> new SshCommands(parts))
            .table("operators.ssh", CONFIGURATION)
            .build();

    private SshCapability() {}
}
