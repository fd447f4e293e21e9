package org.trestle.operations.backup.schedule;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.settings.BucketOptions;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.operations.backup.BackupCommandResult;
import org.trestle.operations.backup.BackupCommands;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.operations.backup.schedule.BackupScheduleStore.State;
import org.trestle.operations.backup.schedule.LatestBackupMonitor.Finding;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ProductionAdvice;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.S3Location;

/**
 * The {@code backup schedule} commands. This class also starts and stops the scheduler with the node, and reports a missing backup.
 *
 * <p>The nodes look for the latest complete backup every 10 s, or in a bucket every 5 minutes, without reading it. If only some find it, the
 * directory is reported as not shared. A storage that does not answer raises no alarm.
 */
public final class BackupScheduleCommands implements Subsystem, AlarmTracker.Source {
    static final Duration DEFAULT_INTERVAL = Duration.ofHours(24);
    static final Duration MIN_INTERVAL = Duration.ofMinutes(1);
    static final Duration MAX_TIME = Duration.ofDays(366);
    private static final int DEFAULT_KEEP = 7;
    static final int MAX_KEEP = 10_000;

    private record Status(
            @Nullable BackupSchedule schedule,
            @Nullable State state,
            @Nullable Finding finding) {
        private @Nullable String loss() {
            return finding == null ? null : finding.loss();
        }

        /** A backup that is gone is shown only as a problem. */
        private @Nullable String ofLatest(Function<State, String> field) {
            return loss() == null && text(State::goodName) != null ? text(field) : null;
        }

        private @Nullable String problem() {
            String all = Stream.of(loss(), text(State::problem))
                    .filter(Objects::nonNull)
                    .collect(Collectors.joining("; "));
            return all.isEmpty() ? null : all;
        }

        private <T> @Nullable T setting(Function<BackupSchedule, T> field) {
            return schedule == null ? null : field.apply(schedule);
        }

        private @Nullable String text(Function<State, String> field) {
            String text = state == null ? "" : field.apply(state);
            return text.isEmpty() ? null : text;
        }
    }

    private static final OutputFields<Status> STATUS = OutputFields.of(fields -> fields.with(
                    "Scheduled", "scheduled", OutputSchema.FLAG, status -> status.schedule() != null)
            .optional(
                    "Destination",
                    "destination",
                    OutputSchema.TEXT,
                    status -> status.setting(BackupSchedule::destination))
            .optional(
                    "Every",
                    "every",
                    OutputSchema.TEXT,
                    status -> status.setting(each -> DurationText.format(each.interval())))
            .optional(
                    "everySeconds",
                    OutputSchema.NUMBER,
                    status -> status.setting(each -> each.interval().toSeconds()))
            .optional(
                    "Counted from",
                    "at",
                    OutputSchema.TEXT,
                    status -> status.setting(each ->
                            each.anchor().truncatedTo(ChronoUnit.SECONDS).toString()))
            .optional("Backups kept", "keep", OutputSchema.NUMBER, status -> status.setting(BackupSchedule::keep))
            .optional(
                    "Includes S3",
                    "includesS3",
                    OutputSchema.FLAG,
                    status -> status.setting(BackupSchedule::includesS3))
            .optional(
                    "Alarm after",
                    "maxAge",
                    OutputSchema.TEXT,
                    status -> status.setting(each -> DurationText.format(each.maxAge())))
            .optional(
                    "maxAgeSeconds",
                    OutputSchema.NUMBER,
                    status -> status.setting(each -> each.maxAge().toSeconds()))
            .optional("Latest complete", "latest", OutputSchema.TEXT, status -> status.ofLatest(State::goodName))
            .optional("Made", "made", OutputSchema.TEXT, status -> status.ofLatest(state -> time(state.goodTime())))
            .optional("By node", "node", OutputSchema.TEXT, status -> status.ofLatest(State::goodNode))
            .optional("Problem", "problem", OutputSchema.TEXT, Status::problem)
            .optional(
                    "Warning",
                    "warning",
                    OutputSchema.TEXT,
                    status -> status.finding() == null ? null : status.finding().warning())
            .optional("Next", "next", OutputSchema.TEXT, status -> status.text(state -> time(state.due()))));

