package org.trestle.feature.turn;

import java.util.List;
import java.util.stream.Collectors;
import org.trestle.feature.turn.ClusterRelayProber.ProbeReport;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.turn.probe.RelayProbeResult.Outcome;

/** Formats the output of {@code turn probe}. The command fails if any probe did not return, or if none could be sent. */
final class TurnProbeView {
    private static final OutputFields<ProbeReport> PROBE = OutputFields.of(fields -> fields.with(
                    "from", OutputSchema.TEXT, ProbeReport::from)
            .with("to", OutputSchema.TEXT, ProbeReport::to)
            .with("transport", OutputSchema.TEXT, ProbeReport::transport)
            .with("outcome", OutputSchema.TEXT, probed -> probed.verdict().outcome())
            .with("code", OutputSchema.NUMBER, probed -> probed.verdict().code())
            .with(
                    "roundTripMillis",
                    OutputSchema.NUMBER,
                    probed -> probed.verdict().roundTripMillis())
            .with("words", OutputSchema.TEXT, probed -> probed.verdict().message()));

    static final OutputFields<List<ProbeReport>> FIELDS =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, TurnProbeView::relayed)
                    .with("result", OutputSchema.TEXT, probes -> outcome(probes).jsonName())
                    .with("probes", OutputSchema.list(PROBE), probes -> probes)
                    .withText(probes -> probes.isEmpty()
                            ? CheckOutcome.NOT_VERIFIED.prefix()
                                    + "no relay offers this transport; \"turn tls <port>\" enables TLS\n"
                            : probes.stream().map(TurnProbeView::line).collect(Collectors.joining()))
                    .exit(probes -> relayed(probes) ? 0 : 1));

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
