package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SnapshotPolicyTest {
    @Test
    void aLargerStateWaitsForMoreLog(@TempDir Path directory) throws IOException {
        SnapshotPolicy policy = new SnapshotPolicy(directory.toFile(), 100, () -> true);
        assertTrue(policy.isDue(1));
        Files.write(directory.resolve("raft-7.snapshot"), new byte[1_000]);
        assertFalse(policy.isDue(4));
        assertTrue(policy.isDue(5));
    }

    @Test
    void theStateMachineCanKeepTheLog(@TempDir Path directory) {
        assertFalse(new SnapshotPolicy(directory.toFile(), 100, () -> false).isDue(1_000));
    }
}
