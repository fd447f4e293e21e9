package org.trestle.deploy.bench.idle;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.ResourceUsage;

/** The entry point of {@code deploy/bench day}. */
public final class DayBench {
    private static final int MINUTES = 60;

    private static final String USAGE = """
            usage: deploy/bench day [OPTION]...
              --hours N     how long the nodes run, by their clocks (default 24)
              --faster N    their clocks run N times as fast (default 16); 1 is a real day
              --output DIR  where the table goes (default deploy/target/bench)
            """;

    private DayBench() {}

    private record Options(int hours, int faster, Path output) {
        static Options parse(BenchmarkArguments arguments) {
            return new Options(
                    arguments.number("--hours", 24, 1), arguments.number("--faster", 16, 1), arguments.output());
        }
    }

    /** Runs the benchmark. The arguments are the distribution, a directory for the nodes' data, and the options. */
    public static void main(String[] arguments) {
        Options options = BenchmarkArguments.parseOrExit(arguments, USAGE, Options::parse);
        try {
            // Fail now rather than after a day if the directory cannot be created.
            Files.createDirectories(options.output);
            String page = measured(Path.of(arguments[0]), Path.of(arguments[1]), options)
                    .page();
            System.out.println(page);
            Files.writeString(options.output.resolve("day.md"), page);
        } catch (IOException failed) {
            System.err.println("bench: " + (failed instanceof FileSystemException ? failed : failed.getMessage()));
            System.exit(1);
        }
    }

    private static MemoryReport measured(Path distribution, Path scratch, Options options) throws IOException {
        Map<String, String> clock = FaketimeClockAccelerator.environment(options.faster);
        try (IdleCluster cluster = IdleCluster.form(distribution, scratch)) {
            cluster.restartAll(clock);
            List<Long> processes = cluster.ids();
            long term = cluster.term();
            List<List<Long>> memory = watched(cluster, options);
            long elections = cluster.term() - term;
            cluster.stop();
            FaketimeClockAccelerator.deleteSharedMemory(processes);
            return new MemoryReport(options.faster, cluster.uptime(), elections, memory);
        }
    }

    private static List<List<Long>> watched(IdleCluster cluster, Options options) throws IOException {
        List<List<Long>> memory = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (int minute = 1; minute <= options.hours * MINUTES; minute++) {
            IdleBench.pause(Duration.ofMinutes(1).dividedBy(options.faster));
            List<Long> now = cluster.costs().stream()
                    .map(ResourceUsage::memoryBytes)
                    .map(bytes -> bytes >> 20)
                    .toList();
            for (int node = 0; node < now.size(); node++) {
                memory.get(node).add(now.get(node));
            }
            if (minute % MINUTES == 0) {
                System.out.println("hour " + minute / MINUTES + ": " + now + " MiB, term " + cluster.term());
            }
        }
        return memory;
    }
}
