package org.trestle.deploy.bench.paired;

import static org.trestle.deploy.bench.paired.PairedControls.ALL_LOADS;
import static org.trestle.deploy.bench.paired.PairedControls.EQUAL;
import static org.trestle.deploy.bench.paired.PairedControls.PLANTED;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.ComparisonBenchmark;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.runtime.shell.BuildInfo;

/**
 * The entry point of {@code deploy/bench paired}.
 *
 * <p>In every second, all clusters deliver the same number of stanzas, at random times and below saturation. Each round starts new processes
 * and rotates the builds' positions. With fewer than three rounds, the confidence interval is too narrow. Little is batched at these rates, so
 * frames and wake-ups weigh more than at saturation, and the CPU time of an idle cluster is included.
 */
public final class PairedBench {
    public static final String CONDITIONS =
            "Each figure is the CPU time per stanza relative to that of {reference}, with its 95 % confidence interval."
                    + " The clusters ran at the same time, without the optimizing compiler, for {seconds} s per load and sample. The two controls are a second cluster of {reference}, and should show 1.00 and 1.05.";
    private static final String OPTIONS = """
      --baseline DIR     the distribution with which this build is compared; required
      --also DIR         a further distribution to compare with the baseline; may be repeated
      --only LIST        loads, separated by commas: chat, rooms, bridge-message, bridge-request, large-request, connector-message, connector-request
      --rate N           chat messages per second and cluster, to which the other rates are proportional (default 40)
      --seconds N        duration of each load (default 12)
      --warm-stanzas N   stanzas per load and cluster before that (default 900)
      --samples N        rounds, each with new processes in other positions (default 3); up to three times as many while a control fails
    """;

    /** While a control fails, a run continues for up to this many times its rounds. */
    private static final int MAX_ROUNDS_FACTOR = 3;

    private static final int CLIENTS = 60;
    private static final int BASELINE = 0;
    private static final int CONTROL = 1;
    private static final int WARM_UP_IN_FLIGHT = 24;

    /** A second's stanzas must on average be delivered within this time. Otherwise the host is saturated. */
    static final Duration MAX_SLICE = Duration.ofMillis(1500);

    private final Path scratch;
    private final List<Build> builds = new ArrayList<>();
    private final List<PairedLoad> loads;
    private final int rate;
    private final int seconds;
    private final int warmUpStanzas;
    private final int rounds;
    private final Map<Cell, PairedRatio> costs = new HashMap<>();
    private final Map<Cell, PairedRatio> delays = new HashMap<>();

    private final Set<String> saturated = new HashSet<>();

    private record Build(String column, Path distribution) {}

    private record Cell(String load, String column) {}

    private PairedBench(Path distribution, Path scratch, BenchmarkArguments arguments) {
        this.scratch = scratch;
        Path baseline = distributionAt("--baseline", arguments.text("--baseline", ""));
        builds.add(new Build("Trestle " + versionOf(baseline), baseline));
        builds.add(new Build(EQUAL, baseline));
        builds.add(new Build(TrestleXmppServer.THREE_NODES, distribution));
        arguments.texts("--also").stream()
                .distinct()
                .forEach(other -> builds.add(new Build(other, distributionAt("--also", other))));
        List<String> only = arguments.choices(
                "--only", Stream.of(PairedLoad.values()).map(PairedLoad::id).toArray(String[]::new));
        loads = Stream.of(PairedLoad.values())
                .filter(load -> only.contains(load.id()))
                .toList();
        rate = arguments.number("--rate", 40, 1);
        seconds = Math.max(2, arguments.number("--seconds", 12, 1)); // Each control needs a slice.
        warmUpStanzas = arguments.number("--warm-stanzas", 900, 1);
        rounds = arguments.number("--samples", 3, 1);
    }

    public static void main(String[] arguments) throws IOException {
        new ComparisonBenchmark("paired", "Builds at the same time", CONDITIONS, OPTIONS)
                .main(arguments, PairedBench::plan);
    }

    public static ComparisonBenchmark.Measurement plan(Path distribution, Path scratch, BenchmarkArguments arguments) {
        return new PairedBench(distribution, scratch, arguments)::run;
    }

    static Path distributionAt(String option, String directory) {
        if (directory.isEmpty() || !Files.isExecutable(Path.of(directory, "bin/trestle"))) {
            throw new IllegalArgumentException(
                    option + " needs the directory of a distribution, which contains bin/trestle");
        }
        return Path.of(directory);
    }

    static String versionOf(Path distribution) {
        return BuildInfo.read(distribution.resolve("lib")).version();
    }

    private Results run() throws IOException {
        for (int round = 0; round < rounds; round++) {
            System.out.println("round " + (round + 1) + " of " + rounds);
            runRound(round);
        }
        // Only the controls decide when the run ends, so the result of a build cannot influence it.
        int finished = rounds;
        while (!PairedControls.pass(resultsAfter(finished)) && finished < MAX_ROUNDS_FACTOR * rounds) {
            System.out.println("inconclusive, because a control fails; adding round " + (finished + 1));
            runRound(finished++);
        }
        Results results = resultsAfter(finished);
        System.out.print(PairedControls.warning(results));
        return results;
    }

    private Results resultsAfter(int finishedRounds) {
        Results results = new Results();
        results.note(Results.ROUNDS, finishedRounds);
        results.note("seconds", seconds);
        results.note("reference", builds.get(BASELINE).column);
        builds.stream()
                .skip(CONTROL + 1)
                .forEach(build -> results.addServer(build.column, versionOf(build.distribution)));
        loads.forEach(load -> report(results, titleOf(load)));
        report(results, ALL_LOADS);
        return results;
    }

