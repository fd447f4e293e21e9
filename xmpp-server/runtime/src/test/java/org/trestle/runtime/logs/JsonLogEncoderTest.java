package org.trestle.runtime.logs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the JSON log format. */
final class JsonLogEncoderTest {
    private static String line(String message, @Nullable Throwable failure, Object... values) {
        LoggingEvent event = new LoggingEvent(
                "test", new LoggerContext().getLogger("org.trestle.Login"), Level.WARN, message, failure, values);
        event.setInstant(Instant.parse("2026-12-20T03:12:00.001Z"));
        return new String(new JsonLogEncoder().encode(event), StandardCharsets.UTF_8);
    }

    @Test
    void includesTheValuesNamedInTheMessage() {
        assertEquals(
                "{\"time\":\"2026-12-20T03:12:00.001Z\",\"level\":\"warn\",\"logger\":\"org.trestle.Login\","
                        + "\"message\":\"client=10.0.0.9 user=\\\"eve\\n\\\" was refused after 3 tries\","
                        + "\"fields\":{\"client\":\"10.0.0.9\",\"user\":\"eve\\n\"}}\n",
                line("client={} user=\"{}\" was refused after {} tries", null, "10.0.0.9", "eve\n", 3));
    }

    @Test
    void anExceptionStaysOnOneLine() {
        String line = line("failed", new IllegalStateException("why"));
        assertEquals(1, line.lines().count());
        assertTrue(line.contains("\"exception\":\"java.lang.IllegalStateException: why\\n\\tat org.trestle."), line);
    }
}
