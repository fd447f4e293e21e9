package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.HostDescription;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.EjabberdServer;
import org.trestle.deploy.bench.server.ProsodyServer;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** The entry point of {@code deploy/bench conference}. */
public final class ConferenceBench {
    private static final String NAME = "conference";
    private static final String TITLE = "Conferencing benchmark: meetings, chat, reconnect storm and scale";
    private static final String PREFACE = """
            Measured with `deploy/bench conference` in one run on %s, which the servers shared with the load generator. \
            The host's load average was %s; whatever exceeds the benchmark's own load raises the delays and lowers the rates. \
            Each traffic figure covers %s s. Trestle warmed up for %s s before the meetings and %s s before the chat, and its \
            figures are sums over all nodes. Message archives were off on all servers. One fsync took %s ms. \
            See the [method](../reference/benchmarks.md#conferencing).""";
    private static final String USAGE = """
            usage: deploy/bench conference [OPTION]...
              --servers LIST      servers to measure, separated by commas: trestle, prosody, ejabberd (default all)
              --only LIST         workloads: meetings, chat, storm, scale, and growth, which repeats the selected
                                  meetings and chat on Trestle with ten times the rooms and clients (default all)
              --seconds N         duration of each measurement (default 30)
              --warm-up N         Trestle's warm-up in seconds; at least 120 also measures the second minute (default 240)
              --meetings N        rooms of five participants (default 200)
              --chat-clients N    clients that chat (default 1000)
              --storm-sessions N  sessions whose node is killed (default 10000)
              --idle-clients N    idle clients (default as many as the descriptor limit allows, at most 100000)
              --rooms N           rooms that the idle clients create (default 20000)
              --output DIR        directory for the page, the chart and the raw results (default docs/bench)
              --redraw            regenerate the page and the chart from DIR/conference.tsv without measuring
            """;

    private ConferenceBench() {}

    /** Runs the benchmark. The arguments are the distribution, a directory for the servers' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        try {
            BenchmarkArguments options =
                    new BenchmarkArguments(List.of(arguments).subList(2, arguments.length));
            System.out.println("\n"
                    + run(Path.of(arguments[0]), Path.of(arguments[1]), options).table());
        } catch (IllegalArgumentException invalid) {
            System.err.print("bench: " + invalid.getMessage() + "\n" + USAGE);
            System.exit(2);
        }
    }

    static Results run(Path distribution, Path scratch, BenchmarkArguments arguments) throws IOException {
        ConferenceOptions options = ConferenceOptions.parse(arguments);
        List<XmppBenchmarkServer> servers = new ArrayList<>();
        for (String name : arguments.choices("--servers", "trestle", "prosody", "ejabberd")) {
            Path directory = scratch.resolve(name);
            servers.add(
                    switch (name) {
                        case "trestle" ->
                            new TrestleXmppServer(distribution, directory, 3, ServerSettings.WITHOUT_ARCHIVES);
                        case "prosody" -> new ProsodyServer(directory, ServerSettings.WITHOUT_ARCHIVES);
                        default -> new EjabberdServer(directory, ServerSettings.WITHOUT_ARCHIVES);
                    });
        }
        Path output = Path.of(arguments.text("--output", "docs/bench"));
        boolean redraw = arguments.flag("--redraw");
        arguments.requireConsumed();
        Results results = redraw ? BenchmarkRunner.read(output, NAME) : measure(servers, options, scratch);
        write(output, results);
        return results;
    }

    private static Results measure(List<XmppBenchmarkServer> servers, ConferenceOptions options, Path scratch)
            throws IOException {
        double fsyncMillis = HostDescription.fsyncMillis(scratch);
        List<Workload<XmppBenchmarkServer>> workloads = new ArrayList<>();
        if (options.runs("meetings")) {
            workloads.add(new MeetingsWorkload(options, fsyncMillis));
        }
        if (options.runs("chat")) {
            workloads.add(new ChatWorkload(options, fsyncMillis));
        }
        // The storm leaves the cluster with two nodes, so only a workload that starts a new server may follow it.
        if (options.runs("storm")) {
            workloads.add(new ReconnectStormWorkload(options.stormSessions()));
        }
        if (options.runs("scale")) {
            workloads.add(new ScaleWorkload(options.idleClients(), options.rooms()));
        }
        Results results = new BenchmarkRunner(System.out).run(servers, workloads, 1);
        results.note("host", HostDescription.describe());
        results.note("load", HostDescription.loadAverage());
        results.note("seconds", options.seconds());
        results.note("warm-up", options.warmUpSeconds());
        results.note("chat-warm-up", options.chatWarmUpSeconds());
        results.note("fsync", String.format(Locale.ROOT, "%.1f", fsyncMillis));
        return results;
    }

    /** Writes the page, the chart and the raw results. */
    static void write(Path directory, Results results) throws IOException {
        Object[] facts = Stream.of("host", "load", "seconds", "warm-up", "chat-warm-up", "fsync")
                .map(results::fact)
                .toArray();
        BenchmarkRunner.write(directory, NAME, TITLE, PREFACE.formatted(facts), results);
    }

    static List<PerformanceTarget> relativeToPeers(double share) {
        return List.of(PerformanceTarget.ofBest(TrestleXmppServer.THREE_NODES, share, "Prosody", "ejabberd"));
    }

    static List<PerformanceTarget> atMost(double limit) {
        return List.of(PerformanceTarget.atMost(TrestleXmppServer.THREE_NODES, limit));
    }
}