    /** A build's position decides its addresses, when it starts and when it is read. Each round moves it by one. */
    private void runRound(int round) throws IOException {
        List<Build> order = new ArrayList<>(builds);
        Collections.rotate(order, round);
        List<PairedCluster> clusters = new ArrayList<>();
        try {
            for (Build build : order) {
                clusters.add(PairedCluster.withoutOptimizer(build.distribution, scratch, clusters.size()));
            }
            inParallel(clusters, cluster -> {
                cluster.start();
                cluster.logIn(CLIENTS);
                return cluster;
            });
            for (PairedLoad load : loads) {
                measure(round, load, order, clusters);
                Results soFar = new Results();
                report(soFar, titleOf(load));
                System.out.print(soFar.table());
            }
        } finally {
            for (PairedCluster cluster : clusters) {
                cluster.close();
            }
        }
    }

    private void measure(int round, PairedLoad load, List<Build> order, List<PairedCluster> clusters)
            throws IOException {
        List<TrafficDriver> drivers = warmUp(load, clusters);
        List<CpuMeter> meters = clusters.stream()
                .map(cluster -> CpuMeter.withoutCompilers(cluster.processes()))
                .toList();
        int baseline = order.indexOf(builds.get(BASELINE));
        int control = order.indexOf(builds.get(CONTROL));
        runSlice(load, drivers, meters);
        long start = System.nanoTime();
        for (int slice = 0; slice < seconds; slice++) {
            // The pattern off, on, on, off cancels a trend.
            boolean isPlanted = (slice + 1) % 4 >= 2;
            clusters.get(control).setSlowdown(isPlanted);
            double[] micros = runSlice(load, drivers, meters);
            for (int i = 0; i < micros.length; i++) {
                String column = i == control && isPlanted ? PLANTED : order.get(i).column;
                ratio(costs, titleOf(load), column).add(round, micros[i], micros[baseline]);
                ratio(costs, ALL_LOADS, column)
                        .add(round, micros[i] * load.rate(rate), micros[baseline] * load.rate(rate));
            }
        }
        clusters.get(control).setSlowdown(false);
        if (System.nanoTime() - start > MAX_SLICE.toNanos() * seconds) {
            saturated.add(titleOf(load));
        }
        for (int i = 0; i < drivers.size(); i++) {
            drivers.get(i).drain();
            ratio(delays, titleOf(load), order.get(i).column)
                    .add(
                            round,
                            drivers.get(i).delayMillis(0.5),
                            drivers.get(baseline).delayMillis(0.5));
        }
    }

    private List<TrafficDriver> warmUp(PairedLoad load, List<PairedCluster> clusters) throws IOException {
        // The first load also runs the code that all loads share for the first time.
        int stanzas = load == loads.get(0) ? 2 * warmUpStanzas : warmUpStanzas;
        return inParallel(clusters, cluster -> {
            List<ClosedLoopTrafficSource> conversations = cluster.open(load);
            cluster.newDriver(conversations).warmUp(WARM_UP_IN_FLIGHT, stanzas);
            return cluster.newDriver(conversations);
        });
    }

    /** Delivers one second of the load in every cluster, and returns the CPU microseconds per stanza of each. */
    private double[] runSlice(PairedLoad load, List<TrafficDriver> drivers, List<CpuMeter> meters) throws IOException {
        int stanzas = load.rate(rate);
        drivers.stream()
                .map(driver -> driver.sendWithinASecond(stanzas))
                .toList()
                .forEach(CompletableFuture::join);
        for (TrafficDriver driver : drivers) {
            driver.awaitDeliveries();
        }
        double[] micros = new double[meters.size()];
        for (int i = 0; i < micros.length; i++) {
            micros[i] = meters.get(i).lap() / 1e3 / stanzas;
        }
        return micros;
    }

    interface Step<C, T> {
        T run(C cluster) throws IOException;
    }

    static <C, T> List<T> inParallel(List<C> clusters, Step<C, T> step) throws IOException {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<T> results = new ArrayList<>();
            for (var result : threads.invokeAll(clusters.stream()
                    .<Callable<T>>map(cluster -> () -> step.run(cluster))
                    .toList())) {
                results.add(result.get());
            }
            return results;
        } catch (ExecutionException failed) {
            throw new IOException(failed.getMessage(), failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException(interrupted);
        } finally {
            threads.shutdown();
        }
    }

    private static PairedRatio ratio(Map<Cell, PairedRatio> table, String load, String column) {
        return table.computeIfAbsent(new Cell(load, column), absent -> new PairedRatio());
    }

    private String titleOf(PairedLoad load) {
        return load.title + " at " + load.rate(rate) + "/s";
    }

    private List<String> columns() {
        return Stream.concat(builds.stream().skip(CONTROL + 1).map(Build::column), Stream.of(EQUAL, PLANTED))
                .toList();
    }

    private void report(Results results, String load) {
        for (String column : columns()) {
            if (saturated.contains(load)) {
                results.fail(column, load, ResultUnits.RELATIVE_CPU, "the host was saturated; lower --rate");
            }
            PairedRatio cost = ratio(costs, load, column);
            PairedRatio.Estimate estimate = cost.estimate();
            String note = String.format(Locale.ROOT, "%.3f to %.3f", estimate.low(), estimate.high());
            PairedRatio delay = delays.get(new Cell(load, column));
            if (delay != null) {
                note += String.format(
                        Locale.ROOT,
                        " of %.0f µs; median delay %.1f against %.1f ms",
                        cost.meanBaseline(),
                        delay.estimate().ratio() * delay.meanBaseline(),
                        delay.meanBaseline());
            }
            note += saturated.contains(load) ? "; **invalid**, because the host was saturated" : "";
            results.add(column, load, ResultUnits.RELATIVE_CPU, new Workload.Sample(estimate.ratio(), note));
        }
    }
}
