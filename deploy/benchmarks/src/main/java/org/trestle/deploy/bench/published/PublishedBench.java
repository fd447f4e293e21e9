package org.trestle.deploy.bench.published;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.HostDescription;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.bulk.BulkBench;
import org.trestle.deploy.bench.conference.ConferenceBench;
import org.trestle.deploy.bench.conference.ReconnectStormWorkload;
import org.trestle.deploy.bench.paired.PairedBench;
import org.trestle.deploy.bench.paired.PairedControls;
import org.trestle.deploy.bench.paired.ShippedBench;
import org.trestle.deploy.bench.pause.ClientPauseBench;
import org.trestle.deploy.bench.pause.PauseBench;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.size.SizeBench;
import org.trestle.deploy.bench.stress.NeighborBench;
import org.trestle.deploy.bench.stress.StressBench;
import org.trestle.deploy.bench.turn.TurnBench;
import org.trestle.deploy.bench.xmpp.EdgeCostWorkload;
import org.trestle.deploy.bench.xmpp.LargeRoomWorkload;
import org.trestle.runtime.shell.BuildInfo;

/** The entry point of {@code deploy/bench published}. */
public final class PublishedBench {
    /** The fact that names the column of an earlier release. */
    static final String BASELINE = "baseline";

    private static final String USAGE = """
            usage: deploy/bench published [OPTION]...
            Measures the published workloads, and after each one updates docs/bench and the generated tables of the manual.
              --only LIST        workloads, separated by commas: pauses, direct, clients, paired, shipped, failover, chat, memory, meetings, bridge, office, sizes, bulk, regressions, stress, neighbor, relay (default all)
              --baseline DIR     the distribution of an earlier release, for paired, shipped, regressions and relay
              --also DIR         a further release for shipped
              --baseline-name N  the heading of its column (default its version)
              --samples N        take this many samples instead of the published number; the pages state it
              --trial DIR        check the setup with tiny sizes, and write the pages to DIR instead of the checkout
              --redraw           regenerate the pages from the result files without measuring
            """;

    /** The sizes and durations of a trial. They precede the published ones, and the first value of an option counts. */
    private static final String TRIAL =
            "--accounts 20 --department 10 --storm-sessions 50 --chat-clients 20 --bridge-clients 10 --meetings 4"
                    + " --warm-up 2 --warm-stanzas 30 --minute 1 --seconds 1 --samples 1";

    /** The sessions whose failover time is measured. They are so few that the time is mostly that of detecting the crash. */
    private static final int FAILOVER_SESSIONS = 100;

    /** One account for each occupant of the large room. */
    private static final int REGRESSION_ACCOUNTS = 200;

    private final Path distribution;
    private final Path scratch;
    private final List<String> only;
    private final String baseline;
    private final String baselineName;
    private final List<String> also;
    private final String trial;
    private final boolean redraw;
    private final int samples;

    private PublishedBench(Path distribution, Path scratch, BenchmarkArguments arguments) {
        this.distribution = distribution;
        this.scratch = scratch;
        only = arguments.choices(
                "--only",
                Arrays.stream(PublishedWorkload.values())
                        .map(PublishedWorkload::id)
                        .toArray(String[]::new));
        baseline = arguments.text("--baseline", "");
        baselineName = "Trestle "
                + arguments.text(
                        "--baseline-name",
                        BuildInfo.read(Path.of(baseline, "lib")).version());
        also = arguments.texts("--also");
        samples = arguments.number("--samples", 0, 0);
        trial = arguments.text("--trial", "");
        redraw = arguments.flag("--redraw");
        arguments.requireConsumed();
        if (!baseline.isEmpty() && !Files.isExecutable(Path.of(baseline, "bin/trestle"))) {
            throw new IllegalArgumentException(
                    "--baseline needs a distribution, but " + baseline + " has no bin/trestle");
        }
    }

