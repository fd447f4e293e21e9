package org.trestle.runtime.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Ends a process whose queued log is much larger than its pipe. */
@Timeout(120)
@Tag("slow")
@Tag("selection")
final class ServiceExitTest {
    private static final int LINES = 500;

    private Process process;

    static final class Service {
        private static final Logger log = LoggerFactory.getLogger(Service.class);

        public static void main(String[] words) {
            Programs.runAndExit(words, Service::run);
        }

        private static int run(List<String> words, PrintStream out, PrintStream err) {
            if (words.contains("stop")) {
                Programs.onStop(Service::logLines);
                return 0;
            }
            logLines();
            err.println("the reason");
            return 7;
        }

        private static void logLines() {
            for (int i = 1; i <= LINES; i++) {
                log.error("{} line {}", "x".repeat(1000), i);
            }
        }
    }

    private void start(String mode) throws IOException {
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Service.class.getName(),
                        mode)
                .redirectErrorStream(true)
                .start();
    }

    private String output() throws IOException {
        return new String(process.getInputStream().readAllBytes(), UTF_8);
    }

    @AfterEach
    void end() {
        process.destroyForcibly();
    }

    @Test
    void theReasonForAFailureFollowsTheLog() throws Exception {
        start("fail");
        assertTrue(output().endsWith(" line " + LINES + "\nthe reason\n"));
    }

    @Test
    void theLinesOfAShutdownAreWritten() throws Exception {
        start("stop");
        assertTrue(output().endsWith(" line " + LINES + "\n"));
    }

    @Test
    void aBlockedReaderDoesNotPreventTheExit() throws Exception {
        start("fail");
        assertTrue(process.waitFor(60, TimeUnit.SECONDS));
        assertEquals(7, process.exitValue());
    }
}
