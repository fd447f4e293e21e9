package org.trestle.operations.backup.schedule;

import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.SECRET;
import static org.trestle.admin.capability.SettingType.TEXT;
import static org.trestle.admin.capability.SettingType.duration;
import static org.trestle.admin.capability.SettingType.number;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.trestle.admin.capability.BucketFields;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Draft;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.shell.ConsoleException;

/** Declares the schedule of backups in the settings file. */
final class BackupScheduleSections {

    private BackupScheduleSections() {}

    static List<SettingsSection<?>> all() {
        SettingType time = duration(BackupScheduleCommands.MIN_INTERVAL, BackupScheduleCommands.MAX_TIME);
        SettingsSection<BackupSchedule> section = SettingsSection.<BackupSchedule>single(
                        "backup-schedule",
                        node -> new BackupScheduleStore(node.cluster().tables()).schedule())
                .storedIn("backup-schedule")
                .field("destination", TEXT.required(), BackupSchedule::destination)
                .field(
                        "password",
                        SECRET.parsedBy(BackupCreator::checkPassphrase).required(),
                        BackupSchedule::passphrase)
                .field("every", time, BackupSchedule::interval)
                .field(
                        "at",
                        SettingType.of("time in UTC", BackupScheduleSections::checkedTime),
                        BackupSchedule::anchor,
                        (schedule, at) ->
                                TimeArgument.parseInstant(at, schedule.anchor()).equals(schedule.anchor()))
                .field("keep", number(1, BackupScheduleCommands.MAX_KEEP), BackupSchedule::keep)
                // The default is not exported, so that it follows a new interval.
                .field(
                        "max-age",
                        time.unsetBy(""),
                        schedule -> schedule.maxAge().equals(schedule.interval().multipliedBy(2))
                                ? null
                                : schedule.maxAge(),
                        (schedule, age) -> parse(age).equals(schedule.maxAge()))
                .field("include-bucket", FLAG, BackupSchedule::includesS3)
                .check(BackupScheduleSections::checkMaxAge);
        return List.of(BucketFields.addTo(section, "destination", BackupSchedule::bucket)
                .put("backup schedule set <destination> <access-key>")
                .remove("backup schedule off"));
    }

    private static Duration parse(String time) throws ConsoleException {
        return TimeArgument.parseDuration(time, BackupScheduleCommands.MAX_TIME);
    }

    private static void checkMaxAge(Draft<BackupSchedule> schedule) throws ConsoleException {
        Duration interval = schedule.text("every").isEmpty()
                ? BackupScheduleCommands.DEFAULT_INTERVAL
                : parse(schedule.text("every"));
        if (!schedule.text("max-age").isEmpty()
                && parse(schedule.text("max-age")).compareTo(interval) < 0) {
            throw new ConsoleException("max-age must be at least as long as every");
        }
    }

    /** An age such as 2h is refused, because it would name another time in each run. */
    private static String checkedTime(String text) throws ConsoleException {
        if (!text.contains(":")) {
            throw new ConsoleException("it must be a time such as \"03:00\" or \"2026-12-20T03:00\"");
        }
        TimeArgument.parseInstant(text, Instant.EPOCH);
        return text;
    }
}
