package org.trestle.operations.diagnostics.journal;

import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.base.text.Plurals;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The calls of one bridge from which the cluster has removed participants at about the same time.
 *
 * @param cause continues "because"
 * @param calls the JIDs of the first {@link #MAX_NAMES} calls
 * @param callCount a lower bound unless {@link #isCountExact}
 */
public record EndedCalls(
        String bridge,
        Instant at,
        String cause,
        List<String> calls,
        int callCount,
        boolean isCountExact,
        int participants) {
    public static final OutputFields<EndedCalls> FIELDS =
            OutputFields.of(fields -> fields.with("at", OutputSchema.TEXT, EndedCalls::at)
                    .with("cause", OutputSchema.TEXT, EndedCalls::cause)
                    .with("count", OutputSchema.NUMBER, EndedCalls::callCount)
                    .optional("atLeast", OutputSchema.FLAG, each -> each.isCountExact ? null : true)
                    .with("participants", OutputSchema.NUMBER, EndedCalls::participants)
                    .with("calls", OutputSchema.list(OutputSchema.TEXT), EndedCalls::calls));

    static final int MAX_NAMES = 10;

    /** Adds another node's share. A call can have participants on both nodes, which shows only among the named calls. */
    EndedCalls plus(EndedCalls other) {
        List<String> named = Stream.concat(calls.stream(), other.calls.stream())
                .distinct()
                .sorted()
                .toList();
        return new EndedCalls(
                bridge,
                at,
                cause,
                named.stream().limit(MAX_NAMES).toList(),
                Math.max(named.size(), Math.max(callCount, other.callCount)),
                namesAll() && other.namesAll(),
                participants + other.participants);
    }

    private boolean namesAll() {
        return isCountExact && callCount == calls.size();
    }

    /** Returns a text such as "1 call ended for 2 participants", with {@code owner} after the calls. */
    String count(String owner) {
        return (isCountExact ? "" : "at least ") + Plurals.count(callCount, "call") + owner + " ended for "
                + Plurals.count(participants, "participant");
    }

    /** Returns the count, the cause and the calls' names. */
    public String details() {
        return TerminalEscaper.of(
                count("") + ", because " + cause + ": " + String.join(", ", calls) + (namesAll() ? "" : " and others"));
    }

    /** Returns the details after the bridge's address. */
    public String describe() {
        return bridge + ": " + details();
    }
}
