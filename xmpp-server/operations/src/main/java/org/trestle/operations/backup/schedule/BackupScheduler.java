package org.trestle.operations.backup.schedule;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.text.Plurals;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.operations.backup.BackupCommandResult;
import org.trestle.operations.backup.BackupCreator;
import org.trestle.operations.backup.schedule.BackupScheduleStore.State;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.BlobStore;
import org.trestle.store.blob.S3Location;

/**
 * Takes the scheduled backups. The leader starts each one, after recording the attempt with a conditional write, so that
 * a new leader does not start it a second time. Thread-safe.
 */
public final class BackupScheduler implements AutoCloseable {
    static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    /** How long after a failed or interrupted attempt the next one starts, unless the schedule is shorter. */
    static final Duration RETRY_DELAY = Duration.ofMinutes(15);

    private static final Logger LOG = LoggerFactory.getLogger(BackupScheduler.class);
    private static final int SERIES_CHARS = 8;
    private static final int MAX_PROBLEM_CHARS = 1_000;
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    /** Creates the store for a bucket, without contacting it. */
    public interface BucketConnector {
        BlobStore connect(S3Location location) throws IOException;
    }

    /**
     * The dependencies of the scheduler.
     *
     * @param data the node's data directory
     * @param executor writes the backups; the scheduler shuts it down
     */
    public record Dependencies(
            Cluster cluster,
            String nodeName,
            Path data,
            BackupCreator creator,
            BucketConnector buckets,
            Timers timers,
            ExecutorService executor,
            MeterRegistry registry) {}

    final Dependencies node;
    final BackupScheduleStore store;
    private final BackgroundTaskHealth monitor;
    private final AtomicBoolean running = new AtomicBoolean();

    public BackupScheduler(Dependencies node) {
        this.node = node;
        this.store = new BackupScheduleStore(node.cluster().tables());
        this.monitor = new BackgroundTaskHealth("scheduled-backup", node.registry());
        Gauge.builder("backup.age", this, BackupScheduler::ageSeconds)
                .baseUnit("seconds")
                .register(node.registry());
    }

    private double ageSeconds() {
        State state = store.state();
        return state == null
                ? 0
                : Duration.between(state.goodTime(), node.timers().now()).toSeconds();
    }

    void start() {
        if (node.executor().isShutdown()) {
            return;
        }
        node.timers().after(CHECK_INTERVAL, this::start);
        State state = store.state();
        if (state == null || state.problem().isEmpty()) {
            monitor.succeeded(); // The schedule was changed, or another node has taken a backup.
        }
        if (state != null && isDueHere(state) && running.compareAndSet(false, true)) {
            node.executor().execute(() -> runInBackground(state));
        }
    }

    private boolean isDueHere(State state) {
        Cluster cluster = node.cluster();
        // A backup during a rollback or a restore would lack data without saying so.
        return isDue(state)
                && cluster.serving()
                && cluster.self().equals(cluster.status().leader())
                && !DestructiveOperationLock.isHeld(cluster);
    }

    /** A due time that is far beyond the next interval was recorded while a clock was wrong, and is not awaited. */
    private boolean isDue(State state) {
        BackupSchedule schedule = store.schedule();
        Instant now = node.timers().now();
        return !state.due().isAfter(now)
                || (schedule != null
                        && state.due().isAfter(now.plus(schedule.interval().multipliedBy(2))));
    }

    private void runInBackground(State state) {
        try {
            BackupCommandResult result = run(state);
            if (result != null) {
                monitor.succeeded();
                LOG.info("scheduled backup: {}", result.lines().get(0));
            }
        } catch (ConsoleException | RuntimeException failure) {
            if (!node.executor().isShutdown()) {
                monitor.failed(failure);
            }
        } finally {
            running.set(false);
        }
    }

    /** Takes a backup on the calling thread, whether or not one is due. */
    BackupCommandResult runNow(State state) throws ConsoleException {
        BackupCommandResult result = null;
        if (running.compareAndSet(false, true)) {
            try {
                result = run(state);
            } finally {
                running.set(false);
            }
        }
        if (result == null) {
            throw new ConsoleException(
                    ErrorCategory.BUSY, "a scheduled backup is running; \"backup schedule\" shows its result");
        }
        return result;
    }

