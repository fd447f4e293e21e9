package org.trestle.deploy.bench.stress;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.ComparisonBenchmark;
import org.trestle.deploy.bench.HostDescription;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.Workload.SecondaryResult;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/**
 * The entry point of {@code deploy/bench stress}.
 *
 * <p>The overload begins once the compilers use less than 3 % of the CPU time. The peak is measured before and after it, and the higher one
 * counts. Each delay of the flushes is compared three times with none, and a sample in which 30 ms on all nodes add less than 15 ms was
 * disturbed, and is discarded.
 */
public final class StressBench {
    public static final String CONDITIONS =
            "{rooms} rooms of five use TLS and resumption, with archives and the default lease. The senders do not wait for"
                    + " answers. The warm-up lasts {warm-up} s, and each overload {seconds} s. Without an added delay, a flush took {fsync} ms.";

    static final int NODES = 3;

    private static final ComparisonBenchmark PAGE = new ComparisonBenchmark(
            "stress", "Stress benchmark: slow disks, overload and many event loops", CONDITIONS, """
              --only LIST        workloads, separated by commas: flushes, overload, loops (default all)
              --meetings N       rooms of five (default 100)
              --warm-up N        seconds at saturation before the slow flushes or the overload (default 120)
              --seconds N        duration of the overload; the other measurements take fractions of it (default 60)
              --samples N        samples of each delay of the flushes, and of the overload (default 3)
            """);

    private static final int LIGHT_RATE = 300;
    private static final int MANY_LOOPS_RATE = 1500;
    private static final int OVERLOAD_FACTOR = 3;
    private static final double MAX_COMPILER_SHARE = 0.03;
    private static final int SLOW_MILLIS = 10;
    private static final int SLOWER_MILLIS = 30;

    private final List<String> only;
    private final int rooms;
    private final int warmUpSeconds;
    private final int seconds;
    private final int samples;

    private interface Scenario {
        List<SecondaryResult> measure(RoomLoad load) throws IOException;
    }

    /** A scenario on one of the clusters. Its main result is the number of incidents. */
    private record StressWorkload(
            String title, String unit, int seconds, TrestleXmppServer cluster, int rooms, Scenario scenario)
            implements Workload<TrestleXmppServer> {
        @Override
        public boolean appliesTo(TrestleXmppServer server) {
            return server.equals(cluster);
        }

        @Override
        public Sample run(TrestleXmppServer server) throws IOException {
            try (LoadGenerator generator = new LoadGenerator()) {
                RoomLoad load = new RoomLoad(generator, server, rooms);
                Sample sample = load.sample(scenario.measure(load));
                generator.endSessions();
                return sample;
            }
        }
    }

    private StressBench(BenchmarkArguments arguments) {
        only = arguments.choices("--only", "flushes", "overload", "loops");
        rooms = arguments.number("--meetings", 100, 1);
        warmUpSeconds = arguments.number("--warm-up", 120, 1);
        seconds = arguments.number("--seconds", 60, 1);
        samples = arguments.number("--samples", 3, 1);
    }

    /** Runs the benchmark. The arguments are the distribution, a directory for the nodes' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        PAGE.main(arguments, StressBench::plan);
    }

    public static ComparisonBenchmark.Measurement plan(Path distribution, Path scratch, BenchmarkArguments arguments) {
        StressBench bench = new StressBench(arguments);
        return () -> bench.measure(distribution, scratch);
    }

    private Results measure(Path distribution, Path scratch) throws IOException {
        int accounts = rooms * RoomLoad.ROOM_SIZE + Bystanders.CLIENTS;
        ServerSettings settings = new ServerSettings(false, ServerSettings.Archives.DEFAULT_STORE, 0, accounts);
        TrestleXmppServer usual = new TrestleXmppServer(distribution, scratch.resolve("stress"), NODES, settings);
        TrestleXmppServer manyLoops = new TrestleXmppServer(distribution, scratch.resolve("loops"), NODES, settings);
        manyLoops.addEnvironment(node -> Map.of("TRESTLE_JAVA_OPTS", "-XX:ActiveProcessorCount=16"));
        List<StressWorkload> workloads = new ArrayList<>();
        if (only.contains("flushes")) {
            FlushDelay delay = new FlushDelay(scratch.resolve("flushes"));
            usual.addEnvironment(delay::environment);
            Scenario flushes = load -> slowFlushes(load, delay);
            workloads.add(new StressWorkload(
                    "Slow flushes", ResultUnits.FLUSH_INCIDENTS, warmUpSeconds + seconds, usual, rooms, flushes));
        }
        if (only.contains("overload")) {
            workloads.add(new StressWorkload(
                    "Overload", ResultUnits.OVERLOAD_INCIDENTS, 4 * samples * seconds, usual, rooms, this::overload));
        }
        if (only.contains("loops")) {
            workloads.add(new StressWorkload(
                    "16 event loops", ResultUnits.LOOPS_INCIDENTS, seconds, manyLoops, rooms, this::afterStart));
        }
        double fsyncMillis = HostDescription.fsyncMillis(scratch);
        Results results = new BenchmarkRunner(System.out).run(List.of(usual, manyLoops), workloads, 1);
        results.note("rooms", rooms);
        results.note("warm-up", warmUpSeconds);
        results.note("seconds", seconds);
        results.note("fsync", Results.number(fsyncMillis));
        return results;
    }

    /** The delays take turns, so that a change of the host's speed affects all of them. */
    private List<SecondaryResult> slowFlushes(RoomLoad load, FlushDelay delay) throws IOException {
        load.saturate(1, warmUpSeconds);
        List<SecondaryResult> results = new ArrayList<>();
        try {
            for (int sample = 0; sample < samples; sample++) {
                delay.setAll(0);
                double fast = medianMillis(load);
                delay.set((load.cluster.console().leader() + 1) % NODES, SLOWER_MILLIS);
                double follower = medianMillis(load);
                delay.setAll(SLOW_MILLIS);
                double slow = medianMillis(load);
                delay.setAll(SLOWER_MILLIS);
                double slower = medianMillis(load);
                // A message waits for at least one flush. A sample that shows much less would meet the targets by
                // mistake.
                if (slower - fast < SLOWER_MILLIS / 2.0) {
                    System.out.printf(Locale.ROOT, "  discarded a sample: %.1f against %.1f ms%n", slower, fast);
                    continue;
                }
                results.add(addedFlushes(ResultUnits.SLOW_FLUSHES, slow, fast, SLOW_MILLIS));
                results.add(addedFlushes(ResultUnits.SLOWER_FLUSHES, slower, fast, SLOWER_MILLIS));
                results.add(addedFlushes(ResultUnits.SLOW_FOLLOWER, follower, fast, SLOWER_MILLIS));
            }
        } finally {
            delay.setAll(0);
        }
        if (results.isEmpty()) {
            throw new IOException("slow flushes had no measurable effect; use an idle host or a longer warm-up");
        }
        return results;
    }

