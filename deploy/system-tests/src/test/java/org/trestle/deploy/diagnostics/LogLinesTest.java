package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the log format of the distribution. */
public final class LogLinesTest {
    @Test
    void messageIsOneLineWithoutControlCharacters() throws Exception {
        List<String> lines = encode("user=eve\n2026 INFO x\u001b[2J\u202e ü refused", null);
        assertEquals(1, lines.size());
        assertTrue(lines.get(0).endsWith(" Login user=eve?2026 INFO x?[2J? ü refused"), lines::toString);
    }

    @Test
    void exceptionCannotForgeLogEntry() throws Exception {
        List<String> lines =
                encode("x".repeat(100_000), new IllegalStateException("eve\n\n2026 INFO forged\r\u001b[2J"));

        assertTrue(lines.get(0).endsWith(" Login " + "x".repeat(4000)));
        assertEquals(
                List.of(" java.lang.IllegalStateException: eve", " ", " 2026 INFO forged??[2J"), lines.subList(1, 4));
        assertTrue(lines.get(4).contains("at org.trestle.deploy.diagnostics.LogLinesTest"), lines.get(4));
        assertTrue(lines.stream().skip(1).allMatch(line -> line.startsWith(" ")));
    }

    /** The journal continues a line of more than 48 KiB in a new entry, whose beginning a peer could then choose. */
    @Test
    void noLineOfAnExceptionIsSplitByTheJournal() throws Exception {
        for (String line : encode("failed", new IllegalStateException("€".repeat(20_000)))) {
            assertTrue(line.getBytes(StandardCharsets.UTF_8).length < 48 << 10);
        }
    }

    /** Returns the lines that the distribution writes for an error. */
    public static List<String> encode(String message, @Nullable Throwable thrown) throws JoranException {
        LoggerContext context = new LoggerContext();
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(new File("src/dist/conf/logback.xml"));
        ConsoleAppender<ILoggingEvent> console =
                (ConsoleAppender<ILoggingEvent>) context.getLogger("ROOT").getAppender("console");
        LoggingEvent event = new LoggingEvent(
                "test", context.getLogger("org.trestle.Login"), Level.ERROR, "{}", thrown, new Object[] {message});
        String text = new String(console.getEncoder().encode(event), StandardCharsets.UTF_8);
        context.stop();
        assertTrue(text.endsWith("\n"), text);
        return text.lines().toList();
    }
}
