package org.trestle.deploy.bench.federation;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.ComparisonBenchmark;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.server.EjabberdServer;
import org.trestle.deploy.bench.server.ProsodyServer;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** The entry point of {@code deploy/bench federation}. */
public final class FederationBench {
    public static final ComparisonBenchmark PAGE = new ComparisonBenchmark(
            "federation", "Federation benchmark: CPU per message between two servers", """
            Each figure is the sum over two single-node servers of the same kind, with message archives off. It covers \
            {seconds} s, and Trestle warmed up for {warm-up} s. The method is in `docs/reference/benchmarks.md`.""", """
              --servers LIST     servers, separated by commas: trestle, prosody, ejabberd (default all)
              --seconds N        duration of the measurement (default 30)
              --warm-up N        Trestle's warm-up in seconds (default 120)
              --clients N        clients on each of the two servers (default 500)
            """);

    private FederationBench() {}

    /** Runs the benchmark. The arguments are the distribution, a directory for the servers' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        PAGE.main(arguments, FederationBench::plan);
    }

    static ComparisonBenchmark.Measurement plan(Path distribution, Path scratch, BenchmarkArguments arguments) {
        FederatedChatWorkload chat = new FederatedChatWorkload(
                arguments.number("--clients", 500, 1),
                arguments.number("--seconds", 30, 1),
                arguments.number("--warm-up", 120, 0));
        List<FederatedPair> pairs = arguments.choices("--servers", "trestle", "prosody", "ejabberd").stream()
                .map(name -> new FederatedPair(
                        server(name, 1, distribution, scratch), server(name, 2, distribution, scratch)))
                .toList();
        return () -> {
            Results results = new BenchmarkRunner(System.out).run(pairs, List.of(chat), 1);
            results.note("seconds", chat.measuredSeconds());
            results.note("warm-up", chat.warmUpSeconds());
            return results;
        };
    }

    private static XmppBenchmarkServer server(String name, int site, Path distribution, Path scratch) {
        ServerSettings settings = new ServerSettings(false, ServerSettings.Archives.OFF, site);
        Path directory = scratch.resolve(name + site);
        return switch (name) {
            case "trestle" -> new TrestleXmppServer(distribution, directory, 1, settings);
            case "prosody" -> new ProsodyServer(directory, settings);
            default -> new EjabberdServer(directory, settings);
        };
    }
}
