package org.trestle.deploy.bench.archive;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.ComparisonBenchmark;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.EjabberdServer;
import org.trestle.deploy.bench.server.ProsodyServer;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.ServerSettings.Archives;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** The entry point of {@code deploy/bench archive}. */
public final class ArchiveBench {
    static final String BASELINE = "Baseline";

    public static final ComparisonBenchmark PAGE =
            new ComparisonBenchmark("archive", "Archive benchmark: archived chat, pages and memory", """
            The chat was measured for {seconds} s after Trestle had warmed up for {warm-up} s. Each kind of page was \
            measured for {page-seconds} s after {page-warm-up} s. The column "Trestle" is one node. \
            The method is in `docs/reference/benchmarks.md`.""", """
              --servers LIST     servers, separated by commas: one-node, three-nodes, prosody, ejabberd (default all)
              --only LIST        workloads: idle, chat, pages (default all)
              --baseline DIR     the distribution of an earlier build, for the memory of an idle node
              --seconds N        duration of the chat's measurement; a page is measured for a quarter of it (default 30)
              --warm-up N        Trestle's warm-up for the chat in seconds; pages get a third of it (default 120)
              --chat-clients N   clients that chat (default 1000)
              --messages N       size of the large archive (default 10000000, which needs up to 10 GB of disk space)
            """);

    private ArchiveBench() {}

    /** Runs the benchmark. The arguments are the distribution, a directory for the servers' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        PAGE.main(arguments, ArchiveBench::plan);
    }

    static ComparisonBenchmark.Measurement plan(Path distribution, Path scratch, BenchmarkArguments arguments) {
        int seconds = arguments.number("--seconds", 30, 1);
        int warmUp = arguments.number("--warm-up", 120, 0);
        int pageSeconds = Math.max(1, seconds / 4);
        int pageWarmUp = warmUp / 3;
        int clients = arguments.number("--chat-clients", XmppBenchmarkServer.USERS, 2);
        int messages = arguments.number("--messages", 10_000_000, 2 * ArchivePagingWorkload.SMALL_MESSAGES);
        List<String> only = arguments.choices("--only", "idle", "chat", "pages");
        List<Workload<XmppBenchmarkServer>> workloads = new ArrayList<>();
        if (only.contains("idle")) {
            workloads.add(new IdleNodeWorkload());
        }
        if (only.contains("chat")) {
            workloads.add(new ArchivedChatWorkload(clients, seconds, warmUp));
        }
        if (only.contains("pages")) {
            workloads.add(new ArchivePagingWorkload(messages, pageSeconds, pageWarmUp));
        }
        List<XmppBenchmarkServer> servers = servers(distribution, scratch.resolve("server"), arguments);
        return () -> {
            Results results = new BenchmarkRunner(System.out).run(servers, workloads, 1);
            results.note("seconds", seconds);
            results.note("warm-up", warmUp);
            results.note("page-seconds", pageSeconds);
            results.note("page-warm-up", pageWarmUp);
            return results;
        };
    }

    /**
     * Creates the servers to measure. They all use the same directory to save disk space: starting a server deletes the
     * large archive of the previous server.
     */
    private static List<XmppBenchmarkServer> servers(Path distribution, Path directory, BenchmarkArguments arguments) {
        List<XmppBenchmarkServer> servers = new ArrayList<>();
        for (String name : arguments.choices("--servers", "one-node", "three-nodes", "prosody", "ejabberd")) {
            for (Archives archives : List.of(Archives.DEFAULT_STORE, Archives.SQLITE)) {
                ServerSettings settings = new ServerSettings(false, archives, 0);
                switch (name) {
                    case "one-node" -> servers.add(new TrestleXmppServer(distribution, directory, 1, settings));
                    case "prosody" -> servers.add(new ProsodyServer(directory, settings));
                    case "ejabberd" -> servers.add(new EjabberdServer(directory, settings));
                    default -> {
                        if (archives == Archives.DEFAULT_STORE) {
                            servers.add(new TrestleXmppServer(distribution, directory, 3, settings));
                        }
                    }
                }
            }
        }
        String baseline = arguments.text("--baseline", "");
        if (!baseline.isEmpty()) {
            servers.add(new TrestleXmppServer(
                    BASELINE, Path.of(baseline).toAbsolutePath(), directory, 1, true, ServerSettings.WITHOUT_ARCHIVES));
        }
        return servers;
    }

    static PerformanceTarget relativeToPeers(String server, double share) {
        return PerformanceTarget.ofBest(server, share, "Prosody", "ejabberd");
    }
}
