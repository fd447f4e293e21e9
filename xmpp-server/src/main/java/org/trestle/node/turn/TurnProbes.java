package org.trestle.node.turn;

import java.util.List;
import java.util.stream.Collectors;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.turn.RelayProbes.Probed;
import org.trestle.turn.probe.ProbeVerdict.Outcome;

/** Formats the output of {@code turn probe}. The command fails if any probe did not return. */
final class TurnProbes {
    private static final Fields<Probed> PROBE = Fields.<Probed>of()
            .with("from", Schema.TEXT, Probed::from)
            .with("to", Schema.TEXT, Probed::to)
            .with("transport", Schema.TEXT, Probed::way)
            .with("outcome", Schema.TEXT, probed -> probed.verdict().outcome())
            .with("code", Schema.NUMBER, probed -> probed.verdict().code())
            .with("roundTripMillis", Schema.NUMBER, probed -> probed.verdict().roundTripMillis())
            .with("words", Schema.TEXT, probed -> probed.verdict().words());

    static final Fields<List<Probed>> FIELDS = Fields.<List<Probed>>of()
            .with("success", Schema.FLAG, TurnProbes::relayed)
            .with("probes", Schema.list(PROBE), probes -> probes)
            .said(probes -> probes.stream().map(TurnProbes::line).collect(Collectors.joining()))
            .exit(probes -> relayed(probes) ? 0 : 1);

    private TurnProbes() {}

    private static boolean relayed(List<Probed> probes) {
        return probes.stream().allMatch(TurnProbes::relayed);
    }

    private static boolean relayed(Probed probed) {
        return probed.verdict().outcome() == Outcome.RELAYED;
    }

    private static String line(Probed probed) {
        return (relayed(probed) ? "SUCCESS: " : "FAILURE: ") + probed.verdict().words() + "\n";
    }
}
