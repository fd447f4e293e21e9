package org.trestle.runtime.logs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.OutputStreamAppender;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.log.LogOutputs;
import org.trestle.runtime.config.NodeConfig;

/** Tests the queues with a configuration that knows nothing of them, and whose console has a blocked reader. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class QueuedAppenderTest {
    private static final String CONFIGURATION = """
            <configuration>
              <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
                <encoder><pattern>%%msg%%n</pattern></encoder>
              </appender>
              <appender name="file" class="ch.qos.logback.core.FileAppender">
                <file>%s</file>
                <encoder><pattern>%%thread %%method %%msg%%n</pattern></encoder>
              </appender>
              <logger name="both"><appender-ref ref="file"/></logger>
              <root level="INFO"><appender-ref ref="console"/></root>
            </configuration>
            """;

    private final LoggerContext context = new LoggerContext();
    private final Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Logger both = context.getLogger("both");
    private final CompletableFuture<Void> isBlocked = new CompletableFuture<>();
    private final CompletableFuture<Void> readerContinues = new CompletableFuture<>();
    private final ByteArrayOutputStream console = new ByteArrayOutputStream() {
        @Override
        public void write(byte[] bytes, int offset, int length) {
            isBlocked.complete(null);
            readerContinues.join();
            super.write(bytes, offset, length);
        }
    };

    private Path file;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        file = directory.resolve("trestle.log");
        context.setMDCAdapter(new LogbackMDCAdapter());
        configure();
        ((OutputStreamAppender<ILoggingEvent>) root.getAppender("console")).setOutputStream(console);
        Logs.queueOutput(context);
        root.info("first");
        isBlocked.join();
    }

    private void configure() throws Exception {
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(
                new ByteArrayInputStream(CONFIGURATION.formatted(file).getBytes(UTF_8)));
    }

    @AfterEach
    void stop() {
        readerContinues.complete(null);
        context.stop();
    }

    private static void awaitWritten(Logger logger, String appender) {
        while (((QueuedAppender) logger.getAppender(appender)).hasPendingLines()) {
            Thread.yield();
        }
    }

    private List<String> readConsole() {
        readerContinues.complete(null);
        awaitWritten(root, "console");
        return console.toString(UTF_8).lines().toList();
    }

    @Test
    void aFullQueueDropsItsOldestLinesAndReportsTheirNumberAtTheGap() {
        int count = 10_000;
        long before = LogOutputs.droppedLines();
        for (int i = 0; i < count; i++) {
            root.info("line {}", i);
        }
        long dropped = LogOutputs.droppedLines() - before;
        List<String> lines = readConsole();
        assertEquals("first", lines.get(0));
        assertTrue(lines.get(1).endsWith("output=console dropped=" + dropped), lines.get(1));
        assertEquals("line " + dropped, lines.get(2));
        assertEquals("line " + (count - 1), lines.get(lines.size() - 1));
        assertEquals(count - dropped, lines.size() - 2);
    }

    @Test
    void longMessagesAndExceptionsCountTowardsTheLimit() {
        String text = "x".repeat((int) QueuedAppender.MAX_QUEUED_BYTES / 4);
        long before = LogOutputs.droppedLines();
        root.info(text);
        root.info("{}", text);
        root.info("failed", new IllegalStateException(new IllegalArgumentException(text).fillInStackTrace()));
        assertEquals(2, LogOutputs.droppedLines() - before);
    }

    @Test
    void aBlockedOutputDoesNotDelayAnotherWhichStillKnowsTheCaller() throws Exception {
        both.info("second");
        awaitWritten(both, "file");
        assertEquals(
                List.of(Thread.currentThread().getName()
                        + " aBlockedOutputDoesNotDelayAnotherWhichStillKnowsTheCaller second"),
                Files.readAllLines(file));
    }

    @Test
    void jsonHasTheValuesThatTheArgumentsHadWhenTheyWereLogged() {
        Logs.apply(context, new NodeConfig.Log(NodeConfig.LogLevel.INFO, NodeConfig.LogFormat.JSON));
        StringBuilder user = new StringBuilder("alice");
        root.warn("refused user={}", user, new IllegalStateException("on purpose"));
        user.append(" has changed");
        String line = readConsole().get(1);
        assertTrue(line.contains("\"message\":\"refused user=alice\",\"fields\":{\"user\":\"alice\"}"), line);
        assertTrue(line.contains("IllegalStateException: on purpose"), line);
    }

    @Test
    void aRotatedFileIsReopened() throws Exception {
        Path rotated = Files.move(file, file.resolveSibling("trestle.log.1"));
        Logs.reopenFiles(context);
        both.info("second");
        awaitWritten(both, "file");
        assertTrue(Files.readString(file).endsWith(" second\n"));
        assertFalse(Files.readString(rotated).contains("second"));
    }

    @Test
    void theAppendersOfAReloadedConfigurationGetQueues() throws Exception {
        readerContinues.complete(null);
        context.reset();
        configure();
        assertInstanceOf(QueuedAppender.class, root.getAppender("console"));
        assertInstanceOf(QueuedAppender.class, both.getAppender("file"));
    }
}
