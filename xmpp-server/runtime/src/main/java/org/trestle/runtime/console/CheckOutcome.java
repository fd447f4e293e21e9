package org.trestle.runtime.console;

import java.util.Comparator;
import java.util.stream.Stream;

/** The three results of a check, from best to worst. Only {@link #VERIFIED} may be reported as success. */
public enum CheckOutcome {
    /** The check has evidence that its subject works. */
    VERIFIED("verified", "SUCCESS"),
    /** The check has no evidence either way: it timed out, a node did not answer, or nothing has been observed. */
    NOT_VERIFIED("notVerified", "NOT VERIFIED"),
    /** The check has evidence of a problem. */
    FAILED("failed", "FAILURE");

    private final String jsonName;
    private final String label;

    CheckOutcome(String jsonName, String label) {
        this.jsonName = jsonName;
        this.label = label;
    }

    /** Returns the value of the JSON field {@code result}. */
    public String jsonName() {
        return jsonName;
    }

    /** Returns the prefix of a line of console output, including the colon and the space. */
    public String prefix() {
        return label + ": ";
    }

    /** Returns the outcome with this JSON name. An unknown name is not evidence, so it is {@link #NOT_VERIFIED}. */
    public static CheckOutcome ofJsonName(String name) {
        return Stream.of(values())
                .filter(outcome -> outcome.jsonName.equals(name))
                .findFirst()
                .orElse(NOT_VERIFIED);
    }

    /** Returns the worst of the outcomes, or {@link #NOT_VERIFIED} if nothing was checked. */
    public static CheckOutcome worst(Stream<CheckOutcome> outcomes) {
        return outcomes.max(Comparator.naturalOrder()).orElse(NOT_VERIFIED);
    }
}
