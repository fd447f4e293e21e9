package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;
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

    /** The command-line options. */
    private static final class Options {
        private int rounds = 3;
        private int seconds = 4;
        private boolean peers = true;
        private boolean twoNodes;
        private boolean redraw;
        private @Nullable Path baseline;
        private String name = "xmpp";
        private Path output = Path.of("deploy/target/bench");
        private final List<String> only = new ArrayList<>();
        private final List<String> servers = new ArrayList<>();

        private Options(List<String> arguments) {
            Iterator<String> remaining = arguments.iterator();
            while (remaining.hasNext()) {
                String argument = remaining.next();
                switch (argument) {
                    case "--rounds" -> rounds = Integer.parseInt(remaining.next());
                    case "--seconds" -> seconds = Integer.parseInt(remaining.next());
                    case "--alone" -> peers = false;
                    case "--baseline" -> baseline = Path.of(remaining.next()).toAbsolutePath();
                    case "--two-nodes" -> twoNodes = true;
                    case "--redraw" -> redraw = true;
                    case "--name" -> name = remaining.next();
                    case "--only" -> only.add(remaining.next());
                    case "--server" -> servers.add(remaining.next());
                    case "--output" -> output = Path.of(remaining.next());
                    default -> throw new IllegalArgumentException("there is no option " + argument);
                }
            }
        }
    }

    /** Runs the benchmark. The arguments are the distribution, a directory for the servers' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        try {
            List<String> all = List.of(arguments);
            Options options = new Options(all.subList(2, all.size()));
            run(Path.of(arguments[0]), Path.of(arguments[1]), options);
        } catch (IllegalArgumentException | NoSuchElementException invalid) {
            System.err.print("bench: " + invalid.getMessage() + "\n" + USAGE);
            System.exit(2);
        }
    }

    private static void run(Path distribution, Path scratch, Options options) throws IOException {
        Results results = options.redraw
                ? BenchmarkRunner.read(options.output, options.name)
                : measured(distribution, scratch, options);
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
        if (options.baseline != null) {
            servers.add(new TrestleXmppServer(BASELINE, options.baseline, scratch.resolve("baseline"), 3, false));
        }
        if (options.peers) {
            servers.add(new ProsodyServer(scratch.resolve("prosody"), ServerSettings.SINGLE_ADDRESS));
            servers.add(new EjabberdServer(scratch.resolve("ejabberd"), ServerSettings.SINGLE_ADDRESS));
        }
        servers.removeIf(server -> !options.servers.isEmpty() && !options.servers.contains(server.name()));
        ThroughputWorkload.Seconds first = new ThroughputWorkload.Seconds(20, options.seconds);
        ThroughputWorkload.Seconds later = new ThroughputWorkload.Seconds(5, options.seconds);
        List<Workload<XmppBenchmarkServer>> workloads = new ArrayList<>(List.of(
                new ThroughputWorkload(ThroughputWorkload.Kind.CLIENTS, first),
                new ThroughputWorkload(ThroughputWorkload.Kind.SECURED_CLIENTS, later),
                TrafficCostComparisonWorkload.webSockets(later),
                TrafficCostComparisonWorkload.resumable(first),
                new ThroughputWorkload(ThroughputWorkload.Kind.COMPONENT_TO_CLIENTS, later),
                new ThroughputWorkload(ThroughputWorkload.Kind.CLIENTS_TO_COMPONENT, later),
                new ThroughputWorkload(ThroughputWorkload.Kind.COMPONENTS, later),
                new FixedRateWorkload(later),
                new RoomMessageWorkload(new ThroughputWorkload.Seconds(0, options.seconds)),
                new RoomJoinWorkload(),
                new LoginWorkload(ClientTransport.PLAIN),
                new LoginWorkload(ClientTransport.TLS),
                new LoginStormWorkload(),
                new IdleMemoryWorkload(ClientTransport.PLAIN, 10_000),
                new IdleMemoryWorkload(ClientTransport.TLS, 10_000),
                new IdleMemoryWorkload(ClientTransport.WEB_SOCKET, 10_000),
                new ResumableMemoryWorkload(10_000)));
        workloads.removeIf(
                workload -> !options.only.isEmpty() && options.only.stream().noneMatch(workload.title()::contains));
        Results results = new BenchmarkRunner(System.out).run(servers, workloads, options.rounds);
        results.note(SECONDS, options.seconds);
        results.note(WARM_UP, JitWarmUp.METHOD);
        results.note(CORES, Runtime.getRuntime().availableProcessors());
        return results;
    }
}
