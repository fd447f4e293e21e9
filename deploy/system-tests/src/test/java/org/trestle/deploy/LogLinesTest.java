package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the log format of the distribution. */
final class LogLinesTest {
    @Test
    void messageIsOneLineWithoutControlCharacters() throws Exception {
        LoggerContext context = new LoggerContext();
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(new File("src/dist/conf/logback.xml"));
        ConsoleAppender<ILoggingEvent> console =
                (ConsoleAppender<ILoggingEvent>) context.getLogger("ROOT").getAppender("console");
        LoggingEvent event = new LoggingEvent(
                "test", context.getLogger("org.trestle.Login"), Level.INFO, "user={} refused", null, new Object[] {
                    "eve\n2026 INFO x\u001b[2J\u202e ü"
                });
        String line = new String(console.getEncoder().encode(event), StandardCharsets.UTF_8);
        assertTrue(line.endsWith(" Login user=eve?2026 INFO x?[2J? ü refused\n"), line);
        assertEquals(1, line.lines().count());
        context.stop();
    }

    @Test
    void exceptionCannotForgeLogEntry() throws Exception {
        LoggerContext context = new LoggerContext();
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(new File("src/dist/conf/logback.xml"));
        ConsoleAppender<ILoggingEvent> console =
                (ConsoleAppender<ILoggingEvent>) context.getLogger("ROOT").getAppender("console");
        LoggingEvent event = new LoggingEvent(
                "test",
                context.getLogger("org.trestle.Login"),
                Level.ERROR,
                "x".repeat(100_000),
                new IllegalStateException("eve\n\n2026 INFO forged\r\u001b[2J"),
                null);
        List<String> lines = new String(console.getEncoder().encode(event), StandardCharsets.UTF_8)
                .lines()
                .toList();
        assertTrue(lines.get(0).endsWith(" Login " + "x".repeat(4000)));
        assertEquals(
                List.of(" java.lang.IllegalStateException: eve", " ", " 2026 INFO forged??[2J"), lines.subList(1, 4));
        assertTrue(lines.get(4).contains("at org.trestle.deploy.LogLinesTest"), lines.get(4));
        assertTrue(lines.stream().skip(1).allMatch(line -> line.startsWith(" ")));
        context.stop();
    }
}
