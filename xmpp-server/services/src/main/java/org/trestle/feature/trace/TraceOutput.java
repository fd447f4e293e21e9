package org.trestle.feature.trace;

import java.io.IOException;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** Collects the lines of one trace up to its limits, and records what is missing from it. Not thread-safe. */
final class TraceOutput {
    private static final int MAX_CHARS = 2_000_000;
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

    private static final OutputFields<StanzaTracer.Line> LINE =
            OutputFields.of(fields -> fields.with("at", OutputSchema.TEXT, StanzaTracer.Line::at)
                    .with("node", OutputSchema.TEXT, StanzaTracer.Line::node)
                    .with("direction", OutputSchema.TEXT, StanzaTracer.Line::direction)
                    .with("peer", OutputSchema.TEXT, StanzaTracer.Line::peer)
                    .with("xml", OutputSchema.TEXT, StanzaTracer.Line::xml));

    static final OutputFields<TraceOutput> FIELDS =
            OutputFields.of(fields -> fields.with("stanzas", OutputSchema.list(LINE), output -> output.lines)
                    .with("skipped", OutputSchema.NUMBER, output -> output.skipped)
                    .with("limitReached", OutputSchema.FLAG, TraceOutput::isFull)
                    .with(
                            "incompleteNodes",
                            OutputSchema.list(OutputSchema.TEXT),
                            output -> List.copyOf(output.incompleteNodes))
                    .withText(output -> output.unprinted() + output.summary()));

    private final int limit;
    private final List<StanzaTracer.Line> lines = new ArrayList<>();
    private final Set<String> incompleteNodes = new TreeSet<>();
    private int printed;
    private long chars;
    private long skipped;

    TraceOutput(int limit) {
        this.limit = limit;
    }

    boolean isFull() {
        return lines.size() >= limit || chars >= MAX_CHARS;
    }

    void add(StanzaTracer.Batch batch) {
        skipped += batch.skipped();
        incompleteNodes.addAll(batch.unresponsive());
        incompleteNodes.addAll(batch.busy());
        for (StanzaTracer.Line line : batch.lines()) {
            if (!isFull()) {
                lines.add(line);
                chars += line.peer().length() + line.xml().length();
            }
        }
    }

    /** Prints the new lines. Even without any, the write detects that the operator has disconnected. */
    void print(Terminal terminal) throws IOException, ConsoleException {
        terminal.live(unprinted());
        printed = lines.size();
    }

    private String unprinted() {
        return lines.subList(printed, lines.size()).stream()
                .map(line -> TerminalEscaper.of(String.join(
                                " ", TIME.format(line.at()), line.node(), line.direction(), line.peer(), line.xml()))
                        + "\n")
                .collect(Collectors.joining());
    }

    private String summary() {
        return "stanzas traced: " + lines.size()
                + (isFull() ? "; the trace has reached its limit" : "")
                + (skipped == 0 ? "" : "; skipped because they arrived too fast: " + skipped)
                + (incompleteNodes.isEmpty()
                        ? ""
                        : "; stanzas may be missing from " + String.join(", ", incompleteNodes)
                                + ", which did not always answer")
                + "\n";
    }
}
