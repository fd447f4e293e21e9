package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs many seeded simulations of a cluster of real engines. {@code -Dtrestle.seeds=N} sets their number, and
 * {@code -Dtrestle.seed=S} the first seed.
 */
@Tag("slow")
final class EngineSimulationTest {
    private static final int SEEDS = Integer.getInteger("trestle.seeds", 30);
    private static final long FIRST = Long.getLong("trestle.seed", 1);

    @Test
    void aConnectedMajorityServesDespiteLateLostAndDuplicatedResponses() throws Exception {
        Method life =
                new SimulatedTime().loadClass(EngineSimulation.class.getName()).getMethod("of", long.class, Path.class);
        List<String> failures = new ArrayList<>();
        for (long seed = FIRST;
                seed < FIRST + SEEDS && failures.size() < Integer.getInteger("trestle.failures", 5);
                seed++) {
            Path directory = directory();
            try {
                String failure = (String) life.invoke(null, seed, directory);
                if (!failure.isEmpty()) {
                    failures.add("-Dtrestle.seed=" + seed + " -Dtrestle.seeds=1: " + failure);
                }
            } finally {
                delete(directory);
            }
        }
        assertEquals("", String.join("\n", failures));
    }

    @Test
    void aJoinHasNoTimeLimitWhileItMakesProgress() throws Exception {
        Path directory = directory();
        try {
            new SimulatedTime()
                    .loadClass(SlowJoin.class.getName())
                    .getMethod("run", long.class, Path.class)
                    .invoke(null, FIRST, directory);
        } finally {
            delete(directory);
        }
    }

    /** Prefers a RAM disk, because the engine flushes after every entry. */
    static Path directory() throws IOException {
        Path memory = Path.of("/dev/shm");
        return Files.isWritable(memory)
                ? Files.createTempDirectory(memory, "trestle-")
                : Files.createTempDirectory("trestle-");
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> file.toFile().delete());
        }
    }
}
