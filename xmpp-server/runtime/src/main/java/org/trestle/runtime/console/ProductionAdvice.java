package org.trestle.runtime.console;

import org.trestle.base.text.TerminalEscaper;

/**
 * An open item of the checklist for production. It is no fault, because a test installation may leave it open, so it never
 * affects the doctor's verdict.
 */
public record ProductionAdvice(String description, String remedy) {
    public static final OutputFields<ProductionAdvice> FIELDS =
            OutputFields.of(fields -> fields.with("words", OutputSchema.TEXT, ProductionAdvice::description)
                    .with("cure", OutputSchema.TEXT, ProductionAdvice::remedy));

    /** Returns the advice as console output: the description, and then the indented remedy. */
    public String text() {
        return "advice: " + TerminalEscaper.of(description) + "\n  " + TerminalEscaper.of(remedy) + "\n";
    }
}
