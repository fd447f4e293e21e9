package org.trestle.deploy.bench.paired;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.ComparisonBenchmark;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** The entry point of {@code deploy/bench shipped}, which compares builds with their own Java, caches and options. */
public final class ShippedBench {
    public static final String CONDITIONS =
            "Each figure is the CPU time per stanza relative to that of {reference}, including the compilers and the connector."
                    + " The clusters ran at the same time, each with its own Java 25, cache and options. After {warm-up} s of all loads together, each load ran alone for {seconds} s.";

    /** The row of all loads together, which includes the work of warming up. */
    public static final String WARM_UP = "The warm-up";

    public static final String LARGE_ROOM = "A room of 200";

    private static final String OPTIONS = """
      --baseline DIR     the distribution with which this build is compared; it needs its own Java and "trestle prepare"
      --also DIR         a further such distribution to compare with the baseline; may be repeated
      --only LIST        loads, separated by commas: large-room, rooms, connector-message, connector-request
      --warm-up N        seconds of all loads together (default 60)
      --seconds N        duration of each load after that (default 8)
      --periods N        repeat both on the same nodes, to follow the cost over time (default 1)
      --samples N        rounds, each with new processes in other positions (default 5)
    """;

    private final Path scratch;
    private final List<Build> builds = new ArrayList<>();
    private final List<ShippedLoad> loads;
    private final int warmUpSeconds;
    private final int seconds;
    private final int periods;
    private final int rounds;
    private final Results results = new Results();

    private record Build(String column, Path distribution) {}

    /** A cluster that is ready for all loads. */
    private record Running(Map<ShippedLoad, TrafficDriver> drivers, CpuMeter meter) {
        TrafficDriver driver(ShippedLoad load) {
            return Objects.requireNonNull(drivers.get(load));
        }
    }

    private ShippedBench(Path distribution, Path scratch, BenchmarkArguments arguments) {
        this.scratch = scratch;
        Path baseline = preparedAt("--baseline", arguments.text("--baseline", ""));
        builds.add(new Build("Trestle " + PairedBench.versionOf(baseline), baseline));
        builds.add(new Build(TrestleXmppServer.THREE_NODES, preparedAt("this build", distribution.toString())));
        for (String directory : arguments.texts("--also").stream().distinct().toList()) {
            Path other = preparedAt("--also", directory);
            String release = "Trestle " + PairedBench.versionOf(other);
            boolean isTaken = builds.stream().anyMatch(build -> build.column.equals(release));
            builds.add(new Build(isTaken ? directory : release, other));
        }
        List<String> only = arguments.choices(
                "--only", Stream.of(ShippedLoad.values()).map(ShippedLoad::id).toArray(String[]::new));
        loads = Stream.of(ShippedLoad.values())
                .filter(load -> only.contains(load.id()))
                .toList();
        warmUpSeconds = arguments.number("--warm-up", 60, 1);
        seconds = arguments.number("--seconds", 8, 1);
        periods = arguments.number("--periods", 1, 1);
        rounds = arguments.number("--samples", 5, 1);
    }

    public static void main(String[] arguments) throws IOException {
        new ComparisonBenchmark("shipped", "Builds with their own options", CONDITIONS, OPTIONS)
                .main(arguments, ShippedBench::plan);
    }

    public static ComparisonBenchmark.Measurement plan(Path distribution, Path scratch, BenchmarkArguments arguments) {
        return new ShippedBench(distribution, scratch, arguments)::run;
    }

    private static Path preparedAt(String subject, String directory) {
        Path distribution = PairedBench.distributionAt(subject, directory);
        if (!Files.isExecutable(distribution.resolve("runtime/bin/java"))
                || !Files.exists(distribution.resolve("lib/node.aot"))) {
            throw new IllegalArgumentException(subject + " needs a distribution with its own Java 25 and a cache;"
                    + " unpack the archive of the release, and run its \"bin/trestle prepare\"");
        }
        return distribution;
    }

