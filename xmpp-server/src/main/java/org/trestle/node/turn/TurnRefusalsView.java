package org.trestle.node.turn;

import java.util.List;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.turn.RelayRefusalCollector.NodeRefusal;

/** Formats the output of {@code turn refusals}. */
final class TurnRefusalsView {
    private static final Fields<NodeRefusal> REFUSAL = Fields.<NodeRefusal>of()
            .with("cause", Schema.TEXT, refusal -> refusal.line().cause())
            .with("code", Schema.NUMBER, NodeRefusal::code)
            .with("address", Schema.TEXT, refusal -> refusal.line().address())
            .optional("username", Schema.TEXT, refusal -> refusal.line().username())
            .with("detail", Schema.TEXT, refusal -> refusal.line().detail())
            .with("count", Schema.NUMBER, refusal -> refusal.line().count())
            .with("first", Schema.TEXT, refusal -> refusal.line().first())
            .with("last", Schema.TEXT, refusal -> refusal.line().last())
            .with("node", Schema.TEXT, NodeRefusal::node);

    static final Fields<List<NodeRefusal>> FIELDS = Fields.lines(
            "refusals",
            REFUSAL,
            TurnRefusalsView::format,
            "no client was refused since the nodes started (an initial 401 and stale nonces are "
                    + "normal and not listed)");

    private TurnRefusalsView() {}

    private static String format(NodeRefusal refusal) {
        var line = refusal.line();
        return line.last() + "  " + refusal.node() + "  " + line.address() + "  "
                + (line.username() == null ? "-" : line.username()) + "  " + line.times() + "  " + refusal.code() + " "
                + line.cause() + ": " + line.detail();
    }
}
