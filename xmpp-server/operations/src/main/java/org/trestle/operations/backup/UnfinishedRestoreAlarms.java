package org.trestle.operations.backup;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.DestructiveOperationLock;

/** Raises an alarm for each restore or rollback that was interrupted and has not been repeated. */
public final class UnfinishedRestoreAlarms implements AlarmTracker.Source {
    public static final String RESTORE_UNFINISHED = "restoreUnfinished";

    /** The alarm ends after this time, because an operator who has lost the backup could not clear it otherwise. */
    private static final Duration MAX_AGE = Duration.ofDays(7);

    private record Unfinished(String command, RestoreProgressStore.Progress progress) {
        String describe() {
            return command + " with the backup of " + progress.backupTime();
        }
    }

    private final Cluster cluster;
    private final RestoreProgressStore progress;
    private final InstantSource clock;

    public UnfinishedRestoreAlarms(Cluster cluster, InstantSource clock) {
        this.cluster = cluster;
        this.progress = new RestoreProgressStore(cluster.tables());
        this.clock = clock;
    }

    @Override
    public List<Alarm> now() {
        if (DestructiveOperationLock.isHeld(cluster)) {
            return List.of();
        }
        return unfinished().stream()
                .map(each -> new Alarm(
                        RESTORE_UNFINISHED,
                        each.progress().backupTime(),
                        "error",
                        "a " + each.describe()
                                + " was interrupted, so archives, profiles or uploaded files are missing",
                        "repeat \"backup " + each.command() + "\" with the same file; it continues where it stopped"))
                .toList();
    }

    /** Describes what a new backup lacks, because a restore or a rollback is running or was interrupted. */
    List<String> missingItems() {
        return unfinished().stream()
                .map(each -> "the stored data that an unfinished " + each.describe() + " has yet to restore")
                .toList();
    }

    private List<Unfinished> unfinished() {
        List<Unfinished> all = new ArrayList<>();
        progress.unfinishedRollbacks().forEach(rollback -> all.add(new Unfinished("rollback", rollback)));
        RestoreProgressStore.Progress restore = progress.restore();
        // A restored node forms its cluster only after it has loaded all data.
        if (restore != null
                && restore.stage() != RestoreProgressStore.Stage.DONE
                && !cluster.status().clustered()) {
            all.add(new Unfinished("restore", restore));
        }
        all.removeIf(each -> !each.progress().time().plus(MAX_AGE).isAfter(clock.instant()));
        return all;
    }
}
