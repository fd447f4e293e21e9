package org.trestle.operations.backup.schedule;

import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Tables;

/** Raises an alarm while backups are scheduled and the latest complete one is too old. */
public final class BackupAgeAlarm implements AlarmTracker.Source {
    public static final String BACKUP_TOO_OLD = "backupTooOld";

    private final BackupScheduleStore store;
    private final InstantSource clock;

    public BackupAgeAlarm(Tables tables, InstantSource clock) {
        this.store = new BackupScheduleStore(tables);
        this.clock = clock;
    }

    @Override
    public List<Alarm> now() {
        BackupSchedule schedule = store.schedule();
        BackupScheduleStore.State state = store.state();
        if (schedule == null
                || state == null
                || !state.goodTime().plus(schedule.maxAge()).isBefore(clock.instant())) {
            return List.of();
        }
        return List.of(new Alarm(
                BACKUP_TOO_OLD,
                "",
                "error",
                "no complete backup has been taken since " + state.goodTime().truncatedTo(ChronoUnit.SECONDS)
                        + (state.problem().isEmpty() ? "" : "; " + state.problem()),
                "correct the cause, and take a backup with \"backup schedule run\""));
    }
}
