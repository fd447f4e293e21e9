package org.trestle.migration;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.feature.imports.MigrationDependencies;

/** Declares the import and export of accounts and their data. */
public final class MigrationCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .commands(
                    "xmpp import, xmpp export",
                    MigrationCommands::definitions,
                    node -> new MigrationCommands(new MigrationDependencies(
                            node.cluster(),
                            node.accounts(),
                            node.settings(),
                            node.store(),
                            node.timers(),
                            node.random())))
            .build();

    private MigrationCapability() {}
}
