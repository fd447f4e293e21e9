package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.io.DurableFiles;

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
        EngineCampaign campaign = new EngineCampaign();
        List<String> failures = new ArrayList<>();
        for (long seed = FIRST;
                seed < FIRST + SEEDS && failures.size() < Integer.getInteger("trestle.failures", 5);
                seed++) {
            String failure = campaign.failure(seed);
            if (!failure.isEmpty()) {
                failures.add("deploy/simulate raft " + seed + " 1: " + failure);
            }
        }
        assertEquals("", String.join("\n", failures));
    }

    /** Each campaign loads the classes again, which gives them other identities. */
    @Test
    void aSeedReplaysExactly() throws Exception {
        EngineCampaign first = new EngineCampaign();
        EngineCampaign second = new EngineCampaign();
        for (long seed = FIRST; seed < FIRST + 6; seed++) {
            assertEquals(first.trace(seed), second.trace(seed));
        }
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
            DurableFiles.deleteTree(directory);
        }
    }

    /** Prefers a RAM disk, because the engine flushes after every entry. */
    static Path directory() throws IOException {
        Path memory = Path.of("/dev/shm");
        return Files.isWritable(memory)
                ? Files.createTempDirectory(memory, "trestle-")
                : Files.createTempDirectory("trestle-");
    }
}
