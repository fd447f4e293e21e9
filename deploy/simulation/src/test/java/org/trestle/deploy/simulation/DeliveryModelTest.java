package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.testing.Repository;

/** Checks the models of delivery with Spin. Each holds with all its rules, and fails without any one of them. */
@Tag("system")
final class DeliveryModelTest {
    private static final Path MODELS = Repository.file("deploy/simulation/src/test/model");
    private static final Pattern VIOLATION = Pattern.compile("assertion violated[^A-Z]*([A-Z_]+)");
    private static final Pattern INCOMPLETE = Pattern.compile("not completed|too small|MEMLIM");

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "replay.pml, SMOVES=1 RMOVES=1, holds",
        "replay.pml, SMOVES=2 RMOVES=0, holds",
        "replay.pml, NO_RECEIPT_WAIT PER_PATH, holds",
        "replay.pml, FORWARD CRASHES=0, holds",
        "replay.pml, FORWARD, REORDERED",
        "replay.pml, NO_JOURNAL_WAIT, REPEATED",
        "replay.pml, EARLY_RESUMED, UNSAFE_ACK",
        "replay.pml, NO_FENCE, UNWANTED",
        "replay.pml, NO_CHAIN, UNSAFE_ACK",
        "replay.pml, NO_REFUSAL_WAIT, UNSAFE_ACK",
        "replay.pml, SKIP_ALWAYS, REPEATED",
        "replay.pml, NO_LOG_COUNT, REPEATED",
        "replay.pml, EARLY_RECEIPT, UNSAFE_ACK",
        "replay.pml, NO_REWIND, STUCK",
        "replay.pml, NO_LOG_WAIT, REORDERED",
        "replay.pml, NO_RECEIPT_WAIT, REORDERED",
        "replay.pml, NO_SNAPSHOT_WAIT SMOVES=2 RMOVES=0, UNSAFE_ACK",
        "custody.pml, GIVE_UP=0, holds",
        "custody.pml, GIVE_UP, holds",
        "custody.pml, WAIT_FOR_RECIPIENT, STUCK",
        "custody.pml, EARLY_ACK, LOST",
        "custody.pml, NO_TAKEOVER, LOST",
        "custody.pml, NO_CLAIM, REORDERED",
        "custody.pml, ANY_REPLICA_COVERS, REORDERED",
        "custody.pml, GIVE_UP EARLY_ERROR, FALSE_ERROR"
    })
    void spinFindsTheExpectedResult(String model, String switches, String expected) throws Exception {
        Files.copy(MODELS.resolve(model), directory.resolve(model));
        List<String> generate = new ArrayList<>(List.of("spin"));
        Pattern.compile(" ").splitAsStream(switches).forEach(each -> generate.add("-D" + each));
        generate.addAll(List.of("-a", model));
        run(generate);
        run(List.of("gcc", "-w", "-DSAFETY", "-DNOREDUCE", "-DMEMLIM=2000", "-o", "pan", "pan.c"));

        String report = run(List.of("./pan", "-n", "-w20", "-m2000"));

        Matcher violation = VIOLATION.matcher(report);
        if (violation.find()) {
            assertEquals(expected, violation.group(1), report);
        } else {
            assertTrue(
                    report.contains("errors: 0") && !INCOMPLETE.matcher(report).find(), report);
            assertEquals(expected, "holds", report);
        }
    }

    private String run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), command + " failed: " + output);
        return output;
    }
}
