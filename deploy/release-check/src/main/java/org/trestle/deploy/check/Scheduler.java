package org.trestle.deploy.check;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.trestle.deploy.check.Job.Load;

/**
 * Runs the jobs that have no result for their inputs, and records the results.
 *
 * <p>One job runs per core. A cluster can use two cores, so a job with one process runs beside it, if necessary from a later stage.
 * The clusters together take longest, so the next one starts as soon as it fits, also ahead of earlier jobs with one process.
 * Only the last stage runs one cluster per core when nothing else is left. While a whole core stays idle because tests wait for timers, one more job with one process starts.
 */
final class Scheduler {
    private static final int CORES_PER_CLUSTER = 2;

    /** A shorter job passes silently. */
    private static final Duration MIN_ANNOUNCED = Duration.ofSeconds(20);

    private static final int MAX_ANNOUNCED_FAILURES = 5;

    private static final class Running {
        final Job job;
        final int fork;
        final Instant started;
        final Host.Execution execution;
        int failures;

        Running(Job job, int fork, Instant started, Host.Execution execution) {
            this.job = job;
            this.fork = fork;
            this.started = started;
            this.execution = execution;
        }
    }

    private final Host host;
    private final ResultStore results;
    private final String commit;
    private final Consumer<String> output;
    private final List<Job> pending = new ArrayList<>();
    private final List<Running> running = new ArrayList<>();
    private int passed;
    private int failed;

    Scheduler(Host host, ResultStore results, String commit, Consumer<String> output) {
        this.host = host;
        this.results = results;
        this.commit = commit;
        this.output = output;
    }

    /**
     * Queues jobs in their order, with two exceptions. A job that failed with other inputs comes first, because it shows whether
     * a fix works. In the last stage, the jobs that have not run for longest come first.
     */
    void add(List<Job> jobs) {
        record Ranked(Job job, boolean hasFailed, Instant lastRun) {}
        jobs.stream()
                .filter(job -> results.current(job).isEmpty())
                .map(job -> {
                    Optional<Result> latest = results.latest(job);
                    Instant lastRun = job.stage().equals(Plan.REST)
                            ? latest.map(Result::time).orElse(Instant.EPOCH)
                            : Instant.MIN;
                    return new Ranked(job, latest.filter(Result::hasFailed).isPresent(), lastRun);
                })
                .sorted(Comparator.comparing(Ranked::hasFailed).reversed().thenComparing(Ranked::lastRun))
                .forEach(ranked -> pending.add(ranked.job()));
    }

    boolean isDone() {
        return pending.isEmpty() && running.isEmpty();
    }

    /** Collects the progress of the running jobs, and starts as many others as fit. */
    void step() throws IOException, InterruptedException {
        for (Running each : List.copyOf(running)) {
            Host.Progress progress = each.execution.poll();
            if (progress.failures().size() > each.failures && host.confirmsInterruption()) {
                return; // The interruption may have caused the failure, so the job counts as not run.
            }
            update(each, progress);
        }
        for (Optional<Job> next = next(); next.isPresent(); next = next()) {
            Job job = next.get();
            int fork = job.load() == Load.PROCESS ? 0 : freeFork();
            pending.remove(job);
            running.add(new Running(job, fork, host.now(), host.start(job, fork, results.log(job))));
        }
    }

    String status() {
        return passed + " passed, " + failed + " failed, " + pending.size() + " waiting; running: "
                + running.stream()
                        .map(each -> each.job.name() + " (" + each.job.stage() + ", "
                                + elapsed(each).toSeconds() + " s)")
                        .collect(Collectors.joining(", "));
    }

    private void update(Running each, Host.Progress progress) throws IOException {
        List<String> failures = progress.failures();
        // A failure is recorded at once, so that an interruption of the rest of its class cannot cause a retry.
        if (progress.isFinished() || failures.size() > each.failures) {
            results.record(each.job, new Result(commit, host.now(), elapsed(each), failures, progress.skips()));
        }
        for (int i = each.failures; i < Math.min(failures.size(), MAX_ANNOUNCED_FAILURES); i++) {
            output.accept("FAILED " + each.job.name() + ": " + failures.get(i) + "\n    log: " + results.log(each.job));
        }
        if (each.failures == 0 && !failures.isEmpty()) {
            failed++;
        }
        each.failures = failures.size();
        if (progress.isFinished()) {
            running.remove(each);
            if (failures.isEmpty()) {
                passed++;
                if (elapsed(each).compareTo(MIN_ANNOUNCED) >= 0) {
                    output.accept(
                            "passed " + each.job.name() + " in " + elapsed(each).toSeconds() + " s");
                }
            }
        }
    }

    private Optional<Job> next() {
        if (count(Load.ALONE) > 0 || running.size() > host.cores()) {
            return Optional.empty();
        }
        boolean hasRoomForCluster = count(Load.CLUSTER) < Math.max(1, host.cores() / CORES_PER_CLUSTER);
        Optional<Job> preferred = (hasRoomForCluster
                        ? nextCluster().or(() -> pending.stream().findFirst())
                        : nextProcess())
                .or(() -> pending.stream().findFirst().filter(job -> job.stage().equals(Plan.REST)));
        return preferred.filter(job -> switch (job.load()) {
            case ALONE -> running.isEmpty();
            case CLUSTER -> running.size() < host.cores();
            case PROCESS -> running.size() < host.cores() || host.hasIdleCore();
        });
    }

    /** A cluster does not overtake a job that is waiting to run alone, because that job would never find the host idle. */
    private Optional<Job> nextCluster() {
        return pending.isEmpty() || pending.get(0).load() == Load.ALONE
                ? Optional.empty()
                : pending.stream()
                        .filter(job ->
                                job.load() == Load.CLUSTER && !job.stage().equals(Plan.REST))
                        .findFirst();
    }

    private Optional<Job> nextProcess() {
        return pending.stream().filter(job -> job.load() == Load.PROCESS).findFirst();
    }

    private long count(Load load) {
        return running.stream().filter(each -> each.job.load() == load).count();
    }

    private int freeFork() {
        return IntStream.iterate(1, fork -> fork + 1)
                .filter(fork -> running.stream().noneMatch(each -> each.fork == fork))
                .findFirst()
                .orElseThrow();
    }

    private Duration elapsed(Running each) {
        return Duration.between(each.started, host.now());
    }
}
