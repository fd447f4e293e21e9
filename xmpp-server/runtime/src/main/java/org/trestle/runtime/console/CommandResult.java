package org.trestle.runtime.console;

import org.trestle.base.text.TerminalEscaper;
import org.trestle.protocol.json.Json;

/** The result of a command, together with the fields that render it as text or JSON. */
record CommandResult<R>(R value, OutputFields<R> fields) {
    private static final OutputFields<String> FAILED =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, message -> false)
                    .with("error", OutputSchema.TEXT, message -> message)
                    .withText(message -> "FAILURE: " + TerminalEscaper.of(message) + "\n")
                    .exit(message -> 1));

    /** Returns the result of a command that failed. */
    static CommandResult<String> failed(String code, String message) {
        return new CommandResult<>(message, FAILED.with("code", OutputSchema.TEXT, any -> code));
    }

    /** Returns the result of a command that has only shown what it would change. Only its text differs from that of a failure. */
    static CommandResult<String> preview(String code, String message) {
        return new CommandResult<>(
                message,
                failed(code, message).fields().withText(text -> "PREVIEW: " + TerminalEscaper.of(text) + "\n"));
    }

    String text() {
        return fields.text(value);
    }

    int exit() {
        return fields.exitCode(value);
    }

    /** Returns the result as one JSON object on a single line. */
    String json() {
        return Json.serialize(json -> fields.write(json, value)) + "\n";
    }
}
