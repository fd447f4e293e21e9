package org.trestle.operations.backup;

import org.trestle.admin.capability.Capability;

/** Declares backups, restores and rollbacks. */
public final class BackupCapability {
    public static final Capability<BackupCommands.Dependencies> DECLARATION = Capability.builder(
                    BackupCommands.Dependencies.class)
            .commands(
                    "backup",
                    BackupCommands::definitions,
                    (node, parts) -> new BackupCommands(parts, node.hooks()::outsideContacts))
            .install((node, parts) -> node.hooks()
                    .addAlarms(() -> TrialIsolation.alarms(node.cluster().tables())))
            .liveTable(".restore", "It describes the restore that has created one cluster.")
            .liveTable(
                    "of-account.restoring",
                    "It marks the accounts of an unfinished rollback, and the backup lists their data as missing.")
            .liveTable(
                    "of-room.restoring",
                    "It marks the rooms of an unfinished rollback, and the backup lists their data as missing.")
            .alarm(
                    UnfinishedRestoreAlarms.RESTORE_UNFINISHED,
                    "A restore or a rollback was interrupted, so archives, profiles or uploaded files are missing until it is repeated.")
            .alarm(
                    TrialIsolation.TRIAL_RESTORE,
                    "The cluster was restored with `--trial`, so it contacts nothing outside itself, and is unfit for real use.")
            .build();

    private BackupCapability() {}
}
