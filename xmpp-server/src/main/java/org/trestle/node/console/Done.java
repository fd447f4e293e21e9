package org.trestle.node.console;

import java.util.List;
import java.util.stream.Collectors;
import org.trestle.turn.journal.Printable;

/** The confirmation messages of a successful change. */
public record Done(List<String> lines) {
    /** The output format; each line of text begins with SUCCESS. */
    public static final Fields<Done> TOLD = Fields.<Done>of()
            .with("success", Schema.FLAG, done -> true)
            .with("messages", Schema.list(Schema.TEXT), Done::lines)
            .said(done -> done.lines().stream()
                    .map(line -> "SUCCESS: " + Printable.of(line) + "\n")
                    .collect(Collectors.joining()));

    public Done {
        lines = List.copyOf(lines);
    }

    public static Done of(String... lines) {
        return new Done(List.of(lines));
    }
}
