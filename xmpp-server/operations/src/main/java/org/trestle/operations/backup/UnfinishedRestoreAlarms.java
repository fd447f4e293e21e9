package org.trestle.operations.backup;

import java.util.ArrayList;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.shell.ConsoleException;

/** Raises an alarm for each restore or rollback that was interrupted and has not been repeated. */
public final class UnfinishedRestoreAlarms implements AlarmTracker.Source {
    public static final String RESTORE_UNFINISHED = "restoreUnfinished";

    private record Unfinished(String command, RestoreProgressStore.Progress progress) {
        String describe() {
            return command + " with the backup of " + progress.backupTime();
        }

        String missingItem() {
            return "the stored data that an unfinished " + describe() + " has yet to restore";
        }
    }

    private final Cluster cluster;
    private final RestoreProgressStore progress;

    public UnfinishedRestoreAlarms(Cluster cluster) {
        this.cluster = cluster;
        this.progress = new RestoreProgressStore(cluster.tables());
    }

    @Override
    public List<Alarm> now() {
        if (DestructiveOperationLock.isHeld(cluster)) {
            return List.of();
        }
        return unfinished().stream()
                .map(
                        each -> new Alarm(
                                RESTORE_UNFINISHED,
                                each.progress().backupTime(),
                                "error",
                                "a " + each.describe()
                                        + " was interrupted, so archives, profiles or uploaded files are missing",
                                "repeat \"backup " + each.command()
                                        + "\" with the same file; it continues where it stopped. If that file is lost, accept the loss: take a new backup, and roll back to it"))
                .toList();
    }

    /** Returns whether stored data may be missing, because a restore or a rollback is running or was interrupted. */
    public boolean isUnfinished() {
        return !unfinished().isEmpty();
    }

    /** Describes what a new backup lacks, because a restore or a rollback is running or was interrupted. */
    List<String> missingItems() {
        return unfinished().stream().map(Unfinished::missingItem).toList();
    }

    /** Ends the unfinished restores and rollbacks that have one of these {@link #missingItems}. Blocks. */
    void abandon(List<String> items) throws ConsoleException {
        for (Unfinished each : unfinished()) {
            RestoreProgressStore.Progress reached = each.progress();
            if (!items.contains(each.missingItem())) {
                continue;
            }
            if (each.command().equals("rollback")) {
                progress.finishRollback(reached.backup());
            } else {
                progress.recordRestore(new RestoreProgressStore.Progress(
                        reached.backup(), RestoreProgressStore.Stage.DONE, reached.time()));
            }
        }
    }

    private List<Unfinished> unfinished() {
        List<Unfinished> all = new ArrayList<>();
        progress.unfinishedRollbacks().forEach(rollback -> all.add(new Unfinished("rollback", rollback)));
        RestoreProgressStore.Progress restore = progress.restore();
        if (restore != null && restore.stage() != RestoreProgressStore.Stage.DONE) {
            all.add(new Unfinished("restore", restore));
        }

        return all;
    }
}
