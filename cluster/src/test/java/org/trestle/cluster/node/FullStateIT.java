package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.sim.ClassPath;

/** With a small heap, every node can hold a state of the maximum size, load it, and transfer it to a joining node. */
@Tag("extended")
final class FullStateIT {
    @TempDir
    Path data;

    private final List<Process> running = new ArrayList<>();

    @AfterEach
    void end() {
        running.forEach(Process::destroyForcibly);
    }

    /** A child process and its output. */
    private record Child(Process process, BufferedReader out, Path errors) {
        String line(String word) throws Exception {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                if (line.startsWith(word + " ")) {
                    return line.substring(word.length() + 1);
                }
            }
            process.waitFor();
            throw new AssertionError("ended with " + process.exitValue() + ": " + Files.readString(errors));
        }

        void end() throws Exception {
            process.getOutputStream().close();
            assertTrue(process.waitFor(120, TimeUnit.SECONDS), "the process does not exit");
            assertEquals(0, process.exitValue());
        }
    }

    private Child start(String heap, String folder, String... args) throws Exception {
        Path errors = data.resolve(folder + "-" + running.size() + ".err");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + heap,
                "-XX:+UseSerialGC",
                "-XX:+ExitOnOutOfMemoryError",
                "--add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED",
                "--add-opens=java.base/java.util=ALL-UNNAMED",
                "-Dtrestle.test.network=" + LoopbackCluster.NETWORK,
                "-cp",
                ClassPath.ofTests(),
                FullStateProcess.class.getName(),
                data.resolve(folder).toString()));
        command.addAll(List.of(args));
        Process process = new ProcessBuilder(command)
                .redirectError(new File(errors.toString()))
                .start();
        running.add(process);
        return new Child(process, process.inputReader(), errors);
    }

    @Test
    void aFullStateIsStoredLoadedAndJoinedWithinItsHeapLimit() throws Exception {
        Child first = start("256m", "n1", "1", "fill");
        String rows = first.line("rows");
        first.end();

        Child small = start("120m", "n1", "1", "serve");
        assertTrue(small.process.waitFor(120, TimeUnit.SECONDS), "the node neither serves nor exits");
        String output = small.out
                .lines()
                .filter(line -> line.contains("-Xmx"))
                .findFirst()
                .orElse(null);
        assertNotNull(output, () -> "the node does not report the required heap size");
        assertTrue(output.contains("start it with TRESTLE_JAVA_OPTS=-Xmx"), output);

        Child again = start("256m", "n1", "1", "serve");
        List<String> join = new ArrayList<>(List.of("2", "join"));
        for (int i = 0; i < FullStateProcess.ATTEMPTS; i++) {
            join.add(again.line("token"));
        }
        assertEquals(rows, again.line("rows"));
        Child joined = start("256m", "n2", join.toArray(String[]::new));
        assertEquals(rows, joined.line("rows"));
        joined.end();
        again.end();
    }
}