    /**
     * Runs the benchmark. The arguments are the distribution, a directory for the servers' data, and the options. The
     * exit status is 2 for invalid options, and 1 if a measurement failed.
     */
    public static void main(String[] arguments) throws IOException {
        BenchmarkArguments options = new BenchmarkArguments(List.of(arguments).subList(2, arguments.length));
        if (options.flag("--help")) {
            System.out.print(USAGE);
            return;
        }
        try {
            System.exit(new PublishedBench(Path.of(arguments[0]), Path.of(arguments[1]), options).run() ? 0 : 1);
        } catch (IllegalArgumentException invalid) {
            System.err.print("bench: " + invalid.getMessage() + "\n" + USAGE);
            System.exit(2);
        }
    }

    private boolean run() throws IOException {
        Path checkout = trial.isEmpty() ? Path.of("") : copyPages(Path.of(""), Path.of(trial));
        new PublishedPages(checkout).write(); // Finds an unusable file before minutes are spent on measuring.
        if (redraw) {
            return true;
        }
        String commit = BuildInfo.read(distribution.resolve("lib")).commit();
        if (commit == null) {
            throw new IllegalArgumentException("a published result must name its commit; build in a Git checkout");
        }
        boolean succeeded = true;
        for (PublishedWorkload workload : PublishedWorkload.values()) {
            if (workload.needsBaseline() && baseline.isEmpty() && only.contains(workload.id())) {
                System.out.println("bench: " + workload.id() + " is not measured, because it needs --baseline");
                succeeded &= only.size() == PublishedWorkload.values().length;
            } else if (only.contains(workload.id())) {
                succeeded &= publish(workload, commit, checkout);
            }
        }
        return succeeded;
    }

    /** Measures a workload. Its earlier results stay if nothing could be measured on Trestle itself. */
    private boolean publish(PublishedWorkload workload, String commit, Path checkout) throws IOException {
        System.out.println("\n" + workload.title + ", commit " + commit);
        String loadBefore = HostDescription.loadAverage();
        Results results;
        try {
            results = measure(workload).withoutTargets();
        } catch (IOException failed) {
            System.out.println("bench: " + failed.getMessage() + "; the earlier results of " + workload.id() + " stay");
            return false;
        }
        results.note("commit", commit);
        results.note(
                "host",
                HostDescription.describe() + ", Java "
                        + (workload == PublishedWorkload.PAIRED
                                ? Integer.toString(Runtime.version().feature())
                                : javaVersion()));
        results.note("load", loadBefore + " before and " + HostDescription.loadAverage() + " after");
        if (results.servers().contains(baselineName)) {
            results.note(BASELINE, baselineName);
        }
        System.out.println("\n" + results.table() + PublishedPages.comparisonWithBaseline(results)
                + (workload == PublishedWorkload.PAIRED ? PairedControls.warning(results) : ""));
        String trestle = PublishedPages.trestle(results);
        if (results.rows().stream().allMatch(row -> row.median(trestle) == null)) {
            System.out.println("bench: the earlier results stay; to try again, use --only " + workload.id());
            return false;
        }
        BenchmarkRunner.writeResults(checkout.resolve(PublishedPages.RESULTS), workload.id(), results);
        new PublishedPages(checkout).write();
        return results.rows().stream().allMatch(row -> row.failures().isEmpty())
                && (workload != PublishedWorkload.PAIRED || PairedControls.pass(results));
    }

