package org.trestle.deploy.bench.sites;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.HostDescription;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.sites.SitesWorkload.Result;

/** The entry point of {@code deploy/bench sites}. It must run in a network namespace of its own. */
public final class SitesBench {
    /** The heap that the manual recommends for a witness. */
    public static final String WITNESS_JAVA_OPTIONS = "-Xmx160m";

    private static final String USAGE = """
            usage: deploy/bench sites [OPTION]...
              --round-trips MS,...  the round-trip times between the sites, in this order (default 80,20,1,0)
              --nodes N             nodes in each of the two sites, in addition to the witness (default 2)
              --rooms N             rooms with one occupant per node; each has one message in flight (default 500)
              --warm-up N           seconds at saturation before the first measurement (default 90)
              --seconds N           how long saturation is measured; the light load takes half as long (default 20)
              --option TEXT         options for all members, such as "cluster.lease = 10 s"
              --output DIR          where the tables and the members' logs go (default deploy/target/bench)
            """;

    private static final int MAX_NODES_PER_SITE = 3;
    private static final int SESSIONS_PER_ACCOUNT = 5;
    /** The first byte of {@link SiteNetwork#LOAD_NETWORK}. Packets from loopback addresses could not reach the sites. */
    private static final int CLIENT_NETWORK = 10;

    private SitesBench() {}

    record Options(List<Integer> roundTrips, int nodes, int rooms, int warmUp, int seconds, String text, Path output) {
        static Options parse(BenchmarkArguments arguments) {
            String roundTrips = arguments.text("--round-trips", "80,20,1,0");
            if (!roundTrips.matches("[0-9]{1,3}(,[0-9]{1,3})*")) {
                throw new IllegalArgumentException(
                        "--round-trips needs milliseconds from 0 to 999, such as 20,0, not " + roundTrips);
            }
            Options options = new Options(
                    Stream.of(roundTrips.split(",")).map(Integer::valueOf).toList(),
                    arguments.number("--nodes", 2, 1),
                    arguments.number("--rooms", 500, 1),
                    arguments.number("--warm-up", 90, 0),
                    arguments.number("--seconds", 20, 1),
                    arguments.text("--option", ""),
                    arguments.output());
            if (options.nodes > MAX_NODES_PER_SITE) {
                throw new IllegalArgumentException("--nodes must be at most " + MAX_NODES_PER_SITE);
            }
            return options;
        }

        int clients() {
            return 2 * nodes * rooms;
        }
    }

    /** Runs the benchmark. The arguments are the distribution, a directory for the nodes' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        Options options = BenchmarkArguments.parseOrExit(arguments, USAGE, Options::parse);
        Files.createDirectories(options.output);
        String page = measure(Path.of(arguments[0]), Path.of(arguments[1]), options);
        Files.writeString(options.output.resolve("sites.md"), page);
        System.out.println(page);
    }

    private static String measure(Path distribution, Path scratch, Options options) throws IOException {
        ServerProcess.run(
                new ProcessBuilder(
                        "sh", "-ec", "ip link set lo up; ip route add local " + SiteNetwork.LOAD_NETWORK + " dev lo"),
                "");
        Path logs = ServerProcess.recreateDirectory(options.output.resolve("sites-logs"));
        try (SiteNetwork network = SiteNetwork.open(List.of(SiteCluster.EAST, SiteCluster.WEST, SiteCluster.THIRD));
                SiteCluster cluster = new SiteCluster(distribution, scratch, logs, network, options.nodes);
                LoadGenerator generator = new LoadGenerator(CLIENT_NETWORK, 0)) {
            network.setRoundTrip(Duration.ofMillis(options.roundTrips.get(0)));
            System.out.println("starting the cluster; its logs are in " + logs);
            cluster.start(options.text, 1 + options.clients() / SESSIONS_PER_ACCOUNT);
            System.out.println("logging in " + options.clients() + " clients");
            SitesWorkload workload = new SitesWorkload(network, cluster, generator, options.roundTrips.get(0));
            workload.open(options.rooms);
            System.out.println("warming up for " + options.warmUp + " s");
            workload.warmUp(Duration.ofSeconds(options.warmUp));
            int refusedBefore = generator.refusals();
            List<Result> results = new ArrayList<>();
            for (int roundTrip : options.roundTrips) {
                Result result = workload.measure(roundTrip, options.seconds);
                results.add(result);
                System.out.println(roundTrip + " ms: " + result.saturated().describe());
            }
            long witnessMiB = ResourceUsage.of(cluster.witnessProcess()).memoryBytes() >> 20;
            return page(options, results, generator.refusals() - refusedBefore, witnessMiB);
        }
    }

    private static String page(Options options, List<Result> results, int refusals, long witnessMiB)
            throws IOException {
        return String.format(
                Locale.ROOT,
                """
                # Room messages between two sites

                Measured with `deploy/bench sites` on %s: %d+%d+1 members with %s, and %d rooms with one occupant
                on each node. The warm-up took %d s. At the end, the load average was %s, and the witness had %d MiB of resident memory.

                The delay at %d messages/s, as the median (and p99) in milliseconds. L is the leader's site, and O the other site.

                %s
                The throughput with %d messages in flight, over %d s. The nodes refused %d messages, which were sent again.
                The generator's limit is the rate that this number would allow if the delay stayed as at light load.

                %s""",
                HostDescription.describe(),
                options.nodes,
                options.nodes,
                options.text.isEmpty() ? "the default timeouts" : "`" + options.text + "`",
                options.rooms,
                options.warmUp,
                HostDescription.loadAverage(),
                witnessMiB,
                SitesWorkload.LIGHT_RATE,
                SitesReport.delays(results),
                options.clients(),
                options.seconds,
                refusals,
                SitesReport.throughput(results, options.clients()));
    }
}
