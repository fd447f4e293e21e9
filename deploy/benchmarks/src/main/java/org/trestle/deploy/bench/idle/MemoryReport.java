package org.trestle.deploy.bench.idle;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The memory usage of idle nodes over several hours.
 *
 * @param speedFactor the factor by which the nodes' clocks were accelerated
 * @param uptime the shortest uptime of any node, according to its log
 * @param elections the number of elections after the first one
 * @param mebibytes for each node, its memory usage at the end of each minute
 */
record MemoryReport(int speedFactor, Duration uptime, long elections, List<List<Long>> mebibytes) {
    private static final List<Integer> SHOWN_HOURS = List.of(1, 3, 6, 12, 18);
    private static final int MINUTES = 60;

    String page() {
        int hours = mebibytes.get(0).size() / MINUTES;
        List<Integer> shown = Stream.concat(SHOWN_HOURS.stream().filter(hour -> hour < hours), Stream.of(hours))
                .toList();
        return String.format(
                Locale.ROOT,
                """
                # Memory of an idle cluster over a day

                Measured with `deploy/bench day --hours %d --faster %d`: three nodes with the default configuration on one host with %d processors.
                %s
                According to their logs, the nodes ran for %.1f hours and held %d elections. The table gives the resident memory in MiB, sampled every minute.
                The method is in `docs/reference/benchmarks.md`.

                | Node | %s | peak in the last hour | overall peak | target for the last hour |
                |---|%s---|---|---|
                %s""",
                hours,
                speedFactor,
                Runtime.getRuntime().availableProcessors(),
                clocks(),
                uptime.toMinutes() / (double) MINUTES,
                elections,
                shown.stream().map(hour -> "after " + hour + " h").collect(Collectors.joining(" | ")),
                "---|".repeat(shown.size()),
                IntStream.range(0, mebibytes.size())
                        .mapToObj(node -> row(node, shown))
                        .collect(Collectors.joining()));
    }

    private String clocks() {
        return speedFactor == 1
                ? "The nodes ran in real time."
                : "**The hours are not real time:** libfaketime ran the nodes' clocks " + speedFactor
                        + " times as fast. The nodes performed all heartbeats, checks and garbage collections of that period, but each appeared to take "
                        + speedFactor + " times as long, and a short pause of the host caused an election.";
    }

    private String row(int node, List<Integer> hours) {
        List<Long> minutes = mebibytes.get(node);
        long last = highest(minutes.subList(minutes.size() - MINUTES, minutes.size()));
        return String.format(
                Locale.ROOT,
                "| node %d | %s | **%d** | %d | %d: %s |%n",
                node + 1,
                hours.stream()
                        .map(hour -> minutes.get(hour * MINUTES - 1).toString())
                        .collect(Collectors.joining(" | ")),
                last,
                highest(minutes),
                IdleBench.MEMORY_MIB,
                IdleBench.met(last <= IdleBench.MEMORY_MIB));
    }

    private static long highest(List<Long> values) {
        return values.stream().mapToLong(Long::longValue).max().orElseThrow();
    }
}
