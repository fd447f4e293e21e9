package org.trestle.deploy.bench.published;

import java.util.Locale;
import java.util.Map;
import org.trestle.deploy.bench.Results;

/** Formats the README's comparison of three Trestle nodes with three nodes of ejabberd. */
final class ReadmeComparison {
    private final Map<PublishedWorkload, Results> all;

    ReadmeComparison(Map<PublishedWorkload, Results> all) {
        this.all = all;
    }

    String text() {
        return "Compared with three ejabberd nodes, three Trestle nodes need "
                + factor(ClusterRatio.CONNECTOR_MESSAGE) + " the CPU time for a bridge's message through a connector.\n"
                + "Chat takes " + factor(ClusterRatio.SATURATED_CHAT) + " the CPU time and "
                + factor(ClusterRatio.CHAT_MEMORY) + " the memory at saturation, or " + factor(ClusterRatio.LIGHT_CHAT)
                + " and " + factor(ClusterRatio.LIGHT_MEMORY) + " at light load.\nA reconnect storm lasts "
                + factor(ClusterRatio.WARM_STORM) + " as long, or "
                + factor(ClusterRatio.YOUNG_STORM) + " on nodes that have just started.\n";
    }

    /** A figure in which Trestle is behind is bold. */
    private String factor(ClusterRatio ratio) {
        return ratio.in(all)
                .map(value -> String.format(Locale.ROOT, value < 1 ? "%.2f×" : "**%.1f×**", value))
                .orElse("(not measured)");
    }
}