    private Results measure(PublishedWorkload workload) throws IOException {
        List<String> options = new ArrayList<>(List.of(workload.options.split(" ")));
        if (!trial.isEmpty()) {
            options.addAll(0, List.of(TRIAL.split(" ")));
        }
        if (samples > 0) {
            options.addAll(0, List.of("--samples", Integer.toString(samples)));
        }
        if (workload == PublishedWorkload.CLIENTS) {
            return ClientPauseBench.measure(
                    distribution, scratch, new BenchmarkArguments(options).number("--samples", 1, 1));
        }
        if (workload == PublishedWorkload.PAUSES || workload == PublishedWorkload.DIRECT) {
            return PauseBench.measure(
                    distribution,
                    scratch,
                    new BenchmarkArguments(options).number("--samples", 1, 1),
                    workload == PublishedWorkload.DIRECT);
        }
        if (workload == PublishedWorkload.PAIRED) {
            options.addAll(List.of("--baseline", baseline));
            return PairedBench.plan(distribution, scratch, new BenchmarkArguments(options))
                    .run();
        }
        if (workload == PublishedWorkload.SHIPPED) {
            options.addAll(List.of("--baseline", baseline));
            also.forEach(release -> options.addAll(List.of("--also", release)));
            return ShippedBench.plan(distribution, scratch, new BenchmarkArguments(options))
                    .run();
        }
        Map<String, Path> releases = baseline.isEmpty()
                ? Map.of()
                : Map.of(baselineName, Path.of(baseline).toAbsolutePath());
        if (workload == PublishedWorkload.RELAY) {
            BenchmarkArguments relay = new BenchmarkArguments(options);
            return TurnBench.measureSinglePackets(
                    distribution, releases, scratch, relay.number("--seconds", 1, 1), relay.number("--samples", 1, 1));
        }
        if (workload == PublishedWorkload.SIZES) {
            return SizeBench.measure(distribution, scratch, new BenchmarkArguments(options));
        }
        if (workload == PublishedWorkload.BULK) {
            return BulkBench.measure(distribution, scratch, new BenchmarkArguments(options));
        }
        if (workload == PublishedWorkload.NEIGHBOR) {
            return NeighborBench.measure(distribution, scratch, new BenchmarkArguments(options));
        }
        if (workload == PublishedWorkload.STRESS) {
            return StressBench.plan(distribution, scratch, new BenchmarkArguments(options))
                    .run();
        }
        if (workload == PublishedWorkload.REGRESSIONS) {
            return measureRegressions(releases, new BenchmarkArguments(options));
        }

        return ConferenceBench.plan(distribution, scratch, new BenchmarkArguments(options))
                .run();
    }

    private Results measureRegressions(Map<String, Path> releases, BenchmarkArguments options) throws IOException {
        int warmUp = options.number("--warm-up", 1, 1);
        int seconds = options.number("--seconds", 1, 1);
        ServerSettings settings =
                new ServerSettings(true, ServerSettings.Archives.DEFAULT_STORE, 0, REGRESSION_ACCOUNTS);
        List<TrestleXmppServer> servers = new ArrayList<>();
        releases.forEach((name, release) ->
                servers.add(new TrestleXmppServer(name, release, scratch.resolve("baseline"), 3, settings)));
        servers.add(new TrestleXmppServer(distribution, scratch.resolve("trestle"), 3, settings));
        List<Workload<? super TrestleXmppServer>> workloads = List.of(
                new LargeRoomWorkload(warmUp, seconds),
                new EdgeCostWorkload(scratch, warmUp, seconds),
                new ReconnectStormWorkload(FAILOVER_SESSIONS, false));
        Results results = new BenchmarkRunner(System.out).run(servers, workloads, options.number("--samples", 1, 1));
        results.note("warm-up", warmUp);
        results.note("seconds", seconds);
        return results;
    }

    /** Returns the feature version of the Java that runs the nodes, which is the distribution's own if it has one. */
    private String javaVersion() throws IOException {
        Path release = distribution.resolve("runtime/release");
        return Files.exists(release)
                ? Files.readString(release).replaceAll("(?s).*JAVA_VERSION=\"(\\d+).*", "$1")
                : Integer.toString(Runtime.version().feature());
    }

    static Path copyPages(Path checkout, Path directory) throws IOException {
        Files.createDirectories(directory.resolve(PublishedPages.RESULTS));
        List<String> files =
                new ArrayList<>(List.of(PublishedPages.README, PublishedPages.PROFILE, PublishedPages.SIZING));
        for (PublishedWorkload workload : PublishedWorkload.values()) {
            if (Files.exists(checkout.resolve(PublishedPages.resultFile(workload)))) {
                files.add(PublishedPages.resultFile(workload));
            }
        }
        for (String file : files) {
            Files.createDirectories(directory.resolve(file).getParent());
            Files.writeString(directory.resolve(file), Files.readString(checkout.resolve(file)));
        }
        return directory;
    }
}