    private Results run() throws IOException {
        results.note("warm-up", warmUpSeconds);
        results.note("seconds", seconds);
        results.note("reference", builds.get(0).column);
        results.note(Results.ROUNDS, rounds);
        builds.stream()
                .skip(1)
                .forEach(build -> results.addServer(build.column, PairedBench.versionOf(build.distribution)));
        for (int round = 0; round < rounds; round++) {
            System.out.println("round " + (round + 1) + " of " + rounds);
            runRound(round);
        }
        return results;
    }

    private void runRound(int round) throws IOException {
        List<Build> order = new ArrayList<>(builds);
        Collections.rotate(order, round);
        List<PairedCluster> clusters = new ArrayList<>();
        try {
            for (Build build : order) {
                clusters.add(PairedCluster.asShipped(build.distribution, scratch, clusters.size()));
            }
            List<Running> running = PairedBench.inParallel(clusters, this::start);
            for (int period = 0; period < periods; period++) {
                String suffix = periods == 1 ? "" : ", period " + (period + 1);
                record(WARM_UP + suffix, order, microsPerSecond(running, loads, warmUpSeconds), 0);
                for (ShippedLoad load : loads) {
                    long start = System.nanoTime();
                    double[] micros = microsPerSecond(running, List.of(load), seconds);
                    if (System.nanoTime() - start > PairedBench.MAX_SLICE.toNanos() * seconds) {
                        throw new IOException("the host was saturated; compare fewer builds, or use a faster host");
                    }
                    record(load.title() + suffix, order, micros, load.rate);
                }
            }
        } finally {
            for (PairedCluster cluster : clusters) {
                cluster.close();
            }
        }
    }

    private Running start(PairedCluster cluster) throws IOException {
        cluster.start();
        Map<ShippedLoad, TrafficDriver> drivers = new EnumMap<>(ShippedLoad.class);
        for (ShippedLoad load : loads) {
            drivers.put(load, cluster.newDriver(load.open(cluster)));
        }
        return new Running(drivers, CpuMeter.ofAllThreads(cluster.processes()));
    }

    /** Delivers the same stanzas in all clusters, one second at a time, and returns the CPU time of each. */
    private static double[] microsPerSecond(List<Running> clusters, List<ShippedLoad> active, int duration)
            throws IOException {
        for (Running cluster : clusters) {
            cluster.meter.lap();
        }
        for (int second = 0; second < duration; second++) {
            List<CompletableFuture<Void>> sent = new ArrayList<>();
            for (Running cluster : clusters) {
                active.forEach(load -> sent.add(cluster.driver(load).sendWithinASecond(load.rate)));
            }
            sent.forEach(CompletableFuture::join);
            for (Running cluster : clusters) {
                for (ShippedLoad load : active) {
                    cluster.driver(load).awaitDeliveries();
                }
            }
        }
        double[] micros = new double[clusters.size()];
        for (int i = 0; i < micros.length; i++) {
            micros[i] = clusters.get(i).meter.lap() / 1e3 / duration;
        }
        for (Running cluster : clusters) {
            cluster.driver(active.get(0)).drain();
        }
        return micros;
    }

    /** @param rate the stanzas per second, or 0 if they are of several kinds */
    private void record(String title, List<Build> order, double[] micros, int rate) {
        double baseline = micros[order.indexOf(builds.get(0))];
        String note = rate == 0
                ? String.format(Locale.ROOT, "of %.2f cores", baseline / 1e6)
                : String.format(Locale.ROOT, "of %.0f µs", baseline / rate);
        StringBuilder line = new StringBuilder(title + ":");
        for (Build build : builds.subList(1, builds.size())) {
            double ratio = micros[order.indexOf(build)] / baseline;
            results.add(build.column, title, ResultUnits.RELATIVE_CPU, new Workload.Sample(ratio, note));
            line.append(String.format(Locale.ROOT, " %.3f", ratio));
        }
        System.out.println(line + " " + note);
    }
}
