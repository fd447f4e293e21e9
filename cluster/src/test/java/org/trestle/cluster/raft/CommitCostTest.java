package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Fails when a command costs more log entries, fsyncs or Raft requests than it should, or waits longer for its group
 * commit. Each limit is slightly above the measured count. Lower the limits when a change saves work.
 */
final class CommitCostTest {
    @ParameterizedTest(name = "{0} commands per second")
    @CsvSource({
        // rate (0 is one command at a time), entries, fsyncs, requests, longest delay in milliseconds
        "0, 1.01, 3.05, 3.05, 1",
        "300, 1.0, 2.45, 2.35, 8",
        "5000, 0.3, 0.35, 0.45, 8"
    })
    void costPerCommand(int rate, double entries, double fsyncs, double requests, double delay, @TempDir Path directory)
            throws Exception {
        Map<?, ?> measured = (Map<?, ?>) new SimulatedTime()
                .loadClass(CommitCost.class.getName())
                .getMethod("measure", Path.class, int.class)
                .invoke(null, directory, rate);
        System.out.println("measured: " + rate + " commands per second: " + measured);
        Map.of("entries", entries, "fsyncs", fsyncs, "requests", requests, "delay", delay)
                .forEach((name, limit) -> assertTrue(
                        measured.get(name) instanceof Double count && count > 0 && count <= limit,
                        () -> name + " must be above 0 and at most " + limit + ": " + measured));
    }
}
