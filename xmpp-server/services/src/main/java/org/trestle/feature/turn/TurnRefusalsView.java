package org.trestle.feature.turn;

import java.util.List;
import org.trestle.feature.turn.RelayRefusalCollector.NodeRefusal;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/** Formats the output of {@code turn refusals}. */
final class TurnRefusalsView {
    private static final OutputFields<NodeRefusal> REFUSAL = OutputFields.of(fields -> fields.with(
                    "cause", OutputSchema.TEXT, refusal -> refusal.line().cause())
            .with("code", OutputSchema.NUMBER, NodeRefusal::code)
            .with("address", OutputSchema.TEXT, refusal -> refusal.line().address())
            .optional("username", OutputSchema.TEXT, refusal -> refusal.line().username())
            .with("detail", OutputSchema.TEXT, refusal -> refusal.line().detail())
            .with("count", OutputSchema.NUMBER, refusal -> refusal.line().count())
            .with("first", OutputSchema.TEXT, refusal -> refusal.line().first())
            .with("last", OutputSchema.TEXT, refusal -> refusal.line().last())
            .with("node", OutputSchema.TEXT, NodeRefusal::node));

    static final OutputFields<List<NodeRefusal>> FIELDS = OutputFields.lines(
            "refusals",
            REFUSAL,
            TurnRefusalsView::format,
            "no client was refused since the nodes started (an initial 401 and stale nonces are "
                    + "normal and not listed)");

    private TurnRefusalsView() {}

    private static String format(NodeRefusal refusal) {
        var line = refusal.line();
        return line.last() + "  " + refusal.node() + "  " + line.address() + "  "
                + (line.username() == null ? "-" : line.username()) + "  " + line.times() + "  "
                + (refusal.code() == RelayRefusalCollector.NO_CODE ? "" : refusal.code() + " ")
                + line.cause() + ": " + line.detail();
    }
}
