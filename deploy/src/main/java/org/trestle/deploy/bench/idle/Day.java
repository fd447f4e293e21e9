package org.trestle.deploy.bench.idle;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The memory of idle nodes, hour after hour.
 *
 * @param faster how many times as fast as the real one their clocks ran
 * @param lived by their own logs, of the node that lived the shortest
 * @param elections how many there were after the first leader
 * @param mebibytes for each node, its memory at the end of each minute
 */
record Day(int faster, Duration lived, long elections, List<List<Long>> mebibytes) {
    private static final List<Integer> SHOWN_HOURS = List.of(1, 3, 6, 12, 18);
    private static final int MINUTES = 60;

    String page() {
        int hours = mebibytes.get(0).size() / MINUTES;
        List<Integer> shown = Stream.concat(SHOWN_HOURS.stream().filter(hour -> hour < hours), Stream.of(hours))
                .toList();
        return String.format(
                Locale.ROOT,
                """
                # The memory of an idle cluster through a day

                `deploy/bench day --hours %d --faster %d`. Three nodes as they are installed, on one machine with %d processors. %s \
                By their own logs they ran for %.1f hours; elections in that time: %d. Memory is what is resident, in MiB, read each minute.

                | | %s | highest in the last hour | highest of all | at most, in the last hour |
                |---|%s---|---|---|
                %s""",
                hours,
                faster,
                Runtime.getRuntime().availableProcessors(),
                clocks(),
                lived.toMinutes() / (double) MINUTES,
                elections,
                shown.stream().map(hour -> "after " + hour + " h").collect(Collectors.joining(" | ")),
                "---|".repeat(shown.size()),
                IntStream.range(0, mebibytes.size())
                        .mapToObj(node -> row(node, shown))
                        .collect(Collectors.joining()));
    }

    private String clocks() {
        return faster == 1
                ? "Their clocks are the real ones."
                : "**The hours are not real ones:** by libfaketime the nodes' clocks run " + faster
                        + " times as fast, so they do all the heartbeats, checks and collections of that time, but each takes "
                        + faster + " times as long to them, and a short pause of the machine begins an election.";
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
