package org.trestle.deploy.bench.published;

import static org.trestle.deploy.bench.published.PublishedWorkload.FAILOVER;
import static org.trestle.deploy.bench.published.PublishedWorkload.MEETINGS;
import static org.trestle.deploy.bench.published.PublishedWorkload.NEIGHBOR;
import static org.trestle.deploy.bench.published.PublishedWorkload.PAIRED;
import static org.trestle.deploy.bench.published.PublishedWorkload.PAUSES;
import static org.trestle.deploy.bench.published.PublishedWorkload.SHIPPED;
import static org.trestle.deploy.bench.published.PublishedWorkload.STRESS;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.paired.PairedControls;
import org.trestle.deploy.bench.paired.ShippedBench;
import org.trestle.deploy.bench.stress.NeighborWorkload;

/** The limits that the published results of a release must keep. */
enum ReleaseLimit {
    NODE_FAILURE(
            "A bridge's pause after its node has failed",
            PAUSES,
            "(Crash|Power loss)(?!.*bridge).*",
            8,
            " s",
            ResultUnits.BRIDGE_PAUSE),
    NODE_DRAIN(
            "A bridge's pause in a drain of its node",
            PAUSES,
            "Drain(?!.*bridge).*",
            1,
            " s",
            ResultUnits.BRIDGE_PAUSE),
    TAKEOVER("A bridge's pause until its standby serves", PAUSES, ".*bridge", 10, " s", ResultUnits.BRIDGE_PAUSE),
    LOSS(
            "Messages that a node's failure or drain loses or repeats",
            PAUSES,
            "(?!.*bridge).*",
            0,
            "",
            ResultUnits.LOST,
            ResultUnits.REPEATED),
    REGRESSION("CPU time of each paired load", PAIRED, ".*", 1.05, " × the previous release", ResultUnits.RELATIVE_CPU),
    STEADY_COST(
            "CPU time of each load with the shipped options, after a minute",
            SHIPPED,
            "(?!" + ShippedBench.WARM_UP + ").*",
            1.05,
            " × the earlier release",
            ResultUnits.RELATIVE_CPU),
    STORM(
            "A bridge's request during a storm on warm nodes, p99",
            FAILOVER,
            ".*",
            1000,
            " ms",
            ResultUnits.BRIDGE_PROBE),
    REFUSALS("Stanzas refused in the first two minutes after a start", MEETINGS, ".*", 0, "", ResultUnits.REFUSED),
    SLOW_DISKS(
            "Delay added by slow flushes on all nodes",
            STRESS,
            ".*",
            2.5,
            " × the flush time",
            ResultUnits.SLOW_FLUSHES,
            ResultUnits.SLOWER_FLUSHES),
    SLOW_FOLLOWER(
            "Delay added by one slow follower", STRESS, ".*", 0.1, " × the flush time", ResultUnits.SLOW_FOLLOWER),
    INCIDENTS(
            "Incidents with slow flushes, overload or 16 event loops",
            STRESS,
            ".*",
            0,
            "",
            ResultUnits.FLUSH_INCIDENTS,
            ResultUnits.OVERLOAD_INCIDENTS,
            ResultUnits.LOOPS_INCIDENTS),
    ALARM("Overloads without an alarm", STRESS, ".*", 0, "", ResultUnits.MISSING_ALARM),
    NEIGHBOR_INCIDENTS("Incidents beside busy neighbors", NEIGHBOR, ".*", 0, "", NeighborWorkload.INCIDENTS),
    NEIGHBOR_DELAY(
            "A bridge's request beside busy neighbors, p99", NEIGHBOR, ".*", 250, " ms", ResultUnits.BRIDGE_PROBE);

    private static final String KEPT = "kept";

    private final PublishedWorkload workload;
    private final String label;
    private final String titles;
    private final double limit;
    private final String symbol;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<String> units;

    /** The limit applies to each result whose title matches the regular expression {@code titles}, and that has one of the units. */
    ReleaseLimit(
            String label, PublishedWorkload workload, String titles, double limit, String symbol, String... units) {
        this.label = label;
        this.workload = workload;
        this.titles = titles;
        this.limit = limit;
        this.symbol = symbol;
        this.units = List.of(units);
    }

    /** Returns the Markdown table of all limits. Those of the measured workloads link to their results. */
    static String table(Set<PublishedWorkload> measured) {
        return "| Measurement | At most |\n|---|---|\n"
                + Stream.of(values())
                        .map(each -> each.row(measured.contains(each.workload)))
                        .collect(Collectors.joining());
    }

    /** Returns the section of the result page that names each limit that the results do not keep. */
    static String section(Map<PublishedWorkload, Results> all) {
        StringBuilder exceptions = new StringBuilder();
        for (ReleaseLimit each : values()) {
            Results results = all.getOrDefault(each.workload, new Results());
            String verdict = each.verdict(results, PublishedPages.trestle(results));
            if (!verdict.equals(KEPT)) {
                exceptions.append("- " + each.label + ": " + verdict + "\n");
            }
        }
        return "\n## Limits\n\nThe results keep the [limits for a release](../contributing/profile.md#limits-that-a-release-must-keep)"
                + (exceptions.isEmpty() ? ".\n" : ", except for these:\n\n" + exceptions);
    }

    private String row(boolean isMeasured) {
        String section =
                workload.title.toLowerCase(Locale.ROOT).replace(",", "").replace(' ', '-');
        String results = workload.needsBaseline() ? workload.id() + ".tsv" : "results.md#" + section;
        return "| " + (isMeasured ? "[" + label + "](../bench/" + results + ")" : label) + " | "
                + BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString() + symbol + " |\n";
    }

    private String verdict(Results results, String own) {
        List<Results.Row> rows = results.rows().stream()
                .filter(row -> row.title().matches(titles))
                .toList();
        List<Results.Row> measured = rows.stream()
                .filter(row -> units.contains(row.unit()) && row.median(own) != null)
                .toList();
        if (workload == PAIRED && !measured.isEmpty() && !PairedControls.pass(results)) {
            return "**inconclusive**";
        }
        if (measured.stream().anyMatch(row -> value(row, own) > limit)) {
            return "**exceeded**";
        }
        boolean hasFailed = rows.stream().anyMatch(row -> row.failures().containsKey(own));
        return measured.isEmpty() || hasFailed ? "not measured" : KEPT;
    }

    /** A median would hide an event that must never occur. */
    private double value(Results.Row row, String own) {
        return limit == 0
                ? row.statistics(own).getMax()
                : Objects.requireNonNull(row.median(own)).value();
    }
}
