package org.trestle.operations.backup;

import org.trestle.admin.capability.Capability;

/** Declares backups, restores and rollbacks. */
public final class BackupCapability {
    public static final Capability<BackupCommands.Dependencies> DECLARATION = Capability.builder(
                    BackupCommands.Dependencies.class)
            .commands(BackupCommands::definitions, (node, parts) -> new BackupCommands(parts))
            .alarm(
                    UnfinishedRestoreAlarms.RESTORE_UNFINISHED,
                    "A restore or a rollback was interrupted, so archives, profiles or uploaded files are missing until it is repeated.")
            .build();

    private BackupCapability() {}
}