    /** Takes one backup. Returns null if the state has changed since it was read, because another attempt has begun. */
    private @Nullable BackupCommandResult run(State read) throws ConsoleException {
        BackupSchedule schedule = store.schedule();
        Instant started = node.timers().now();
        State state = withOwnSeries(read);
        if (schedule == null
                || !Await.done(
                        store.save(state.dueAt(retryTime(schedule, started), state.problem())), Await.CHANGE_TIMEOUT)) {
            return null;
        }
        try {
            BackupDestination destination = open(schedule);
            BackupSeries series = new BackupSeries(destination, state.series(), node.data());
            String name = series.nameAt(started);
            BackupCreator.Written written =
                    series.add(name, node.creator(), schedule, node.cluster().self());
            boolean complete = written.missing().isEmpty();
            String problem = complete
                    ? ""
                    : name + " lacks "
                            + DataLoss.of(written.missing().size(), "item", "items")
                                    .describe() + ", such as "
                            + written.missing().get(0);
            record(
                    schedule,
                    now -> (complete ? now.withGood(started, name, node.nodeName()) : now)
                            .dueAt(schedule.nextAfter(node.timers().now()), shortened(problem)));
            // Incomplete backups never displace the latest complete one, nor the one that a rollback still needs.
            int deleted = node.creator().isRestoring()
                    ? 0
                    : series.prune(schedule.keep(), name, complete ? name : state.goodName());
            return written.result(
                    destination.locate(name),
                    "it was read back and is intact; deleted " + Plurals.count(deleted, "older backup"));
        } catch (IOException | ConsoleException failure) {
            String problem = node.nodeName() + " could not back up to " + schedule.destination() + ": "
                    + describe(schedule, failure);
            record(schedule, now -> now.dueAt(retryTime(schedule, node.timers().now()), shortened(problem)));
            throw new ConsoleException(ErrorCategory.BUSY, problem, failure);
        }
    }

    private static String describe(BackupSchedule schedule, Exception failure) {
        DirectoryProblem problem = schedule.bucket() == null && failure instanceof IOException
                ? DirectoryProblem.of(schedule.destination())
                : null;
        return problem == null ? FailureCauses.describe(failure) : problem.describe();
    }

    private static String shortened(String problem) {
        return problem.substring(0, Math.min(problem.length(), MAX_PROBLEM_CHARS));
    }

    private static Instant retryTime(BackupSchedule schedule, Instant now) {
        return Collections.min(List.of(now.plus(RETRY_DELAY), schedule.nextAfter(now)));
    }

    /**
     * Begins a new series unless a member took part in the current one. A node that has left its cluster keeps the
     * schedule but has a new ID, and its outdated backups must not displace those of the cluster.
     */
    private State withOwnSeries(State state) {
        List<String> members = node.cluster().status().peers().stream()
                .map(peer -> peer.id().value())
                .toList();
        boolean continues = members.stream().anyMatch(state.members()::contains);
        return state.withSeries(continues ? state.series() : newSeries(), String.join(" ", members));
    }

    /** Returns a name that differs from those of other clusters, and from this cluster's earlier ones. */
    private String newSeries() {
        int ownPart = HexFormat.fromHexDigits(node.cluster().self().value(), 0, SERIES_CHARS);
        return HexFormat.of().toHexDigits(ownPart ^ (int) node.timers().now().getEpochSecond());
    }

    /** Records the outcome of an attempt, unless the operator has changed the schedule meanwhile. */
    private void record(BackupSchedule schedule, UnaryOperator<State> change) throws ConsoleException {
        Await.done(
                OptimisticUpdate.retry(
                        number -> {
                            State state = store.state();
                            return state == null || !schedule.equals(store.schedule())
                                    ? CompletableFuture.completedFuture(true)
                                    : store.save(change.apply(state));
                        },
                        saved -> !saved,
                        () -> new ConsoleException(
                                ErrorCategory.BUSY, "the state of the backup schedule keeps changing")),
                Await.CHANGE_TIMEOUT);
    }

    BackupDestination open(BackupSchedule schedule) throws IOException {
        S3Location location = schedule.bucket();
        if (location == null) {
            return new BackupDestination.Directory(Path.of(schedule.destination()));
        }
        return new BackupDestination.Bucket(node.buckets().connect(location), location.url(), node.data());
    }

    @Override
    public void close() {
        node.executor().shutdownNow();
        try {
            if (!node.executor().awaitTermination(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn("a scheduled backup is still running; it will be repeated");
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }
}
