package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.HostDescription;
import org.trestle.deploy.bench.PeerSystem;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;

/** The entry point of {@code deploy/bench turn}. */
public final class TurnBench {
    private static final String NAME = "turn";
    private static final String SINGLE_PACKETS = "single packets, 160 bytes, to peers";
    private static final String TITLE = "TURN benchmark: CPU time per packet";

    // The keys under which the results record the measurement conditions: host, Java version and duration.
    private static final String MACHINE = "machine";
    private static final String JAVA = "java";
    private static final String SECONDS = "seconds";

    // The targets for the CPU time per packet, in microseconds.
    private static final double SINGLE_PACKET_TARGET_MICROS = 4.2;
    private static final double RUNS_OF_4 = 3.4;
    private static final double BURSTS = 1.2;

    private static final String PREFACE = """
            Measured with `deploy/bench turn` on %s, Java %s. %s, with %s s per packet workload. \
            The method is in `docs/reference/benchmarks.md`.""";

    private static final String USAGE = """
            usage: deploy/bench turn [--rounds N] [--seconds N] [--alone] [--coturn PROGRAM]... [--only WORDS]... [--output DIR] [--redraw]
              --rounds N        number of measurements per server (default 3)
              --seconds N       duration of each measurement (default 4)
              --alone           measure only Trestle and the programs given with --coturn
              --coturn PROGRAM  also measure this turnserver; the environment variable COTURN has the same effect.
                                The coturn of Debian 13 is measured by default, which needs root
              --only WORDS      run only the workloads whose titles contain these words
              --output DIR      directory for the page (default deploy/target/bench)
              --redraw          regenerate the page from DIR/turn.tsv without measuring
            """;

    private TurnBench() {}

    private record Options(
            int rounds,
            int seconds,
            boolean peers,
            boolean redraw,
            Path output,
            List<String> only,
            List<Path> coturns) {
        static Options parse(BenchmarkArguments arguments) {
            return new Options(
                    arguments.number("--rounds", 3, 1),
                    arguments.number("--seconds", 4, 1),
                    !arguments.flag("--alone"),
                    arguments.flag("--redraw"),
                    arguments.output(),
                    arguments.texts("--only"),
                    arguments.texts("--coturn").stream().map(Path::of).toList());
        }
    }

    /** Runs the benchmark. The arguments are the distribution, a directory for the servers' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        Options options = BenchmarkArguments.parseOrExit(arguments, USAGE, Options::parse);
        Results results = options.redraw
                ? BenchmarkRunner.read(options.output, NAME)
                : measured(Path.of(arguments[0]), Map.of(), Path.of(arguments[1]), options);
        write(options.output, results);
        System.out.println();
        System.out.println(results.table());
    }

    /** Writes the page and the raw results. */
    static void write(Path directory, Results results) throws IOException {
        String preface = PREFACE.formatted(
                results.fact(MACHINE),
                results.fact(JAVA),
                Results.describeRounds(results.rounds(), true),
                results.fact(SECONDS));
        BenchmarkRunner.write(directory, NAME, TITLE, preface, results);
    }

    /** Measures single UDP packets on Trestle, on its earlier releases by name, and on the installed coturn. */
    public static Results measureSinglePackets(
            Path distribution, Map<String, Path> releases, Path scratch, int seconds, int rounds) throws IOException {
        List<String> options = List.of(
                "--rounds", Integer.toString(rounds), "--seconds", Integer.toString(seconds), "--only", SINGLE_PACKETS);
        return measured(distribution, releases, scratch, Options.parse(new BenchmarkArguments(options)));
    }

    private static Results measured(Path distribution, Map<String, Path> releases, Path scratch, Options options)
            throws IOException {
        CpuAffinity.pinToOtherCores();
        List<TurnBenchmarkServer> servers = new ArrayList<>();
        releases.forEach((name, release) ->
                servers.add(new TrestleTurnServer(name, release, scratch.resolve("release" + servers.size()))));
        servers.add(new TrestleTurnServer(distribution, scratch.resolve("trestle")));
        servers.addAll(coturns(options, scratch));
        List<Workload<TurnBenchmarkServer>> workloads = workloads(options.seconds);
        workloads.removeIf(
                workload -> !options.only.isEmpty() && options.only.stream().noneMatch(workload.title()::contains));
        Results results = new BenchmarkRunner(System.out).run(servers, workloads, options.rounds);
        results.note(MACHINE, HostDescription.describe());
        results.note(JAVA, Runtime.version().feature());
        results.note(SECONDS, options.seconds);
        return results;
    }

    /** Returns the installed coturn servers and the explicitly requested ones. */
    private static List<CoturnServer> coturns(Options options, Path scratch) throws IOException {
        List<Path> named = new ArrayList<>(options.coturns);
        String variable = System.getenv().getOrDefault("COTURN", "");
        if (!variable.isEmpty()) {
            named.add(Path.of(variable));
        }
        List<CoturnServer> found =
                CoturnFinder.of(options.peers ? List.of(PeerSystem.TURNSERVER) : List.of(), named, scratch);
        if (found.isEmpty() && options.peers) {
            System.out.println("coturn could not be run; as root, install it with: deploy/bench --install");
        }
        return found;
    }

    private static List<Workload<TurnBenchmarkServer>> workloads(int measured) {
        RelayWorkload.Seconds first = new RelayWorkload.Seconds(20, measured);
        RelayWorkload.Seconds later = new RelayWorkload.Seconds(5, measured);
        List<Workload<TurnBenchmarkServer>> all = new ArrayList<>();
        all.add(udp(SINGLE_PACKETS, 256, 1, 160, true, first, SINGLE_PACKET_TARGET_MICROS));
        all.add(udp("single packets, 160 bytes, to clients", 256, 1, 160, false, later, SINGLE_PACKET_TARGET_MICROS));
        all.add(udp("runs of 4, 160 bytes, to peers", 256, 4, 160, true, later, RUNS_OF_4));
        all.add(udp("single packets, 1200 bytes, to peers", 256, 1, 1200, true, later, SINGLE_PACKET_TARGET_MICROS));
        all.add(udp("bursts of 16, 160 bytes, to peers", 1024, 16, 160, true, later, BURSTS));
        all.add(udp("bursts of 16, 160 bytes, to clients", 1024, 16, 160, false, later, BURSTS));
        all.add(udp("bursts of 16, 1200 bytes, to peers", 1024, 16, 1200, true, later, BURSTS));
        all.add(udp("bursts of 16, 1200 bytes, to clients", 1024, 16, 1200, false, later, BURSTS));

        return all;
    }

    private static RelayWorkload udp(
            String title,
            int window,
            int burst,
            int size,
            boolean toPeer,
            RelayWorkload.Seconds seconds,
            double targetMicros) {
        TurnLoadGenerator.Shape shape = new TurnLoadGenerator.Shape(window, burst, size, toPeer, !toPeer);
        return new RelayWorkload(title, burst == 16, shape, seconds, targetMicros);
    }
}
