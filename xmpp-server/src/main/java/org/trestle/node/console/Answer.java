package org.trestle.node.console;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import org.trestle.turn.journal.Printable;

/** The result of a command, together with the fields that render it as text or JSON. */
record Answer<R>(R value, Fields<R> told) {
    private static final Fields<String> FAILED = Fields.<String>of()
            .with("success", Schema.FLAG, message -> false)
            .with("error", Schema.TEXT, message -> message)
            .said(message -> "FAILURE: " + Printable.of(message) + "\n")
            .exit(message -> 1);

    /** Returns the result of a command that failed. */
    static Answer<String> failed(String message) {
        return new Answer<>(message, FAILED);
    }

    String text() {
        return told.text(value);
    }

    int exit() {
        return told.exitCode(value);
    }

    /** Returns the result as one JSON object on a single line. */
    String json() {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
            told.write(json, value);
        } catch (IOException inMemory) {
            throw new IllegalStateException(inMemory);
        }
        return text.append('\n').toString();
    }
}
