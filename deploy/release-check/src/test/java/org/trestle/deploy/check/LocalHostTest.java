package org.trestle.deploy.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.check.Host.Progress;
import org.trestle.deploy.check.TestCatalog.Entry;

/** Discovers {@link SampleCases}, and runs them and commands in real processes. */
@Timeout(120)
final class LocalHostTest {
    private static final Progress PASSED = new Progress(true, List.of(), List.of());

    @TempDir
    Path directory;

    private LocalHost host;
    private Path log;
    private List<Entry> catalog;
    private Progress progress;

    @BeforeEach
    void discover() throws IOException {
        host = new LocalHost(directory, new CountDownLatch(1));
        log = directory.resolve("job/job.log");
        Path stored = directory.resolve("catalog");
        MavenModule module = new MavenModule(
                ".", List.of(System.getProperty("java.class.path").split(File.pathSeparator)));
        TestCatalog.write(stored, TestCatalog.discover(module, List.of(SampleCases.class.getName())));
        catalog = TestCatalog.read(stored);
    }

    @AfterEach
    void stop() throws IOException {
        host.close();
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aJvmIsReusedUntilATestFails() throws Exception {
        assertEquals(Set.of("slow"), catalog.get(0).tags());
        assertEquals(PASSED, run(tests("printsItsProcess")));
        String first = logged("process ");

        Progress failed = run(tests("printsItsProcess", "failsOnce", "skips"));
        assertEquals(first, logged("process "));
        assertEquals(1, failed.failures().size(), failed::toString);
        assertTrue(failed.failures().get(0).matches("failsOnce .*two lines.*"), failed::toString);
        assertTrue(failed.skips().get(0).matches("skips.*no program"), failed::toString);
        assertTrue(Files.readString(log).contains("SampleCases.failsOnce("), "the log has the stack");

        assertEquals(PASSED, run(tests("printsItsProcess")));
        assertNotEquals(first, logged("process "));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aJvmThatExitsWithoutAnErrorHasNotPassed() throws Exception {
        assertEquals(
                List.of("the JVM exited with 0 before its tests had finished"),
                run(tests("halts")).failures());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void stoppingLetsATestEndItsProcesses() throws Exception {
        Host.Execution execution = host.start(tests("waitsForever"), 0, log);
        await(() -> execution.poll().isFinished() || Files.readString(log).matches("(?s).*child \\d+\n.*"));
        ProcessHandle child = ProcessHandle.of(Long.parseLong(logged("child "))).orElseThrow();

        host.close();

        assertFalse(child.isAlive());
    }

    @Test
    void aCommandIsJudgedByItsExitStatus() throws Exception {
        assertEquals(PASSED, run(job(List.of("true"), List.of())));
        assertEquals(
                List.of("\"./missing\" exited with 127"),
                run(job(List.of("./missing"), List.of())).failures());
    }

    private Job tests(String... methods) {
        return job(
                List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")),
                catalog.stream()
                        .filter(test -> List.of(methods).contains(test.method()))
                        .map(Entry::id)
                        .toList());
    }

    private static Job job(List<String> command, List<String> tests) {
        return new Job("job", "ci", Job.Load.PROCESS, "inputs", ".", command, tests);
    }

    private Progress run(Job job) throws Exception {
        Host.Execution execution = host.start(job, 0, log);
        await(() -> {
            progress = execution.poll();
            return progress.isFinished();
        });
        return progress;
    }

    private String logged(String prefix) throws IOException {
        List<String> lines = Files.readAllLines(log).stream()
                .filter(line -> line.startsWith(prefix))
                .toList();
        assertEquals(1, lines.size(), Files.readString(log));
        return lines.get(0).substring(prefix.length());
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }
}
