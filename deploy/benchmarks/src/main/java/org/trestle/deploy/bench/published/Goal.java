package org.trestle.deploy.bench.published;

import static org.trestle.deploy.bench.published.PublishedWorkload.CHAT;
import static org.trestle.deploy.bench.published.PublishedWorkload.MEETINGS;
import static org.trestle.deploy.bench.published.PublishedWorkload.SHIPPED;
import static org.trestle.deploy.bench.published.PublishedWorkload.STRESS;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.paired.ShippedBench;

/** A figure that Trestle aims at. Unlike an exceeded {@link ReleaseLimit}, a missed goal does not hold back a release. */
record Goal(
        String label,
        Function<Map<PublishedWorkload, Results>, Optional<Double>> figure,
        double limit,
        String profileSection) {

    private static final List<Goal> ALL = List.of(
            new Goal(
                    "A bridge's message through a connector", ClusterRatio.CONNECTOR_MESSAGE::in, 0.15, "call-bridges"),
            new Goal("A request through a connector", ClusterRatio.CONNECTOR_REQUEST::in, 0.35, "call-bridges"),
            new Goal("Storm on warm nodes", ClusterRatio.WARM_STORM::in, 0.9, "reconnect-storms"),
            new Goal("Resident memory in chat", ClusterRatio.CHAT_MEMORY::in, 2.35, "memory"),
            new Goal("Resident memory in meetings", ClusterRatio.MEETING_MEMORY::in, 1.73, "memory"),
            new Goal(
                    "Steady cost of a large room, relative to the earlier release",
                    median(SHIPPED, ShippedBench.LARGE_ROOM, ResultUnits.RELATIVE_CPU),
                    0.95,
                    "warm-up"),
            new Goal("Cost of chat at ten times the size", median(CHAT, "", ResultUnits.GROWTH), 1.1, "growth"),
            new Goal("Cost of meetings at ten times the size", median(MEETINGS, "", ResultUnits.GROWTH), 1.2, "growth"),
            new Goal("Throughput in the worst overload, % below the peak", Goal::worstOverload, 20, "overload"));

    /** Returns the section of the result page that compares all goals with the results. */
    static String section(Map<PublishedWorkload, Results> all) {
        return """

                ## Goals

                The figures of the connector, the storm and the memory are ratios of Trestle's median to that of the ejabberd cluster in the same run. Each verdict links to what limits the figure.

                | Measurement | Result | Goal | |
                |---|---:|---:|---|
                """ + ALL.stream().map(goal -> goal.row(all)).collect(Collectors.joining());
    }

    private String row(Map<PublishedWorkload, Results> all) {
        Optional<Double> value = figure.apply(all);
        return "| " + label + " | " + value.map(Results::number).orElse("") + " | "
                + BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString() + " | ["
                + value.map(result -> result <= limit ? "met" : "**missed**").orElse("not measured")
                + "](../contributing/profile.md#" + profileSection + ") |\n";
    }

    private static Function<Map<PublishedWorkload, Results>, Optional<Double>> median(
            PublishedWorkload workload, String title, String unit) {
        return all -> Optional.ofNullable(all.get(workload))
                .flatMap(results -> results.completeMedian(PublishedPages.trestle(results), title, unit));
    }

    private static Optional<Double> worstOverload(Map<PublishedWorkload, Results> all) {
        Results results = all.getOrDefault(STRESS, new Results());
        String own = PublishedPages.trestle(results);
        return results.completeRow(own, "", ResultUnits.THROUGHPUT_LOSS)
                .map(row -> row.statistics(own).getMax());
    }
}