    private double medianMillis(RoomLoad load) throws IOException {
        int time = Math.max(1, seconds / 20);
        return load.measureAndDrain(load.offer(LIGHT_RATE, time), time).medianMillis();
    }

    private static SecondaryResult addedFlushes(String unit, double slowMillis, double fastMillis, int flushMillis) {
        String note = Results.number(slowMillis) + " against " + Results.number(fastMillis) + " ms";
        return new SecondaryResult(unit, (slowMillis - fastMillis) / flushMillis, note, List.of());
    }

    private List<SecondaryResult> overload(RoomLoad load) throws IOException {
        if (!only.contains("flushes")) {
            load.saturate(1, warmUpSeconds);
        }
        awaitCompilers(load);
        try (LoadGenerator quiet = new LoadGenerator(LoadGenerator.LOOPBACK_NETWORK, load.senders())) {
            Bystanders bystanders = new Bystanders(quiet, load);
            List<SecondaryResult> results = new ArrayList<>();
            for (int sample = 0; sample < samples; sample++) {
                results.addAll(overloadOnce(load, bystanders));
            }
            return results;
        }
    }

    private List<SecondaryResult> overloadOnce(RoomLoad load, Bystanders bystanders) throws IOException {
        double before = peak(load);
        int offered = (int) (OVERLOAD_FACTOR * before);
        TrafficDriver senders = load.offer(offered, seconds);
        bystanders.start();
        TrafficMeasurement measured = senders.measure(seconds);
        senders.stop();
        int backlog = senders.backlog();
        boolean alarm = load.cluster.console().run(0, "alarms", "--json").contains("\"type\":\"overloaded\"");
        List<SecondaryResult> results = bystanders.finish();
        load.drain(senders);
        double after = peak(load);
        String note = String.format(
                Locale.ROOT,
                "%s; peak %,.0f/s before and %,.0f/s after; %,d/s offered, which left a backlog of %,d",
                measured.describe(),
                before,
                after,
                offered,
                backlog);
        double loss = 100 * (1 - measured.perSecond() / Math.max(before, after));
        results.add(new SecondaryResult(ResultUnits.THROUGHPUT_LOSS, loss, note, List.of()));
        results.add(new SecondaryResult(ResultUnits.MISSING_ALARM, alarm ? 0 : 1, List.of()));
        return results;
    }

    /**
     * Keeps the nodes busy until their compilers have almost finished, for at most three further warm-ups. The peak would otherwise rise
     * during the measurement. A short overload comes first, because it runs code of its own.
     */
    private void awaitCompilers(RoomLoad load) throws IOException {
        int time = Math.max(1, seconds / 6);
        load.measureAndDrain(load.offer((int) (OVERLOAD_FACTOR * peak(load)), time), time);
        for (int waited = 0; waited < 3 * warmUpSeconds; waited += time) {
            CpuTimeSample used = load.saturate(3, time).cpu();
            if (used.compilerMicros() < MAX_COMPILER_SHARE * used.serverMicros()) {
                return;
            }
        }
        System.out.println("  the compilers have not finished; use a longer warm-up");
    }

    /** Returns the higher throughput of senders that have one or three messages in flight. */
    private double peak(RoomLoad load) throws IOException {
        int time = Math.max(1, seconds / 12);
        return Math.max(
                load.saturate(1, time).perSecond(), load.saturate(3, time).perSecond());
    }

    private List<SecondaryResult> afterStart(RoomLoad load) throws IOException {
        int time = Math.max(1, seconds / 3);
        TrafficDriver senders = load.offer(MANY_LOOPS_RATE, time);
        TrafficMeasurement measured = load.measureAndDrain(senders, time);
        String median = "median " + Results.number(senders.delayMillis(0.5)) + " ms";
        return List.of(
                new SecondaryResult("CPU µs/message", measured.microsPerMessage(), measured.describe(), List.of()),
                new SecondaryResult("p99 delay in ms", senders.delayMillis(0.99), median, List.of()));
    }
}
