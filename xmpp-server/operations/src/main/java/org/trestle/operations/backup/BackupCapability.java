package org.trestle.operations.backup;

import static org.trestle.cluster.api.TableKind.LIVE_STATE;

import org.trestle.admin.capability.Capability;

/** Declares backups, restores and rollbacks. */
public final class BackupCapability {
    public static final Capability<BackupCommands.Dependencies> DECLARATION = Capability.builder(
                    BackupCommands.Dependencies.class)
            .commands(BackupCommands::definitions, (node, parts) -> new BackupCommands(parts))
            // The progress of a restore, and the accounts and rooms whose stored data a rollback has yet to restore.
            .table(".restore", LIVE_STATE)
            .table("of-account.restoring", LIVE_STATE)
            .table("of-room.restoring", LIVE_STATE)
            .alarm(
                    UnfinishedRestoreAlarms.RESTORE_UNFINISHED,
                    "A restore or a rollback was interrupted, so archives, profiles or uploaded files are missing until it is repeated.")
            .build();

    private BackupCapability() {}
}
