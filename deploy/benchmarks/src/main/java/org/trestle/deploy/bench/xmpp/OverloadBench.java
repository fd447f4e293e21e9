package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClientTransport;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.MessageTracker;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/**
 * Measures the peak login rate of one node in a three-node cluster, and then overloads that node with a multiple of
 * that rate.
 */
public final class OverloadBench {
    /** The fraction of the peak login rate that the node must still complete under overload. */
    private static final double TARGET = 0.7;

    /**
     * The number of concurrent logins for measuring the peak. It saturates the node, but is too low to cause refusals.
     */
    private static final int CONCURRENCY = 200;

    private static final int ESTABLISHED = 50;

    private static final String USAGE = """
            usage: deploy/bench overload [OPTION]...
              --warm-up N   seconds of logins before the measurement (default 60)
              --seconds N   duration of each measured phase (default 20)
              --factor N    arrival rate as a multiple of the peak (default 10)
            """;

    private OverloadBench() {}

    record Options(Duration warmUp, Duration phase, int factor) {
        static Options parse(BenchmarkArguments arguments) {
            return new Options(
                    Duration.ofSeconds(arguments.number("--warm-up", 60, 1)),
                    Duration.ofSeconds(arguments.number("--seconds", 20, 1)),
                    arguments.number("--factor", 10, 1));
        }
    }

    /**
     * One measured phase.
     *
     * @param cores processors used by the loaded node, by the other two nodes, and by the generator
     */
    record Phase(String name, double seconds, LoginFlood logins, List<Long> roundTripNanos, List<Double> cores) {
        double completedPerSecond() {
            return logins.completedInTime / seconds;
        }

        double arrivalsPerSecond() {
            return logins.arrivals / seconds;
        }
    }

    /**
     * The result of the benchmark: the phases before, during and after the overload, and the damage that the overload
     * caused.
     *
     * @param incidents the fenced or lost nodes, and the disconnections and errors of established clients
     */
    record Result(Phase before, Phase overload, Phase after, List<String> incidents) {
        /**
         * Returns the higher of the peak login rates measured before and after the overload. Goodput is reported as a
         * fraction of the peak, so using the higher rate keeps the result conservative.
         */
        double peak() {
            return Math.max(before.completedPerSecond(), after.completedPerSecond());
        }

        double goodput() {
            return overload.completedPerSecond() / peak();
        }

        boolean safe() {
            return incidents.isEmpty() && overload.logins.failures.isEmpty();
        }
    }

    /**
     * Runs the benchmark and exits with 1 if a target is missed. The arguments are the distribution, a directory for
     * the nodes' data, and the options.
     */
    public static void main(String[] arguments) throws IOException {
        Options options = BenchmarkArguments.parseOrExit(arguments, USAGE, Options::parse);
        Result result = measure(Path.of(arguments[0]), Path.of(arguments[1]), options);
        System.out.print(report(result));
        System.exit(result.safe() && result.goodput() >= TARGET ? 0 : 1);
    }

    static Result measure(Path distribution, Path scratch, Options options) throws IOException {
        TrestleXmppServer cluster =
                new TrestleXmppServer(distribution, scratch.resolve("overload"), 3, ServerSettings.SINGLE_ADDRESS);
        try {
            cluster.start();
            return measure(cluster, options);
        } finally {
            cluster.stop();
        }
    }

    private static Result measure(TrestleXmppServer cluster, Options options) throws IOException {
        // The established clients have their own event loop, so that the logins do not delay them in this process.
        try (LoadGenerator bystanders = new LoadGenerator();
                LoadGenerator generator = new LoadGenerator(LoadGenerator.LOOPBACK_NETWORK, ESTABLISHED)) {
            ClientEndpoint node =
                    ClientEndpoint.unmanaged(cluster, ClientTransport.TLS).get(0);
            Queue<String> incidents = new ConcurrentLinkedQueue<>();
            bystanders.onIncident((kind, description) -> incidents.add(description));
            Queue<Long> roundTrips = establish(bystanders, node);
            List<String> earlier = cluster.fencings();

            Duration third = options.warmUp.dividedBy(3);
            double cold = new LoginFlood(generator, node, third).closedLoop(CONCURRENCY).completedInTime
                    / (third.toMillis() / 1e3);
            // Overload the node during the warm-up too, so that the code that refuses logins is compiled.
            new LoginFlood(generator, node, third).openLoop(options.factor * cold);
            new LoginFlood(generator, node, third).closedLoop(CONCURRENCY);

            Duration time = options.phase;
            Load peak = () -> new LoginFlood(generator, node, time).closedLoop(CONCURRENCY);
            Phase before = phase("Peak, before", time, cluster, roundTrips, peak);
            Load flood =
                    () -> new LoginFlood(generator, node, time).openLoop(options.factor * before.completedPerSecond());
            Phase overload = phase("Overload", time, cluster, roundTrips, flood);
            Phase after = phase("Peak, after", time, cluster, roundTrips, peak);
            cluster.fencings().stream().filter(line -> !earlier.contains(line)).forEach(incidents::add);
            return new Result(before, overload, after, List.copyOf(incidents));
        }
    }

