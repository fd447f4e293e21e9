package org.trestle.deploy.bench.sites;

import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.sites.SitesWorkload.Delay;
import org.trestle.deploy.bench.sites.SitesWorkload.Direction;
import org.trestle.deploy.bench.sites.SitesWorkload.Result;

/** Formats the results of {@code deploy/bench sites} as Markdown tables. */
final class SitesReport {
    private static final List<Direction> DIRECTIONS = List.of(
            new Direction(true, true),
            new Direction(true, false),
            new Direction(false, true),
            new Direction(false, false));

    private SitesReport() {}

    /** Returns the delays at light load. The count of round trips is that of the slowest direction. */
    static String delays(List<Result> results) {
        StringBuilder table = new StringBuilder("""
                | Round trip | Ping | L to L | L to O | O to L | O to O | Slowest median in round trips |
                |---:|---:|---:|---:|---:|---:|---:|
                """);
        for (Result result : results) {
            table.append(format("| %d ms | %.1f ms |", result.roundTripMillis(), result.pingMillis()));
            for (Direction direction : DIRECTIONS) {
                Delay delay = result.delays().get(direction);
                table.append(
                        delay == null ? " – |" : format(" %.1f (%.1f) |", delay.medianMillis(), delay.p99Millis()));
            }
            table.append(format(" %s |%n", ratio("%.1f", slowestMedian(result), result.roundTripMillis())));
        }
        return table.toString();
    }

    /** Returns the throughput, also as a share of the highest throughput without delay. */
    static String throughput(List<Result> results, int inFlight) {
        StringBuilder table = new StringBuilder("""
                | Round trip | Messages/s | Share of that at 0 ms | Generator's limit | Median delay | CPU in cores | Leader | Elections |
                |---:|---:|---:|---:|---:|---|---|---:|
                """);
        double undelayed = results.stream()
                .filter(result -> result.roundTripMillis() == 0)
                .mapToDouble(Result::messagesPerSecond)
                .max()
                .orElse(Double.NaN);
        for (Result result : results) {
            table.append(format(
                    "| %d ms | %,.0f | %s | %,.0f | %.0f ms | %s, delay line %.2f | %s | %d |%n",
                    result.roundTripMillis(),
                    result.messagesPerSecond(),
                    ratio("%.0f %%", 100 * result.messagesPerSecond(), undelayed),
                    1000 * inFlight / slowestMedian(result),
                    result.saturated().medianMillis(),
                    result.saturated().cpu().describe(),
                    result.delayLineCores(),
                    result.leader(),
                    result.terms()));
        }
        return table.toString();
    }

    private static double slowestMedian(Result result) {
        return result.delays().values().stream()
                .mapToDouble(Delay::medianMillis)
                .max()
                .orElse(Double.NaN);
    }

    private static String ratio(String pattern, double dividend, double divisor) {
        return Double.isFinite(dividend / divisor) ? format(pattern, dividend / divisor) : "–";
    }

    @SuppressWarnings("AnnotateFormatMethod") // The patterns are passed through other methods.
    private static String format(String pattern, Object... values) {
        return String.format(Locale.ROOT, pattern, values);
    }
}
