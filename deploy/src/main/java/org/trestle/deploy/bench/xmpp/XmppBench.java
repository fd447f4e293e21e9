package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Rounds;
import org.trestle.deploy.bench.Workload;

/** The entry point of {@code deploy/bench xmpp}. */
public final class XmppBench {
    static final String OURS = "Trestle";
    static final String OURS_ON_TWO = "Trestle, two nodes";
    static final String OURS_ON_THREE = "Trestle, three nodes";

    private static final String TITLE = "XMPP benchmark: server CPU and memory";

    // The names of the measurement conditions that the page reports.
    private static final String SECONDS = "seconds";
    private static final String CORES = "cores";
    private static final String WARM_UP = "warm-up";

    private static final String PREFACE = """
            Measured with `deploy/bench xmpp`. %s, with %s s per workload. The load generator and the servers share %s cores.%s \
            See the [method](../reference/benchmarks.md#xmpp).""";

    private static final String USAGE = """
            usage: deploy/bench xmpp [OPTION]...
              --rounds N     number of measurements per server (default 3)
              --seconds N    duration of each measurement (default 4)
              --alone        measure only Trestle, without Prosody and ejabberd
              --two-nodes    run all traffic and login workloads on two nodes too, not only client-to-client traffic
              --name NAME    base name of the output files (default xmpp)
              --only WORDS   run only the workloads whose titles contain these words
              --server NAME  measure only the server with this name in the table
              --output DIR   directory for the page and the chart (default docs/bench)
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
        private String name = "xmpp";
        private Path output = Path.of("docs/bench");
        private final List<String> only = new ArrayList<>();
        private final List<String> servers = new ArrayList<>();

        private Options(List<String> words) {
            Iterator<String> rest = words.iterator();
            while (rest.hasNext()) {
                String word = rest.next();
                switch (word) {
                    case "--rounds" -> rounds = Integer.parseInt(rest.next());
                    case "--seconds" -> seconds = Integer.parseInt(rest.next());
                    case "--alone" -> peers = false;
                    case "--two-nodes" -> twoNodes = true;
                    case "--redraw" -> redraw = true;
                    case "--name" -> name = rest.next();
                    case "--only" -> only.add(rest.next());
                    case "--server" -> servers.add(rest.next());
                    case "--output" -> output = Path.of(rest.next());
                    default -> throw new IllegalArgumentException("there is no option " + word);
                }
            }
        }
    }

    /** Arguments: the distribution, a directory for the servers' data, then the options. */
    public static void main(String[] words) throws IOException {
        try {
            List<String> all = List.of(words);
            Options options = new Options(all.subList(2, all.size()));
            run(Path.of(words[0]), Path.of(words[1]), options);
        } catch (IllegalArgumentException | NoSuchElementException wrong) {
            System.err.print("bench: " + wrong.getMessage() + "\n" + USAGE);
            System.exit(2);
        }
    }

    private static void run(Path distribution, Path scratch, Options options) throws IOException {
        Results results =
                options.redraw ? Rounds.read(options.output, options.name) : measured(distribution, scratch, options);
        write(options.output, options.name, results);
        System.out.println();
        System.out.println(results.table());
    }

    /** Writes the page, the chart and the raw results. */
    static void write(Path directory, String name, Results results) throws IOException {
        // The warm-up rule is stored with the results, so a redrawn page reports the rule that applied to them.
        String warmUp = results.noted(WARM_UP) ? " " + results.fact(WARM_UP) : "";
        String preface = PREFACE.formatted(
                Results.asWords(results.rounds(), true), results.fact(SECONDS), results.fact(CORES), warmUp);
        Rounds.write(directory, name, TITLE, preface, results);
    }

    private static Results measured(Path distribution, Path scratch, Options options) throws IOException {
        List<XmppContender> servers = new ArrayList<>();
        servers.add(new TrestleContender(distribution, scratch.resolve("trestle"), 1, true));
        servers.add(new TrestleContender(distribution, scratch.resolve("two"), 2, options.twoNodes));
        servers.add(new TrestleContender(distribution, scratch.resolve("three"), 3, false));
        if (options.peers) {
            servers.add(new ProsodyContender(scratch.resolve("prosody")));
            servers.add(new EjabberdContender(scratch.resolve("ejabberd")));
        }
        servers.removeIf(server -> !options.servers.isEmpty() && !options.servers.contains(server.name()));
        Traffic.Seconds first = new Traffic.Seconds(20, options.seconds);
        Traffic.Seconds later = new Traffic.Seconds(5, options.seconds);
        List<Workload<XmppContender>> workloads = new ArrayList<>(List.of(
                new Traffic(Traffic.Kind.CLIENTS, first),
                new Traffic(Traffic.Kind.SECURED_CLIENTS, later),
                ComparedTraffic.webSockets(later),
                ComparedTraffic.resumable(first),
                new Traffic(Traffic.Kind.COMPONENT_TO_CLIENTS, later),
                new Traffic(Traffic.Kind.CLIENTS_TO_COMPONENT, later),
                new Traffic(Traffic.Kind.COMPONENTS, later),
                new SteadyTraffic(later),
                new RoomTraffic(new Traffic.Seconds(0, options.seconds)),
                new RoomStorm(),
                new Logins(Way.PLAIN),
                new Logins(Way.TLS),
                new Storm(),
                new Idle(Way.PLAIN, 10_000),
                new Idle(Way.TLS, 10_000),
                new Idle(Way.WEB_SOCKET, 10_000),
                new IdleResumable(10_000)));
        workloads.removeIf(
                workload -> !options.only.isEmpty() && options.only.stream().noneMatch(workload.title()::contains));
        Results results = new Rounds(System.out).run(servers, workloads, options.rounds);
        results.note(SECONDS, options.seconds);
        results.note(WARM_UP, Compilers.METHOD);
        results.note(CORES, Runtime.getRuntime().availableProcessors());
        return results;
    }
}
