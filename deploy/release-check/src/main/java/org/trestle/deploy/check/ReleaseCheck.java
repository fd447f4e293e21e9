package org.trestle.deploy.check;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Builds the checkout in the working directory, runs its jobs until the time limit, and prints the report. */
public final class ReleaseCheck {
    private static final int CANNOT_START = 2;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(40);
    private static final Duration STATUS_INTERVAL = Duration.ofMinutes(1);

    /** The script passes its own start, so that the limit includes the installation of programs. */
    private final Instant started =
            Instant.ofEpochSecond(Long.getLong("trestle.started", Instant.now().getEpochSecond()));

    private final CountDownLatch interruption = new CountDownLatch(1);
    private final Options options;
    private final SourceTree sources;
    private final Path state;
    private final ResultStore results;
    private final Build build;
    private final List<Job> jobs;
    private final List<String> gaps = new ArrayList<>();
    private Instant lastStatus = Instant.now();

    private ReleaseCheck(Options options, SourceTree sources) throws IOException {
        this.options = options;
        this.sources = sources;
        state = Files.createDirectories(sources.root().resolve("target/release-check"));
        results = new ResultStore(state.resolve("results"));
        build = new Build(sources, state, options.all() || options.stages().contains(Plan.REST));
        jobs = new ArrayList<>(JobFactory.linters(sources));
        List<String> stages = new Plan(sources.text(Plan.FILE), List.of(), test -> "").stages();
        if (!stages.containsAll(options.stages())) {
            throw new IllegalArgumentException("--stages needs some of " + String.join(",", stages));
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        if (List.of(arguments).contains("--help") || List.of(arguments).contains("-h")) {
            System.out.println(Options.USAGE);
            return;
        }
        CountDownLatch finished = new CountDownLatch(1);
        int status = CANNOT_START;
        try {
            Options options = Options.parse(List.of(arguments));
            ReleaseCheck check =
                    new ReleaseCheck(options, SourceTree.ofCheckout(Path.of("").toAbsolutePath()));
            if (!Boolean.getBoolean("trestle.validateOnly")) {
                Runtime.getRuntime().addShutdownHook(new Thread(() -> check.interrupt(finished)));
                status = options.reportOnly() ? check.reportOnly() : check.run();
            } else {
                status = 0;
            }
        } catch (IllegalArgumentException invalid) {
            System.err.println("release-check: " + invalid.getMessage() + "\n" + Options.USAGE);
        } catch (IOException | UncheckedIOException failed) {
            System.err.println("release-check: " + failed);
        } finally {
            finished.countDown();
        }
        System.exit(status);
    }

    /** Keeps the JVM alive after a signal until the jobs have stopped and the report is printed. */
    private void interrupt(CountDownLatch finished) {
        interruption.countDown();
        try {
            finished.await();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private int reportOnly() throws IOException {
        if (build.hasCatalog()) {
            var _ = addTests();
        }
        if (!build.isCurrent()) {
            gaps.add("These sources have not been built for the check, so tests may be missing from this report.");
        }
        return report();
    }

    private int run() throws IOException, InterruptedException {
        boolean buildFailed = false;
        try (LocalHost host = new LocalHost(sources.root(), interruption)) {
            Scheduler scheduler = new Scheduler(host, results, sources.commit(), this::print);
            scheduler.add(jobs.stream().filter(options::requests).toList());
            if (!build.isCurrent()) {
                buildFailed = !buildBesideTheLinters(host, scheduler);
            }
            if (build.isCurrent()) {
                scheduler.add(addTests().stream().filter(options::requests).toList());
                print(scheduler.status());
                while (!scheduler.isDone() && mayContinue()) {
                    step(scheduler);
                }
            } else {
                gaps.add("No test has run, because the build has not succeeded.");
            }
            if (!scheduler.isDone()) {
                print("stopping; " + scheduler.status());
            }
        }
        int status = report();
        return buildFailed ? Report.FAILED : status;
    }

    /** Returns false if the build has failed. */
    private boolean buildBesideTheLinters(LocalHost host, Scheduler scheduler)
            throws IOException, InterruptedException {
        Path log = state.resolve("build.log");
        print("building; log: " + log);
        build.begin();
        Host.Execution maven = host.startCommand(build.command(), log);
        while (!maven.poll().isFinished()) {
            if (!mayContinue()) {
                return true;
            }
            step(scheduler);
        }
        if (maven.poll().failures().isEmpty()) {
            print("listing the tests");
            build.finish();
            return true;
        }
        if (host.confirmsInterruption()) {
            return true;
        }
        print("FAILED build: " + maven.poll().failures().get(0) + "\n    log: " + log);
        return false;
    }

    private List<Job> addTests() throws IOException {
        JobFactory factory = new JobFactory(sources, MavenModule.readAll(sources));
        Plan plan = factory.plan(build.catalog());
        plan.missingClasses().forEach(name -> gaps.add(Plan.FILE + " names " + name + ", which is no test class."));
        List<Job> tests = factory.jobs(plan, options.seeds());
        jobs.addAll(tests);
        options.names().stream()
                .filter(name -> jobs.stream()
                        .filter(options::requests)
                        .noneMatch(job -> job.name().contains(name)))
                .forEach(name -> gaps.add("No job of the requested stages has \"" + name + "\" in its name."));
        return tests;
    }

    /** Waits for the next step, and returns false after a signal or at the time limit. */
    private boolean mayContinue() throws InterruptedException {
        Duration limit = options.limit();
        return !interruption.await(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
                && (limit == null || elapsed().plus(LocalHost.STOP_TIME).compareTo(limit) < 0);
    }

    private void step(Scheduler scheduler) throws IOException, InterruptedException {
        scheduler.step();
        if (Instant.now().isAfter(lastStatus.plus(STATUS_INTERVAL))) {
            lastStatus = Instant.now();
            print(scheduler.status());
        }
    }

    private int report() throws IOException {
        Report report = new Report(jobs, options::requests, results, gaps);
        List<String> lines = new ArrayList<>(List.of("Release check of " + sources.commit()));
        lines.addAll(report.summary());
        lines.forEach(System.out::println);
        lines.add("");
        lines.addAll(report.details());
        Path file = Files.write(state.resolve("report.txt"), lines);
        print(file + " lists every job");
        return report.exitStatus();
    }

    private void print(String message) {
        Duration elapsed = elapsed();
        System.out.printf(Locale.ROOT, "[%02d:%02d] %s%n", elapsed.toMinutes(), elapsed.toSecondsPart(), message);
    }

    private Duration elapsed() {
        return Duration.between(started, Instant.now());
    }
}
