package org.trestle.operations.backup.schedule;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.BucketOptions;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.operations.backup.BackupCommandResult;
import org.trestle.operations.backup.BackupCommands;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.operations.backup.schedule.BackupScheduleStore.State;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.query.ClusterQuery;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.S3Location;

/** The {@code backup schedule} commands. This class also starts and stops the scheduler with the node. */
public final class BackupScheduleCommands implements Subsystem {
    private static final String CHECK_DIRECTORY = "backup-directory";
    static final Duration DEFAULT_INTERVAL = Duration.ofHours(24);
    static final Duration MIN_INTERVAL = Duration.ofMinutes(1);
    static final Duration MAX_TIME = Duration.ofDays(366);
    private static final int DEFAULT_KEEP = 7;
    static final int MAX_KEEP = 10_000;

    private record Status(
            @Nullable BackupSchedule schedule, @Nullable State state) {
        private <T> @Nullable T setting(Function<BackupSchedule, T> field) {
            return schedule == null ? null : field.apply(schedule);
        }

        private @Nullable String text(Function<State, String> field) {
            String text = state == null ? "" : field.apply(state);
            return text.isEmpty() ? null : text;
        }
    }

    private static final OutputFields<Status> STATUS = OutputFields.<Status>of()
            .with("Scheduled", "scheduled", OutputSchema.FLAG, status -> status.schedule() != null)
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
            .optional("Latest complete", "latest", OutputSchema.TEXT, status -> status.text(State::goodName))
            .optional(
                    "Made",
                    "made",
                    OutputSchema.TEXT,
                    status -> status.text(state -> state.goodName().isEmpty() ? "" : time(state.goodTime())))
            .optional("By node", "node", OutputSchema.TEXT, status -> status.text(State::goodNode))
            .optional("Problem", "problem", OutputSchema.TEXT, status -> status.text(State::problem))
            .optional("Next", "next", OutputSchema.TEXT, status -> status.text(state -> time(state.due())));

    private final BackupScheduler scheduler;
    private final Cluster cluster;
    private final ClusterQuery query;

    /** @param executor checks this node's directory for other nodes */
    public BackupScheduleCommands(BackupScheduler scheduler, Executor executor) {
        this.scheduler = scheduler;
        this.cluster = scheduler.node.cluster();
        this.query = new ClusterQuery(cluster);
        query.register(
                CHECK_DIRECTORY, directory -> CompletableFuture.supplyAsync(() -> whyUnwritable(directory), executor));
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
                        (commands, request) ->
                                new Status(commands.scheduler.store.schedule(), commands.scheduler.store.state())),
                CommandDefinition.needing(
                        "--password-file",
                        CommandDefinition.change(
                                "backup schedule set",
                                "<destination> [<access-key>] [--every TIME] [--at CLOCK] [--keep COUNT] [--max-age TIME] [--include-bucket]"
                                        + " [--password-file FILE] " + BucketOptions.USAGE + " [--force]",
                                "takes backups regularly, to a directory of the nodes or to the URL of an S3 bucket",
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

    private Confirmation set(ConsoleRequest request) throws ConsoleException, IOException {
        Instant now = scheduler.node.timers().now();
        Duration interval = duration(request, "--every", DEFAULT_INTERVAL, MIN_INTERVAL);
        Duration maxAge = duration(request, "--max-age", interval.multipliedBy(2), interval);
        String at = request.option("--at");
        Instant anchor = at == null ? now : TimeArgument.parseInstant(at, now);
        String keep = request.option("--keep");
        int kept = keep == null ? DEFAULT_KEEP : PageOptions.number("--keep", keep, 1, MAX_KEEP);
        String destination = request.argument(0).strip();
        List<String> lines = new ArrayList<>();
        S3Location bucket = destination.contains("://") ? BucketOptions.location(request) : null;
        if (bucket == null) {
            lines.addAll(checkDirectory(request, destination));
        }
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
        lines.add(
                0,
                "the leader writes a backup to " + destination + " now and every " + DurationText.format(interval)
                        + ", and keeps " + kept + "; \"backup schedule\" shows the result");
        lines.add("the backups cannot be opened without the passphrase, so store that outside the cluster");
        return new Confirmation(lines);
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

    /** Requires that every node can write to the directory, because any of them may be the leader. Returns warnings. */
    private List<String> checkDirectory(ConsoleRequest request, String directory) throws ConsoleException {
        if (!directory.startsWith("/") || request.argumentOrNull(1) != null) {
            throw new ConsoleException(
                    "the destination must be an absolute path such as /var/backups/trestle, or the URL of a bucket followed by its access key");
        }
        ClusterQuery.Replies replies = Await.done(query.query(CHECK_DIRECTORY, directory), Await.CHANGE_TIMEOUT);
        for (Map.Entry<String, List<List<String>>> reply : replies.rows().entrySet()) {
            if (!reply.getValue().isEmpty()) {
                throw new ConsoleException(
                        reply.getKey() + " cannot write to " + directory + ": "
                                + reply.getValue().get(0).get(0)
                                + "; every node needs the directory, and a systemd service needs it in ReadWritePaths, with a - before the path. Nothing was changed");
            }
        }
        return replies.unresponsive().stream()
                .map(node -> node + " did not respond, so check that it can write to the directory")
                .toList();
    }

    /** Returns one row with the reason why this node cannot write to a directory, or no rows if it can. */
    private static List<List<String>> whyUnwritable(String directory) {
        try {
            if (!Files.isDirectory(Path.of(directory))) {
                return List.of(List.of("there is no such directory"));
            }
            Files.delete(Files.createTempFile(Path.of(directory), BackupSeries.PREFIX, ".probe"));
            return List.of();
        } catch (IOException | InvalidPathException unwritable) {
            return List.of(List.of(FailureCauses.describe(unwritable)));
        }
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
    }

    @Override
    public void close() {
        scheduler.close();
    }
}
