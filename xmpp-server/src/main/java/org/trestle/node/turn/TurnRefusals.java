package org.trestle.node.turn;

import java.util.List;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.turn.RelayRefusals.Told;

/** Formats the output of {@code turn refusals}. */
final class TurnRefusals {
    private static final Fields<Told> REFUSAL = Fields.<Told>of()
            .with("cause", Schema.TEXT, told -> told.line().cause())
            .with("code", Schema.NUMBER, Told::code)
            .with("address", Schema.TEXT, told -> told.line().address())
            .optional("username", Schema.TEXT, told -> told.line().username())
            .with("detail", Schema.TEXT, told -> told.line().detail())
            .with("count", Schema.NUMBER, told -> told.line().count())
            .with("first", Schema.TEXT, told -> told.line().first())
            .with("last", Schema.TEXT, told -> told.line().last())
            .with("node", Schema.TEXT, Told::node);

    static final Fields<List<Told>> FIELDS = Fields.lines(
            "refusals",
            REFUSAL,
            TurnRefusals::words,
            "no client was refused since the nodes started (an initial 401 and stale nonces are "
                    + "normal and not listed)");

    private TurnRefusals() {}

    private static String words(Told told) {
        var line = told.line();
        return line.last() + "  " + told.node() + "  " + line.address() + "  "
                + (line.username() == null ? "-" : line.username()) + "  " + line.times() + "  " + told.code() + " "
                + line.cause() + ": " + line.detail();
    }
}
