package org.trestle.deploy.bench.published;

import static org.trestle.deploy.bench.published.PublishedWorkload.CHAT;
import static org.trestle.deploy.bench.published.PublishedWorkload.FAILOVER;
import static org.trestle.deploy.bench.published.PublishedWorkload.MEETINGS;
import static org.trestle.deploy.bench.published.PublishedWorkload.STRESS;

import java.math.BigDecimal;
import java.util.Map;
import java.util.Optional;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.EjabberdCluster;

/** The figures that Trestle aims at. Unlike an exceeded {@link ReleaseLimit}, a missed goal does not hold back a release. */
enum Goal {
    WARM_STORM("Storm on warm nodes", FAILOVER, ResultUnits.WARM_STORM, 0.9, "reconnect-storms"),
    YOUNG_STORM("Storm on nodes that have just started", FAILOVER, ResultUnits.STORM, 1.2, "reconnect-storms"),
    CHAT_MEMORY("Resident memory in chat", CHAT, ResultUnits.MEMORY, 1.5, "memory"),
    MEETING_MEMORY("Resident memory in meetings", MEETINGS, ResultUnits.MEMORY, 1.5, "memory"),
    OVERLOAD("Throughput in the worst overload, % below the peak", STRESS, ResultUnits.THROUGHPUT_LOSS, 20, "overload");

    private final String label;
    private final PublishedWorkload workload;
    private final String unit;
    private final double limit;
    private final String profileSection;

    Goal(String label, PublishedWorkload workload, String unit, double limit, String profileSection) {
        this.label = label;
        this.workload = workload;
        this.unit = unit;
        this.limit = limit;
        this.profileSection = profileSection;
    }

    /** Returns the section of the result page that compares all goals with the results. */
    static String section(Map<PublishedWorkload, Results> all) {
        StringBuilder text = new StringBuilder("""

                ## Goals

                The storms and the memory are ratios of Trestle's median to that of the ejabberd cluster in the same run. Each verdict links to what limits the figure.

                | Measurement | Result | Goal | |
                |---|---:|---:|---|
                """);
        for (Goal goal : values()) {
            text.append(goal.row(all.getOrDefault(goal.workload, new Results())));
        }
        return text.toString();
    }

    private String row(Results results) {
        Optional<Double> value = results.rows().stream()
                .filter(row -> row.unit().equals(unit))
                .findFirst()
                .flatMap(row -> valueOf(row, PublishedPages.trestle(results)));
        return "| " + label + " | " + value.map(Results::number).orElse("") + " | "
                + BigDecimal.valueOf(limit).stripTrailingZeros().toPlainString() + " | ["
                + value.map(figure -> figure <= limit ? "met" : "**missed**").orElse("not measured")
                + "](../contributing/profile.md#" + profileSection + ") |\n";
    }

    private Optional<Double> valueOf(Results.Row row, String own) {
        Workload.Sample median = row.median(own);
        if (median == null || row.failures().containsKey(own)) {
            return Optional.empty();
        }
        return this == OVERLOAD
                ? Optional.of(row.statistics(own).getMax())
                : Optional.ofNullable(row.median(EjabberdCluster.NAME)).map(other -> median.value() / other.value());
    }
}
