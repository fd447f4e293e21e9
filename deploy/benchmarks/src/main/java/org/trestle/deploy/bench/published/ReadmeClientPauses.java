package org.trestle.deploy.bench.published;

import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.pause.ClientSetup;

/** Formats the README's two rows for a real client: without a setup that closes a dead node's connections, and with one. */
final class ReadmeClientPauses {
    private final Results results;
    private final String own;

    ReadmeClientPauses(Results results) {
        this.results = results;
        own = PublishedPages.trestle(results);
    }

    String rows() {
        return row("with only DNS records", ClientSetup.DNS)
                + row(
                        "with [HAProxy, an edge or floating addresses](docs/how-to/proxies.md#shorten-the-pause-after-a-power-loss)",
                        ClientSetup.HAPROXY,
                        ClientSetup.EDGE,
                        ClientSetup.FLOATING);
    }

    /** The pause is the range of the setups' medians. One setup that has failed or is missing makes the row a failure. */
    private String row(String label, ClientSetup... setups) {
        DoubleSummaryStatistics pauses = new DoubleSummaryStatistics();
        rows(ResultUnits.GAJIM_PAUSE, setups).forEach(row -> {
            Workload.Sample median = row.median(own);
            if (median != null && row.failures().isEmpty()) {
                pauses.accept(median.value());
            }
        });
        String cells = pauses.getCount() < setups.length
                ? "failed | failed | failed"
                : range(pauses) + " s | " + total(ResultUnits.LOST, setups) + " | "
                        + total(ResultUnits.REPEATED, setups);
        return "| Power loss: Gajim " + label + " | | " + cells + " |\n";
    }

    private static String range(DoubleSummaryStatistics seconds) {
        String least = String.format(Locale.ROOT, "%.0f", seconds.getMin());
        String most = String.format(Locale.ROOT, "%.0f", seconds.getMax());
        return least.equals(most) ? least : least + "–" + most;
    }

    private long total(String unit, ClientSetup... setups) {
        return Math.round(rows(unit, setups)
                .mapToDouble(row -> row.statistics(own).getSum())
                .sum());
    }

    private Stream<Results.Row> rows(String unit, ClientSetup... setups) {
        List<String> titles =
                Arrays.stream(setups).map(ClientSetup::powerLossTitle).toList();
        return results.rows().stream().filter(row -> row.unit().equals(unit) && titles.contains(row.title()));
    }
}
