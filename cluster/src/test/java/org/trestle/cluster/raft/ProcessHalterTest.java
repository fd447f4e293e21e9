package org.trestle.cluster.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.log.LogOutputs;

@Tag("slow")
@Tag("selection")
final class ProcessHalterTest {
    /** Halts with a log output that never finishes. */
    static final class Halting {
        public static void main(String[] unused) {
            AtomicBoolean wasAsked = new AtomicBoolean();
            LogOutputs.register(() -> {
                if (!wasAsked.getAndSet(true)) {
                    System.out.print("waiting");
                    System.out.flush();
                }
                return true;
            });
            ProcessHalter.PROCESS.halt("on purpose");
        }
    }

    @Test
    void aHaltWaitsForTheLogButNotForever() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Halting.class.getName())
                .start();
        try {
            assertTrue(process.waitFor(60, TimeUnit.SECONDS));
            assertEquals(3, process.exitValue());
            assertEquals("waiting", new String(process.getInputStream().readAllBytes(), UTF_8));
        } finally {
            process.destroyForcibly();
        }
    }
}