    /** Logs in clients that each send themselves two messages per second, and returns the queue for their delays. */
    private static Queue<Long> establish(LoadGenerator generator, ClientEndpoint node) throws IOException {
        Queue<Long> roundTripNanos = new ConcurrentLinkedQueue<>();
        TrafficDriver driver = new TrafficDriver(generator, List.of());
        for (ResumableClient client : generator.login(List.of(node), ESTABLISHED)) {
            MessageTracker tracker = new MessageTracker(1, generator::fail);
            tracker.onDelivery((sender, recipient, nanos) -> roundTripNanos.add(nanos));
            driver.add(List.of(tracker.addSender(
                    number -> client.send(OneToOneChatTraffic.message(client.jid(), "chat", number)))));
            generator.run(() -> client.onStanza(tracker.recipient(0)));
        }
        driver.paceEvenly(2 * ESTABLISHED);
        return roundTripNanos;
    }

    private interface Load {
        LoginFlood run() throws IOException;
    }

    private static Phase phase(
            String name, Duration duration, TrestleXmppServer cluster, Queue<Long> roundTrips, Load load)
            throws IOException {
        List<Long> nodes = cluster.processes();
        List<List<Long>> groups = List.of(
                nodes.subList(0, 1),
                nodes.subList(1, nodes.size()),
                List.of(ProcessHandle.current().pid()));
        roundTrips.clear();
        long[] micros = new long[groups.size()];
        for (int i = 0; i < micros.length; i++) {
            micros[i] = ResourceUsage.of(groups.get(i)).cpuMicros();
        }
        long start = System.nanoTime();
        LoginFlood logins = load.run();
        double elapsedMicros = (System.nanoTime() - start) / 1e3;
        Double[] cores = new Double[micros.length];
        for (int i = 0; i < micros.length; i++) {
            cores[i] = (ResourceUsage.of(groups.get(i)).cpuMicros() - micros[i]) / elapsedMicros;
        }
        return new Phase(name, duration.toMillis() / 1e3, logins, List.copyOf(roundTrips), List.of(cores));
    }

    static String report(Result result) {
        StringBuilder text = new StringBuilder("| Phase | Arrivals/s | Logins/s | Refused | Failed | Timed out"
                + " | Login, ms (median, p99) | Refusal, ms | Established clients' round trip, ms"
                + " | Cores: node, other nodes, generator |\n|---|---|---|---|---|---|---|---|---|---|\n");
        for (Phase phase : List.of(result.before, result.overload, result.after)) {
            text.append(String.format(
                    Locale.ROOT,
                    "| %s | %.0f | %.0f | %d | %d | %d | %s | %s | %s | %.2f, %.2f, %.2f |%n",
                    phase.name,
                    phase.arrivalsPerSecond(),
                    phase.completedPerSecond(),
                    phase.logins.refusalNanos.size(),
                    phase.logins.failures.size(),
                    phase.logins.timeouts,
                    percentiles(phase.logins.loginNanos),
                    percentiles(phase.logins.refusalNanos),
                    percentiles(phase.roundTripNanos),
                    phase.cores.get(0),
                    phase.cores.get(1),
                    phase.cores.get(2)));
        }
        text.append(String.format(
                Locale.ROOT,
                "%nAt %.1f times the peak rate, completed logins were %.0f %% of the peak (target: %.0f %%).%n"
                        + "Fencings, and disconnections or errors of established clients: %d.%n",
                result.overload.arrivalsPerSecond() / result.peak(),
                100 * result.goodput(),
                100 * TARGET,
                result.incidents.size()));
        result.incidents.forEach(line -> text.append(line).append('\n'));
        if (!result.overload.logins.failures.isEmpty()) {
            text.append("First failure: ")
                    .append(result.overload.logins.failures.get(0))
                    .append('\n');
        }
        return text.toString();
    }

    private static String percentiles(List<Long> nanos) {
        List<Long> sorted = nanos.stream().sorted().toList();
        return sorted.isEmpty()
                ? ""
                : sorted.get(sorted.size() / 2) / 1_000_000 + ", " + sorted.get(sorted.size() * 99 / 100) / 1_000_000;
    }
}
