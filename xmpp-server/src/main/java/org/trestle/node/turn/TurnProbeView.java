package org.trestle.node.turn;

import java.util.List;
import java.util.stream.Collectors;
import org.trestle.node.console.CheckOutcome;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.turn.ClusterRelayProber.ProbeReport;
import org.trestle.turn.probe.RelayProbeResult.Outcome;

/** Formats the output of {@code turn probe}. The command fails if any probe did not return, or if none could be sent. */
final class TurnProbeView {
    private static final Fields<ProbeReport> PROBE = Fields.<ProbeReport>of()
            .with("from", Schema.TEXT, ProbeReport::from)
            .with("to", Schema.TEXT, ProbeReport::to)
            .with("transport", Schema.TEXT, ProbeReport::transport)
            .with("outcome", Schema.TEXT, probed -> probed.verdict().outcome())
            .with("code", Schema.NUMBER, probed -> probed.verdict().code())
            .with("roundTripMillis", Schema.NUMBER, probed -> probed.verdict().roundTripMillis())
            .with("words", Schema.TEXT, probed -> probed.verdict().message());

    static final Fields<List<ProbeReport>> FIELDS = Fields.<List<ProbeReport>>of()
            .with("success", Schema.FLAG, TurnProbeView::relayed)
            .with("result", Schema.TEXT, probes -> outcome(probes).jsonName())
            .with("probes", Schema.list(PROBE), probes -> probes)
            .withText(probes -> probes.isEmpty()
                    ? CheckOutcome.NOT_VERIFIED.prefix()
                            + "no relay offers this transport; \"turn tls <port>\" enables TLS\n"
                    : probes.stream().map(TurnProbeView::line).collect(Collectors.joining()))
            .exit(probes -> relayed(probes) ? 0 : 1);

    private TurnProbeView() {}

    private static boolean relayed(List<ProbeReport> probes) {
        return outcome(probes) == CheckOutcome.VERIFIED;
    }

    private static CheckOutcome outcome(List<ProbeReport> probes) {
        return CheckOutcome.worst(
                probes.stream().map(probed -> relayed(probed) ? CheckOutcome.VERIFIED : CheckOutcome.FAILED));
    }

    private static boolean relayed(ProbeReport probed) {
        return probed.verdict().outcome() == Outcome.RELAYED;
    }

    private static String line(ProbeReport probed) {
        return (relayed(probed) ? "SUCCESS: " : "FAILURE: ") + probed.verdict().message() + "\n";
    }
}
