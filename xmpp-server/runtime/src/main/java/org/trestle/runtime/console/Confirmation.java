package org.trestle.runtime.console;

import java.util.List;
import java.util.stream.Collectors;
import org.trestle.base.text.TerminalEscaper;

/** The confirmation messages of a successful change. */
public record Confirmation(List<String> lines) {
    /** The output format; each line of text begins with SUCCESS. */
    public static final OutputFields<Confirmation> FIELDS =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, done -> true)
                    .with("messages", OutputSchema.list(OutputSchema.TEXT), Confirmation::lines)
                    .withText(done -> done.lines().stream()
                            .map(line -> "SUCCESS: " + TerminalEscaper.of(line) + "\n")
                            .collect(Collectors.joining())));

    public Confirmation {
        lines = List.copyOf(lines);
    }

    public static Confirmation of(String... lines) {
        return new Confirmation(List.of(lines));
    }
}
