package org.trestle.deploy.bench.paired;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.ComparisonBenchmark;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.TrafficDriver;

/** The entry point of {@code deploy/bench pool}, which compares a pool of three with a single instance by the paired method. */
public final class PoolBench {
    private static final String CONDITIONS =
            "Clusters of one build ran at the same time, without the optimizing compiler, and their clients sent {rate} requests a second to running calls."
                    + " The CPU time is that of the nodes and the connectors. Ratios are relative to a single instance, and have their 95 % confidence intervals."
                    + " For the throughput, each program answered at most {limit} requests a second.";
    private static final String OPTIONS = """
      --rate N           requests per second and cluster while the CPU time is measured (default 50)
      --seconds N        seconds with requests; half as many idle ones lie between them (default 12)
      --warm-stanzas N   requests per cluster before that (default 2000)
      --limit N          requests per second that one program answers while the throughput is measured (default 40)
      --samples N        rounds, each with new processes in other positions (default 3)
      --no-control       omit the second cluster with a single instance, which shows the method's error
    """;
    private static final String REQUEST = "A request to a call";
    private static final int THROUGHPUT_SECONDS = 3;
    private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

    /** A second's requests must on average be answered within this time. Otherwise the host is saturated. */
    private static final Duration MAX_SLICE = Duration.ofMillis(1500);

    private enum Setup {
        SINGLE("A single instance", 1),
        POOL("A pool of three", 3),
        CONTROL("Control: a single instance", 1);

        final String column;
        final int instances;

        Setup(String column, int instances) {
            this.column = column;
            this.instances = instances;
        }
    }

    private enum Quantity {
        CPU("relative CPU time above that of the idle processes", "µs"),
        NODE_CPU("relative CPU time of the nodes alone, above that of the idle nodes", "µs"),
        TOTAL_CPU("relative CPU time, including that of the idle processes", "µs"),
        DELAY("relative median delay", "ms"),
        THROUGHPUT("relative throughput of limited programs", "requests/s");

        final String unit;
        final String baselineUnit;

        Quantity(String unit, String baselineUnit) {
            this.unit = unit;
            this.baselineUnit = baselineUnit;
        }
    }

    private final Path distribution;
    private final Path scratch;
    private final int rate;
    private final int seconds;
    private final int warmUpStanzas;
    private final int limit;
    private final int rounds;
    private final List<Setup> setups;
    private final Map<Quantity, Map<Setup, PairedRatio>> ratios = new EnumMap<>(Quantity.class);
    private final Results results = new Results();

    private PoolBench(Path distribution, Path scratch, BenchmarkArguments arguments) {
        this.distribution = distribution;
        this.scratch = scratch;
        rate = arguments.number("--rate", 50, 1);
        seconds = arguments.number("--seconds", 12, 2) / 2 * 2;
        warmUpStanzas = arguments.number("--warm-stanzas", 2000, 1);
        limit = arguments.number("--limit", 40, 1);
        rounds = arguments.number("--samples", 3, 1);
        setups = arguments.flag("--no-control") ? List.of(Setup.SINGLE, Setup.POOL) : List.of(Setup.values());
    }

    public static void main(String[] arguments) throws IOException {
        new ComparisonBenchmark("pool", "A pool and a single instance", CONDITIONS, OPTIONS)
                .main(
                        arguments,
                        (distribution, scratch, options) -> new PoolBench(distribution, scratch, options)::run);
    }

    private Results run() throws IOException {
        results.note(Results.ROUNDS, rounds);
        results.note("rate", rate);
        results.note("limit", limit);
        for (int round = 0; round < rounds; round++) {
            System.out.println("round " + (round + 1) + " of " + rounds);
            runRound(round);
        }
        ratios.forEach((quantity, bySetup) -> bySetup.forEach((setup, ratio) -> {
            PairedRatio.Estimate estimate = ratio.estimate();
            String note = String.format(
                    Locale.ROOT,
                    "%.3f to %.3f of %.1f %s",
                    estimate.low(),
                    estimate.high(),
                    ratio.meanBaseline(),
                    quantity.baselineUnit);
            results.add(setup.column, REQUEST, quantity.unit, new Workload.Sample(estimate.ratio(), note));
        }));
        return results;
    }

