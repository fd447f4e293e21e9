package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.EjabberdServer;
import org.trestle.deploy.bench.server.ProsodyServer;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** The entry point of {@code deploy/bench xmpp}. */
public final class XmppBench {
    static final String BASELINE = "Baseline, three nodes";

    private static final String TITLE = "XMPP benchmark: server CPU and memory";

    // The keys under which the results record the measurement conditions, such as the duration.
    private static final String SECONDS = "seconds";
    private static final String CORES = "cores";
    private static final String WARM_UP = "warm-up";

    private static final String PREFACE = """
            Measured with `deploy/bench xmpp`. %s, with %s s per workload. The load generator and the servers share %s cores.%s \
            The method is in `docs/reference/benchmarks.md`.""";

    private static final String USAGE = """
            usage: deploy/bench xmpp [OPTION]...
              --rounds N     number of measurements per server (default 3)
              --seconds N    duration of each measurement (default 4)
              --alone        measure only Trestle, without Prosody and ejabberd
              --baseline DIR also measure three nodes of the distribution in DIR, such as an earlier build
              --two-nodes    run all traffic and login workloads on two nodes too, not only client-to-client traffic
              --name NAME    base name of the output files (default xmpp)
              --only WORDS   run only the workloads whose titles contain these words
              --server NAME  measure only the server with this name in the table
              --output DIR   directory for the page and the chart (default deploy/target/bench)
              --redraw       regenerate the page and the chart from DIR/NAME.tsv without measuring
            """;

    private XmppBench() {}

    private record Options(
            int rounds,
            int seconds,
            boolean peers,
            boolean redraw,
            Path output,
            List<String> only,
            boolean twoNodes,
            String baseline,
            String name,
            List<String> servers) {
        static Options parse(BenchmarkArguments arguments) {
            return new Options(
                    arguments.number("--rounds", 3, 1),
                    arguments.number("--seconds", 4, 1),
                    !arguments.flag("--alone"),
                    arguments.flag("--redraw"),
                    arguments.output(),
                    arguments.texts("--only"),
                    arguments.flag("--two-nodes"),
                    arguments.text("--baseline", ""),
                    arguments.text("--name", "xmpp"),
                    arguments.texts("--server"));
        }
    }

    /** Runs the benchmark. The arguments are the distribution, a directory for the servers' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        Options options = BenchmarkArguments.parseOrExit(arguments, USAGE, Options::parse);
        Results results = options.redraw
                ? BenchmarkRunner.read(options.output, options.name)
                : measured(Path.of(arguments[0]), Path.of(arguments[1]), options);
        write(options.output, options.name, results);
        System.out.println();
        System.out.println(results.table());
    }

    /** Writes the page, the chart and the raw results. */
    static void write(Path directory, String name, Results results) throws IOException {
        // Take the description of the warm-up from the stored results, so that a page regenerated from old results
        // describes how they were measured.
        String warmUp = results.noted(WARM_UP) ? " " + results.fact(WARM_UP) : "";
        String preface = PREFACE.formatted(
                Results.describeRounds(results.rounds(), true), results.fact(SECONDS), results.fact(CORES), warmUp);
        BenchmarkRunner.write(directory, name, TITLE, preface, results);
    }

    private static Results measured(Path distribution, Path scratch, Options options) throws IOException {
        List<XmppBenchmarkServer> servers = new ArrayList<>();
        servers.add(new TrestleXmppServer(distribution, scratch.resolve("trestle"), 1, true));
        servers.add(new TrestleXmppServer(distribution, scratch.resolve("two"), 2, options.twoNodes));
        servers.add(new TrestleXmppServer(distribution, scratch.resolve("three"), 3, false));
        if (!options.baseline.isEmpty()) {
            servers.add(new TrestleXmppServer(
                    BASELINE, Path.of(options.baseline).toAbsolutePath(), scratch.resolve("baseline"), 3, false));
        }
        if (options.peers) {
            servers.add(new ProsodyServer(scratch.resolve("prosody"), ServerSettings.SINGLE_ADDRESS));
            servers.add(new EjabberdServer(scratch.resolve("ejabberd"), ServerSettings.SINGLE_ADDRESS));
        }
        servers.removeIf(server -> !options.servers.isEmpty() && !options.servers.contains(server.name()));
        List<Workload<XmppBenchmarkServer>> workloads = new ArrayList<>(new MessageWorkloads(options.seconds).all());
        workloads.add(LargeRoomWorkloads.messages(120, true, options.seconds));
        workloads.add(LargeRoomWorkloads.joins());
        workloads.addAll(LoginWorkloads.all());
        workloads.removeIf(
                workload -> !options.only.isEmpty() && options.only.stream().noneMatch(workload.title()::contains));
        Results results = new BenchmarkRunner(System.out).run(servers, workloads, options.rounds);
        results.note(SECONDS, options.seconds);
        results.note(WARM_UP, JitWarmUp.METHOD);
        results.note(CORES, Runtime.getRuntime().availableProcessors());
        return results;
    }
}
