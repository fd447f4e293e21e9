package org.trestle.operations.backup.schedule;

import java.util.concurrent.Executor;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.admin.settings.BucketOptions;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.cluster.api.Cluster;
import org.trestle.operations.backup.BackupCreator;

/** Registers scheduled backups with the node. */
public final class BackupScheduleCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "backup schedule",
                    BackupScheduleCommands::definitions,
                    (node, parts) -> new BackupScheduleCommands(parts.scheduler(), parts.queries()))
            .install(BackupScheduleCapability::install)
            .settings(BackupScheduleSections::all)
            .liveTable("backup-schedule", "A restored cluster must not delete the backups of the original one.")
            .secret(StoredSecret.of(
                            "backup-schedule",
                            "set a new passphrase and access key with \"backup schedule set\"; the old passphrase still opens the existing backups",
                            "backup-schedule")
                    .inRows(row -> row.key().equals("schedule")))
            .metric(
                    "backup.age",
                    "Time since the latest complete scheduled backup began, or since the schedule was set if there is none; 0 without a schedule.")
            .alarm(
                    BackupAgeAlarm.BACKUP_TOO_OLD,
                    "Backups are scheduled, but the latest complete one is older than the allowed age.")
            .alarm(
                    LatestBackupMonitor.BACKUP_MISSING,
                    "No reachable node finds the latest complete scheduled backup in its directory or bucket.")
            .build();

    private BackupScheduleCapability() {}

    /** @param queries inspects the destination; it has its own threads, because a network file system can block them */
    public record Parts(BackupScheduler scheduler, Executor queries) {}

    public static BackupScheduler scheduler(NodeContext node, BackupCreator creator) {
        return new BackupScheduler(new BackupScheduler.Dependencies(
                node.cluster(),
                node.config().node().name(),
                node.config().data(),
                creator,
                BucketOptions::connect,
                node.timers(),
                BoundedExecutors.create("scheduled-backup", 1, 1),
                node.metrics()));
    }

    private static void install(NodeContext node) {
        Cluster cluster = node.cluster();
        NodeHooks hooks = node.hooks();
        hooks.addAlarms(new BackupAgeAlarm(cluster.tables(), node.timers()::now));
        hooks.addAlarms(hooks.executor(BackupScheduleCommands.class));
        hooks.addSecrets(new BackupScheduleStore(cluster.tables())::secrets);
    }
}
