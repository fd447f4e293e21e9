package org.trestle.operations.diagnostics;

import org.trestle.admin.capability.Capability;
import org.trestle.operations.diagnostics.doctor.Doctor;
import org.trestle.operations.diagnostics.support.SupportCommands;
import org.trestle.runtime.console.CommandDispatcher;

/** Declares the doctor and support bundles, which cover the capabilities that are installed before them. */
public final class DiagnosticsCapability {
    public static final Capability<SupportCommands.Dependencies> DECLARATION = Capability.builder(
                    SupportCommands.Dependencies.class)
            .commands(
                    "xmpp doctor",
                    Doctor::definitions,
                    node -> new Doctor(node.hooks().subsystems()))
            .commands(
                    "support bundle",
                    SupportCommands::definitions,
                    (node, parts) -> new SupportCommands(
                            new CommandDispatcher(node.hooks().commands()), parts))
            .build();

    private DiagnosticsCapability() {}
}
