package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.NoSuchElementException;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.xmpp.LoginAttempt.Outcome;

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
        static Options of(List<String> arguments) {
            int warmUp = 60;
            int seconds = 20;
            int factor = 10;
            for (Iterator<String> remaining = arguments.iterator(); remaining.hasNext(); ) {
                String argument = remaining.next();
                switch (argument) {
                    case "--warm-up" -> warmUp = Integer.parseInt(remaining.next());
                    case "--seconds" -> seconds = Integer.parseInt(remaining.next());
                    case "--factor" -> factor = Integer.parseInt(remaining.next());
                    default -> throw new IllegalArgumentException("there is no option " + argument);
                }
            }
            if (warmUp < 1 || seconds < 1 || factor < 1) {
                throw new IllegalArgumentException("all options must be at least 1");
            }
            return new Options(Duration.ofSeconds(warmUp), Duration.ofSeconds(seconds), factor);
        }
    }

    /**
     * One measured phase.
     *
     * @param cores processors used by the loaded node, by the other two nodes, and by the generator
     */
    record Phase(
            String name,
            double seconds,
            LoginLoadGenerator.Tally logins,
            List<Long> roundTripNanos,
            List<Double> cores) {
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
     * @param fencings the log lines in which a node fenced itself or declared another node lost
     * @param disconnected the number of previously logged-in clients that lost their connection
     */
    record Result(Phase before, Phase overload, Phase after, List<String> fencings, long disconnected) {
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
            return fencings.isEmpty() && disconnected == 0 && overload.logins.count(Outcome.FAILED) == 0;
        }
    }

    /**
     * Runs the benchmark and exits with 1 if a target is missed. The arguments are the distribution, a directory for
     * the nodes' data, and the options.
     */
    public static void main(String[] arguments) throws IOException {
        List<String> all = List.of(arguments);
        Options options;
        try {
            options = Options.of(all.subList(2, all.size()));
        } catch (IllegalArgumentException | NoSuchElementException invalid) {
            System.err.print("bench: " + invalid.getMessage() + "\n" + USAGE);
            System.exit(2);
            return;
        }
        Result result = measure(Path.of(arguments[0]), Path.of(arguments[1]), options);
        System.out.print(report(result));
        System.exit(result.safe() && result.goodput() >= TARGET ? 0 : 1);
    }

    static Result measure(Path distribution, Path scratch, Options options) throws IOException {
        TrestleXmppServer cluster = new TrestleXmppServer(distribution, scratch.resolve("overload"), 3, true);
        try {
            cluster.start();
            return measure(cluster, options);
        } finally {
            cluster.stop();
        }
    }

    private static Result measure(TrestleXmppServer cluster, Options options) throws IOException {
        try (OverloadLatencyProbeClients established = new OverloadLatencyProbeClients(cluster.clients(), ESTABLISHED);
                LoginLoadGenerator load = new LoginLoadGenerator(cluster.clients())) {
            List<String> earlier = cluster.logLines();
            Duration third = options.warmUp.dividedBy(3);
            double cold = load.closedLoop(CONCURRENCY, third).completedInTime / (third.toMillis() / 1e3);
            // Overload the node during the warm-up too, so that the JIT compiler also compiles the code that refuses
            // logins.
            load.openLoop(options.factor * cold, third);
            load.closedLoop(CONCURRENCY, third);

            Duration time = options.phase;
            Phase before = phase("Peak, before", time, cluster, established, () -> load.closedLoop(CONCURRENCY, time));
            double rate = options.factor * before.completedPerSecond();
            Phase overload = phase("Overload", time, cluster, established, () -> load.openLoop(rate, time));
            Phase after = phase("Peak, after", time, cluster, established, () -> load.closedLoop(CONCURRENCY, time));
            List<String> fencings = cluster.logLines().stream()
                    .filter(line -> line.contains("fenced") || line.contains(" is lost"))
                    .filter(line -> !earlier.contains(line))
                    .toList();
            return new Result(before, overload, after, fencings, established.disconnected());
        }
    }

    private interface Load {
        LoginLoadGenerator.Tally run() throws IOException;
    }

    private static Phase phase(
            String name,
            Duration duration,
            TrestleXmppServer cluster,
            OverloadLatencyProbeClients established,
            Load load)
            throws IOException {
        List<Long> nodes = cluster.processes();
        List<List<Long>> groups = List.of(
                nodes.subList(0, 1),
                nodes.subList(1, nodes.size()),
                List.of(ProcessHandle.current().pid()));
        established.takeRoundTrips();
        long[] micros = new long[groups.size()];
        for (int i = 0; i < micros.length; i++) {
            micros[i] = ResourceUsage.of(groups.get(i)).cpuMicros();
        }
        long start = System.nanoTime();
        LoginLoadGenerator.Tally logins = load.run();
        double elapsedMicros = (System.nanoTime() - start) / 1e3;
        Double[] cores = new Double[micros.length];
        for (int i = 0; i < micros.length; i++) {
            cores[i] = (ResourceUsage.of(groups.get(i)).cpuMicros() - micros[i]) / elapsedMicros;
        }
        return new Phase(name, duration.toMillis() / 1e3, logins, established.takeRoundTrips(), List.of(cores));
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
                    phase.logins.count(Outcome.REFUSED),
                    phase.logins.count(Outcome.FAILED),
                    phase.logins.count(Outcome.TIMED_OUT),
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
                        + "Fenced or lost nodes: %d. Established clients disconnected: %d of %d.%n",
                result.overload.arrivalsPerSecond() / result.peak(),
                100 * result.goodput(),
                100 * TARGET,
                result.fencings.size(),
                result.disconnected,
                ESTABLISHED));
        result.fencings.forEach(line -> text.append(line).append('\n'));
        if (!result.overload.logins.firstFailure.isEmpty()) {
            text.append("First failure: ")
                    .append(result.overload.logins.firstFailure)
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
