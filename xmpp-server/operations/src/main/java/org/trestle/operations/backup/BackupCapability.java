package org.trestle.operations.backup;

import org.trestle.admin.capability.Capability;

/** Declares backups, restores and rollbacks. */
public final class BackupCapability {
    public static final Capability<BackupCommands.Dependencies> DECLARATION = Capability.builder(
                    BackupCommands.Dependencies.class)
            .commands(BackupCommands::definitions, (node, parts) -> new BackupCommands(parts))
            .build();

    private BackupCapability() {}
}
