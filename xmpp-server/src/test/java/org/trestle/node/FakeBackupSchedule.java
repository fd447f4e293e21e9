package org.trestle.node;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.cluster.api.Cluster;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.operations.backup.schedule.BackupScheduleCapability;
import org.trestle.operations.backup.schedule.BackupScheduler;
import org.trestle.store.blob.DiskBlobStore;

/** The scheduled backups of a {@link FakeNode}. A directory stands in for every bucket. */
final class FakeBackupSchedule {
    private FakeBackupSchedule() {}

    static BackupScheduleCapability.Parts parts(Cluster cluster, BackupCreator creator, Path data) {
        return new BackupScheduleCapability.Parts(
                new BackupScheduler(new BackupScheduler.Dependencies(
                        cluster,
                        "xmpp1",
                        data,
                        creator,
                        location -> new DiskBlobStore(data.resolve("backup-bucket"), () -> Long.MAX_VALUE),
                        new FrozenTimers(),
                        BoundedExecutors.create("scheduled-backup", 1, 64),
                        new SimpleMeterRegistry())),
                Runnable::run);
    }
}
