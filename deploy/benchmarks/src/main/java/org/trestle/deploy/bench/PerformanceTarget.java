package org.trestle.deploy.bench;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;

/**
 * A performance target: an upper limit for one server's result in a workload. The limit is either absolute or relative
 * to the best result of other servers.
 *
 * @param server the server to which the target applies
 * @param share for a relative target, the factor by which the best result of {@code others} is multiplied; for an
 *     absolute target, the limit itself
 * @param others the servers to compare with; empty for an absolute target
 */
public record PerformanceTarget(String server, double share, List<String> others) {

    /** Returns an absolute target, in the workload's unit. */
    public static PerformanceTarget atMost(String server, double limit) {
        return new PerformanceTarget(server, limit, List.of());
    }

    /** Returns a target that is a multiple of the best result of the given servers in the same run. */
    public static PerformanceTarget ofBest(String server, double share, String... others) {
        return new PerformanceTarget(server, share, List.of(others));
    }

    /** Returns the limit in the workload's unit, or empty if none of the servers to compare with was measured. */
    OptionalDouble limit(Results.Row row) {
        if (others.isEmpty()) {
            return OptionalDouble.of(share);
        }
        return others.stream()
                .map(row::median)
                .filter(sample -> sample != null)
                .map(Workload.Sample::value)
                .min(Comparator.naturalOrder())
                .map(best -> OptionalDouble.of(share * best))
                .orElse(OptionalDouble.empty());
    }

    /** Returns whether the row meets the target, or empty if a measurement is missing. */
    Optional<Boolean> isMet(Results.Row row) {
        Workload.Sample measured = row.median(server);
        OptionalDouble limit = limit(row);
        if (measured == null || limit.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(measured.value() <= limit.getAsDouble());
    }

    /** Describes whether the row meets the target. Returns an empty string if a measurement is missing. */
    String verdict(Results.Row row) {
        Workload.Sample measured = row.median(server);
        OptionalDouble limit = limit(row);
        Optional<Boolean> met = isMet(row);
        if (measured == null || limit.isEmpty() || met.isEmpty()) {
            return "";
        }
        String text = Results.number(limit.getAsDouble());
        if (!others.isEmpty()) {
            double times = measured.value() * share / limit.getAsDouble();
            text += String.format(
                    Locale.ROOT,
                    " (%s × %s; measured %.2f ×)",
                    share,
                    others.size() > 1 ? "the best of " + String.join(", ", others) : others.get(0),
                    times);
        }
        return text + (met.get() ? ": met" : ": **missed**");
    }
}
