package org.trestle.operations.backup.schedule;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.operations.backup.schedule.BackupScheduleStore.State;
import org.trestle.operations.backup.schedule.DestinationInspector.Presence;

/** Checks that the latest complete backup still exists, and raises an alarm while it does not. Thread-safe. */
final class LatestBackupMonitor implements AlarmTracker.Source {
    static final String BACKUP_MISSING = "backupMissing";

    private static final Duration DIRECTORY_INTERVAL = Duration.ofSeconds(10);

    /** Each request to a bucket may cost money. */
    private static final Duration BUCKET_INTERVAL = Duration.ofMinutes(5);

    /** What was found for the backup that the state names as the latest complete one. */
    record Finding(String name, String destination, Presence presence) {
        /** Returns why the backup cannot be used, or null if nothing suggests that. */
        @Nullable
        String loss() {
            if (!presence.isGone()) {
                return null;
            }
            return "the latest complete backup, " + name + ", is missing from " + destination + "; it was not found by "
                    + String.join(", ", presence.lacking())
                    + (presence.silent().isEmpty()
                            ? ""
                            : ", and " + String.join(", ", presence.silent()) + " did not respond");
        }

        @Nullable
        String unshared() {
            return presence.isUnshared()
                    ? destination + " is not shared: the latest backup is only on "
                            + String.join(", ", presence.holders()) + ", and is missing on "
                            + String.join(", ", presence.lacking())
                    : null;
        }

        @Nullable
        String warning() {
            if (presence.isUnshared()) {
                return unshared() + "; " + DestinationInspector.SHARE_REMEDY;
            }
            return presence.holders().isEmpty() && !presence.isGone()
                    ? "it is not verified that the latest backup still exists, because of "
                            + String.join(
                                    ", ",
                                    Stream.concat(presence.unknown().stream(), presence.silent().stream())
                                            .toList())
                    : null;
        }
    }

    private final BackupScheduler scheduler;
    private final DestinationInspector inspector;
    private volatile @Nullable Finding latest;

    LatestBackupMonitor(BackupScheduler scheduler, DestinationInspector inspector) {
        this.scheduler = scheduler;
        this.inspector = inspector;
    }

    /** Checks regularly until the scheduler is closed. */
    void start() {
        BackupSchedule schedule = scheduler.store.schedule();
        scheduler
                .node
                .timers()
                .after(schedule != null && schedule.bucket() != null ? BUCKET_INTERVAL : DIRECTORY_INTERVAL, () -> {
                    if (!scheduler.node.executor().isShutdown()) {
                        start();
                        check();
                    }
                });
    }

    /** Looks for the latest complete backup now. Completes with null if there is none. */
    CompletionStage<@Nullable Finding> check() {
        BackupSchedule schedule = scheduler.store.schedule();
        State state = scheduler.store.state();
        Cluster cluster = scheduler.node.cluster();
        if (schedule == null || state == null || state.goodName().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return inspector.find(schedule, state.goodName()).thenApply(presence -> {
            Finding finding = new Finding(state.goodName(), schedule.destination(), presence);
            // A node without a quorum may know only an older backup, and an unanswered check ends no alarm.
            if (cluster.serving() && (presence.isGone() || !presence.holders().isEmpty())) {
                latest = finding;
            }
            return finding;
        });
    }

    @Override
    public List<Alarm> now() {
        Finding finding = latest;
        State state = scheduler.store.state();
        String loss =
                finding != null && state != null && finding.name().equals(state.goodName()) ? finding.loss() : null;
        return loss == null
                ? List.of()
                : List.of(
                        new Alarm(
                                BACKUP_MISSING,
                                "",
                                "error",
                                loss,
                                "check that the destination is mounted and shared by all nodes, and take a backup with \"backup schedule run\""));
    }
}
