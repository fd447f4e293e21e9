package org.trestle.deploy.bench.idle;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.ResourceUsage;

/** The entry point of {@code deploy/bench idle}. */
public final class IdleBench {
    private static final double LEADER_PERCENT = 1.5;
    private static final double OTHER_PERCENT = 0.7;
    static final int MEMORY_MIB = 200;
    private static final double READY_SECONDS = 3;
    private static final long MIB = 1 << 20;

    /**
     * The delay between the restarts of two nodes. A node that has just started is still JIT compiling, which would
     * slow the start of the next node on this host. In production the nodes do not share cores.
     */
    private static final int RESTART_INTERVAL_SECONDS = 10;

    private static final int STARTS = 3;

    private static final String USAGE = """
            usage: deploy/bench idle [OPTION]...
              --warm-up N   seconds before it is measured (default 180)
              --seconds N   how long it is measured (default 60)
              --output DIR  where the table goes (default deploy/target/bench)
            """;

    private IdleBench() {}

    private record Options(int warmUp, int seconds, Path output) {
        static Options parse(BenchmarkArguments arguments) {
            return new Options(
                    arguments.number("--warm-up", 180, 0), arguments.number("--seconds", 60, 1), arguments.output());
        }
    }

    /** Runs the benchmark. The arguments are the distribution, a directory for the nodes' data, and the options. */
    public static void main(String[] arguments) throws IOException {
        Options options = BenchmarkArguments.parseOrExit(arguments, USAGE, Options::parse);
        String page = measured(Path.of(arguments[0]), Path.of(arguments[1]), options);
        Files.createDirectories(options.output);
        Files.writeString(options.output.resolve("idle.md"), page);
        System.out.println(page);
    }

    private static String measured(Path distribution, Path scratch, Options options) throws IOException {
        try (IdleCluster cluster = IdleCluster.form(distribution, scratch)) {
            pause(Duration.ofSeconds(options.warmUp));
            List<ResourceUsage> before = cluster.costs();
            long startNanos = System.nanoTime();
            pause(Duration.ofSeconds(options.seconds));
            double micros = (System.nanoTime() - startNanos) / 1000.0;
            List<ResourceUsage> after = cluster.costs();
            int leader = cluster.console().leader();
            List<String> rows = new ArrayList<>();
            for (int i = 0; i < after.size(); i++) {
                double percent = 100 * (after.get(i).cpuMicros() - before.get(i).cpuMicros()) / micros;
                double limit = i == leader ? LEADER_PERCENT : OTHER_PERCENT;
                long memory = after.get(i).memoryBytes() / MIB;
                List<Double> starts = starts(cluster, i);
                double seconds = starts.get(STARTS / 2);
                rows.add(String.format(
                        Locale.ROOT,
                        "| %s | **%.1f %%** | %.1f %%: %s | **%d MiB** | %d MiB: %s | **%.1f s** (%.1f to %.1f) | %.0f s: %s |%n",
                        i == leader ? "leader" : "follower",
                        percent,
                        limit,
                        met(percent <= limit),
                        memory,
                        MEMORY_MIB,
                        met(memory <= MEMORY_MIB),
                        seconds,
                        starts.get(0),
                        starts.get(STARTS - 1),
                        READY_SECONDS,
                        met(seconds <= READY_SECONDS)));
            }
            return String.format(
                    Locale.ROOT,
                    """
            # CPU, memory and startup time of an idle cluster

            Measured with `deploy/bench idle`: three nodes with the default configuration on one host with %d processors, %d s after they started.
            CPU is the user and system time over %d s, as a percentage of one processor. Each node was then restarted %d times, %d s apart.
            Startup is the median time until the node serves in its cluster, with the range in parentheses. The host's load average was %s at the end.
            The method is in `docs/reference/benchmarks.md`.

            | Node | CPU | Target (maximum) | Memory | Target (maximum) | Startup | Target (maximum) |
            |---|---|---|---|---|---|---|
            %s""",
                    Runtime.getRuntime().availableProcessors(),
                    options.warmUp,
                    options.seconds,
                    STARTS,
                    RESTART_INTERVAL_SECONDS,
                    Files.readString(Path.of("/proc/loadavg")).split(" ")[0],
                    String.join("", rows));
        }
    }

    /** Restarts a node several times and returns the startup times in seconds, in ascending order. */
    private static List<Double> starts(IdleCluster cluster, int node) throws IOException {
        List<Double> starts = new ArrayList<>();
        for (int i = 0; i < STARTS; i++) {
            pause(Duration.ofSeconds(RESTART_INTERVAL_SECONDS));
            starts.add(cluster.restart(node).toMillis() / 1000.0);
        }
        return starts.stream().sorted().toList();
    }

    static String met(boolean met) {
        return met ? "met" : "not met";
    }

    static void pause(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