    private void runRound(int round) throws IOException {
        List<Setup> order = new ArrayList<>(setups);
        Collections.rotate(order, round);
        List<PoolCluster> clusters = new ArrayList<>();
        try {
            for (Setup setup : order) {
                clusters.add(new PoolCluster(distribution, scratch, clusters.size(), setup.instances));
            }
            PairedBench.inParallel(clusters, cluster -> {
                cluster.start();
                return cluster;
            });
            List<TrafficDriver> drivers = PairedBench.inParallel(clusters, cluster -> {
                cluster.newDriver().warmUp(PoolCluster.CLIENTS / 2, warmUpStanzas);
                return cluster.newDriver();
            });
            measureCost(round, order, clusters, drivers);
            List<Double> throughputs = PairedBench.inParallel(clusters, cluster -> {
                cluster.limitPrograms(limit);
                return cluster.newDriver()
                        .measureSaturated(PoolCluster.CLIENTS, SETTLE_TIME, THROUGHPUT_SECONDS)
                        .perSecond();
            });
            record(Quantity.THROUGHPUT, round, order, throughputs);
        } finally {
            for (PoolCluster cluster : clusters) {
                cluster.close();
            }
        }
    }

    /** A pool has more processes, whose heartbeats are no cost of a request. An idle second between two busy ones measures them. */
    private void measureCost(int round, List<Setup> order, List<PoolCluster> clusters, List<TrafficDriver> drivers)
            throws IOException {
        List<PoolCluster.Traffic> before = PairedBench.inParallel(clusters, PoolCluster::traffic);
        List<CpuMeter> meters = Stream.concat(
                        clusters.stream().map(PoolCluster::newMeter),
                        clusters.stream().map(PoolCluster::newMeterOfNodes))
                .toList();
        runSlice(drivers, meters, 0);
        long start = System.nanoTime();
        for (int pair = 0; pair < seconds / 2; pair++) {
            double[] first = runSlice(drivers, meters, rate);
            double[] idle = runSlice(drivers, meters, 0);
            double[] second = runSlice(drivers, meters, rate);
            List<Double> total = new ArrayList<>();
            List<Double> net = new ArrayList<>();
            for (int i = 0; i < meters.size(); i++) {
                total.add((first[i] + second[i]) / 2 / rate);
                net.add(total.get(i) - idle[i] / rate);
            }
            record(Quantity.CPU, round, order, net);
            record(Quantity.NODE_CPU, round, order, net.subList(clusters.size(), net.size()));
            record(Quantity.TOTAL_CPU, round, order, total);
        }
        if (System.nanoTime() - start > MAX_SLICE.toNanos() * seconds / 2 * 3) {
            throw new IOException("the host was saturated; lower --rate");
        }
        record(Quantity.DELAY, round, order, PairedBench.inParallel(drivers, driver -> driver.delayMillis(0.5)));
        for (int i = 0; i < clusters.size(); i++) {
            PoolCluster.Traffic after = clusters.get(i).traffic();
            count(
                    order.get(i),
                    "frames between the nodes",
                    after.frames() - before.get(i).frames());
            count(
                    order.get(i),
                    "log entries",
                    after.logEntries() - before.get(i).logEntries());
        }
    }

    private void count(Setup setup, String unit, double total) {
        results.add(setup.column, REQUEST, unit, new Workload.Sample(total / rate / seconds, ""));
    }

    /** Sends this many requests to every cluster within a second, and returns the CPU microseconds of each. */
    private static double[] runSlice(List<TrafficDriver> drivers, List<CpuMeter> meters, int requests)
            throws IOException {
        drivers.stream()
                .map(driver -> driver.sendWithinASecond(requests))
                .toList()
                .forEach(CompletableFuture::join);
        for (TrafficDriver driver : drivers) {
            driver.awaitDeliveries();
        }
        double[] micros = new double[meters.size()];
        for (int i = 0; i < micros.length; i++) {
            micros[i] = meters.get(i).lap() / 1e3;
        }
        return micros;
    }

    private void record(Quantity quantity, int round, List<Setup> order, List<Double> values) {
        double baseline = values.get(order.indexOf(Setup.SINGLE));
        for (int i = 0; i < order.size(); i++) {
            if (order.get(i) != Setup.SINGLE) {
                ratios.computeIfAbsent(quantity, absent -> new EnumMap<>(Setup.class))
                        .computeIfAbsent(order.get(i), absent -> new PairedRatio())
                        .add(round, values.get(i), baseline);
            }
        }
    }
}