    private record Scheduled(Confirmation done, List<String> warnings) {
        private String text() {
            return Confirmation.FIELDS.text(done)
                    + warnings.stream()
                            .map(warning -> "WARNING: " + TerminalEscaper.of(warning) + "\n")
                            .collect(Collectors.joining());
        }
    }

    private static final OutputFields<Scheduled> SCHEDULED =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, scheduled -> true)
                    .with(
                            "messages",
                            OutputSchema.list(OutputSchema.TEXT),
                            scheduled -> Stream.concat(scheduled.done().lines().stream(), scheduled.warnings().stream())
                                    .toList())
                    .withText(Scheduled::text));

    private final BackupScheduler scheduler;
    private final Cluster cluster;
    private final DestinationInspector inspector;
    private final LatestBackupMonitor monitor;

    /** @param executor inspects the destination, which can block for long */
    public BackupScheduleCommands(BackupScheduler scheduler, Executor executor) {
        this.scheduler = scheduler;
        this.cluster = scheduler.node.cluster();
        this.inspector = new DestinationInspector(scheduler, executor);
        this.monitor = new LatestBackupMonitor(scheduler, inspector);
    }

    @Override
    public String name() {
        return "scheduled backups";
    }

    public static List<CommandDefinition<BackupScheduleCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "backup schedule",
                        "",
                        "shows the schedule of backups, and the latest complete one",
                        STATUS,
                        (commands, request) -> commands.status()),
                CommandDefinition.needing(
                        "--password-file",
                        CommandDefinition.change(
                                "backup schedule set",
                                "<destination> [<access-key>] [--every TIME] [--at CLOCK] [--keep COUNT] [--max-age TIME] [--include-bucket]"
                                        + " [--password-file FILE] " + BucketOptions.USAGE + " [--force]",
                                "takes backups regularly, to a directory of the nodes or to the URL of an S3 bucket",
                                SCHEDULED,
                                BackupScheduleCommands::set)),
                CommandDefinition.change(
                        "backup schedule run",
                        "",
                        "takes a scheduled backup now, on this node",
                        BackupCommandResult.FIELDS,
                        (commands, request) -> commands.run()),
                CommandDefinition.change(
                        "backup schedule off",
                        "",
                        "stops the scheduled backups and forgets their passphrase; existing backups stay",
                        (commands, request) -> commands.off()));
    }

    private static String time(Instant instant) {
        return instant.truncatedTo(ChronoUnit.SECONDS).toString();
    }

    private Status status() throws ConsoleException {
        Finding finding = latestBackup();
        State state = scheduler.store.state();
        // A new backup may have displaced the one that was looked for.
        boolean isCurrent = finding != null && state != null && finding.name().equals(state.goodName());
        return new Status(scheduler.store.schedule(), state, isCurrent ? finding : null);
    }

    private @Nullable Finding latestBackup() throws ConsoleException {
        return Await.done(monitor.check().thenApply(Optional::ofNullable), Await.CHANGE_TIMEOUT)
                .orElse(null);
    }

    private Scheduled set(ConsoleRequest request) throws ConsoleException, IOException {
        Instant now = scheduler.node.timers().now();
        Duration interval = duration(request, "--every", DEFAULT_INTERVAL, MIN_INTERVAL);
        Duration maxAge = duration(request, "--max-age", interval.multipliedBy(2), interval);
        String at = request.option("--at");
        Instant anchor = at == null ? now : TimeArgument.parseInstant(at, now);
        String keep = request.option("--keep");
        int kept = keep == null ? DEFAULT_KEEP : PageOptions.number("--keep", keep, 1, MAX_KEEP);
        String destination = request.argument(0).strip();
        S3Location bucket = destination.contains("://") ? BucketOptions.location(request) : null;
        List<String> warnings = bucket == null ? checkDirectory(request, destination) : List.of();
        BackupSchedule schedule = new BackupSchedule(
                destination,
                bucket,
                BackupCreator.checkPassphrase(request.secret("--password-file", "passphrase for the backups", true)),
                anchor.truncatedTo(ChronoUnit.SECONDS),
                interval,
                kept,
                maxAge,
                request.has(BackupCommands.INCLUDE_BUCKET));
        checkDestination(request, schedule);
        Await.appliedEverywhere(cluster, scheduler.store.save(schedule, now));
        List<String> lines = new ArrayList<>();
        lines.add("the leader writes a backup to " + destination + " now and every " + DurationText.format(interval)
                + ", and keeps " + kept + "; \"backup schedule\" shows the result");
        lines.add("the backups cannot be opened without the passphrase, so store that outside the cluster");
        return new Scheduled(new Confirmation(lines), warnings);
    }

    private static Duration duration(ConsoleRequest request, String option, Duration fallback, Duration min)
            throws ConsoleException {
        String text = request.option(option);
        Duration time = text == null ? fallback : TimeArgument.parseDuration(text, MAX_TIME);
        if (time.compareTo(min) < 0) {
            throw new ConsoleException(option + " must be at least " + DurationText.format(min));
        }
        return time;
    }

    /** Returns warnings. */
    private List<String> checkDirectory(ConsoleRequest request, String directory) throws ConsoleException {
        if (!directory.startsWith("/") || request.argumentOrNull(1) != null) {
            throw new ConsoleException(
                    "the destination must be an absolute path such as /var/backups/trestle, or the URL of a bucket followed by its access key");
        }
        return inspector.checkDirectory(directory);
    }

    /** Tests a bucket, and guards the backups that exceed a lower number to keep, or the number at another destination. */
    private void checkDestination(ConsoleRequest request, BackupSchedule schedule) throws ConsoleException {
        try {
            BackupDestination destination = scheduler.open(schedule);
            if (destination instanceof BackupDestination.Bucket bucket) {
                String probe = "probe-" + cluster.self();
                bucket.store().ping();
                bucket.store().put(probe, 1, new ByteArrayInputStream(new byte[1]));
                bucket.store().delete(probe);
            }
            BackupSchedule previous = scheduler.store.schedule();
            State state = scheduler.store.state();
            if (previous != null
                    && state != null
                    && (schedule.keep() < previous.keep()
                            || !schedule.destination().equals(previous.destination()))) {
                long excess =
                        new BackupSeries(destination, state.series(), scheduler.node.data()).excess(schedule.keep());
                DataLossGuard.confirm(request, DataLoss.of(excess, "older backup", "older backups"));
            }
        } catch (IOException unusable) {
            throw new ConsoleException(
                    "cannot use " + schedule.destination() + ": " + FailureCauses.describe(unusable)
                            + "; nothing was changed",
                    unusable);
        }
    }

    private BackupCommandResult run() throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        State state = scheduler.store.state();
        if (state == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "no backups are scheduled; \"backup schedule set\" schedules them");
        }
        return scheduler.runNow(state);
    }

    private Confirmation off() throws ConsoleException {
        Await.appliedEverywhere(cluster, scheduler.store.remove());
        return Confirmation.of("no backups are scheduled");
    }

    @Override
    public void start() {
        scheduler.start();
        monitor.start();
    }

    @Override
    public List<Alarm> now() {
        return monitor.now();
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        BackupSchedule schedule = scheduler.store.schedule();
        Finding finding = schedule == null || schedule.bucket() != null ? null : latestBackup();
        return Stream.ofNullable(finding == null ? null : finding.unshared())
                .map(unshared -> new DiagnosticFinding(
                        DiagnosticFinding.Layer.SERVICE, Set.of(), unshared, DestinationInspector.SHARE_REMEDY))
                .toList();
    }

    @Override
    public List<ProductionAdvice> advice() {
        return scheduler.store.schedule() != null
                ? List.of()
                : List.of(new ProductionAdvice(
                        "no backups are scheduled",
                        "mount one shared volume at /var/backups/trestle on all nodes, and run"
                                + " \"backup schedule set /var/backups/trestle\""));
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }

    @Override
    public void close() {
        scheduler.close();
    }
}
