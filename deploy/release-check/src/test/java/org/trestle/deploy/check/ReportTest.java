package org.trestle.deploy.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The report and the exit status, and the options that decide what they require. */
final class ReportTest {
    private final Job unit = job("UnitTest", "ci", "1");
    private final Job bridge = job("BridgeIT", "bridges", "1");
    private final Job other = job("OtherIT", Plan.REST, "1");

    @TempDir
    Path directory;

    @Test
    void namesWhatPassedFailedWasSkippedAndDidNotRun() throws IOException {
        record(unit, List.of(), List.of("ipv6(): no address"));
        record(bridge, List.of("first(): wrong", "second(): wrong"), List.of());
        record(job("OtherIT", Plan.REST, "earlier"), List.of(), List.of());

        Report report = report("--all");

        assertEquals(
                List.of(
                        "stage       passed  failed  not run  seconds",
                        "ci               1       0        0        7",
                        "bridges          0       1        0        7",
                        "rest             0       0        1        0",
                        "skipped UnitTest: ipv6(): no address",
                        "NOT RUN in rest: OtherIT",
                        "FAILED BridgeIT: first(): wrong (and 1 more)",
                        "    log: " + directory.resolve("BridgeIT/1.log"),
                        "The release check has FAILED. A failed job runs again only when its inputs have changed."),
                report.summary());
        assertEquals(
                List.of(
                        "ci\tUnitTest\tpassed in 7 s at abc",
                        "bridges\tBridgeIT\tFAILED in 7 s at abc",
                        "rest\tOtherIT\tnot run; with other inputs, it passed in 7 s at abc"),
                report.details());
    }

    @Test
    void theStatusIsZeroOnlyIfEverythingRequestedHasPassed() throws IOException {
        record(unit, List.of(), List.of());
        assertEquals(3, report().exitStatus());
        assertEquals(0, report("--stages", "ci").exitStatus());

        record(bridge, List.of(), List.of());
        assertEquals(0, report().exitStatus());
        assertEquals(3, report("--all").exitStatus());
        assertEquals(
                3, new Report(List.of(unit), job -> true, new ResultStore(directory), List.of("gap")).exitStatus());

        record(other, List.of("wrong"), List.of());
        assertEquals(1, report().exitStatus(), "a known failure counts, although its job is not requested");
    }

    @Test
    void namesSelectJobsWithinTheRequestedStages() {
        assertEquals(List.of(bridge), requested("--jobs", "IT"));
        assertEquals(List.of(unit, other), requested("--all", "--jobs", "Unit,OtherIT"));
    }

    @Test
    void everyJobBelongsToOneShard() {
        for (Job job : List.of(unit, bridge, other)) {
            assertEquals(
                    1,
                    Stream.of("1/3", "2/3", "3/3")
                            .filter(shard -> Options.parse(List.of("--all", "--shard", shard))
                                    .requests(job))
                            .count());
        }
    }

    @Test
    void onlyTheMainPartHasALimitByDefault() {
        assertEquals(Duration.ofMinutes(90), Options.parse(List.of()).limit());
        assertNull(Options.parse(List.of("--all")).limit());
        assertEquals(
                Duration.ofMinutes(5),
                Options.parse(List.of("--minutes", "5", "--all")).limit());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--retry",
                "--minutes",
                "--minutes 0",
                "--seeds -1",
                "--shard 3/2",
                "--stages --all",
                "--jobs --all"
            })
    void invalidOptionsAreRefused(String line) {
        assertThrows(IllegalArgumentException.class, () -> Options.parse(List.of(line.split(" "))));
    }

    private List<Job> requested(String... options) {
        return Stream.of(unit, bridge, other)
                .filter(Options.parse(List.of(options))::requests)
                .toList();
    }

    private Report report(String... options) {
        return new Report(
                List.of(unit, bridge, other),
                Options.parse(List.of(options))::requests,
                new ResultStore(directory),
                List.of());
    }

    private void record(Job job, List<String> failures, List<String> skips) throws IOException {
        new ResultStore(directory)
                .record(job, new Result("abc", Instant.EPOCH, Duration.ofSeconds(7), failures, skips));
    }

    private static Job job(String name, String stage, String inputs) {
        return new Job(name, stage, Job.Load.PROCESS, inputs, ".", List.of(), List.of());
    }
}
