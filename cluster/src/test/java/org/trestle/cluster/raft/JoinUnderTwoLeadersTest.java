package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Method;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("selection")
final class JoinUnderTwoLeadersTest {
    @TempDir
    private Path directory;

    @Test
    void aNodeThatLearnsOfItsMembershipFromTheNextLeaderSoonVotes() throws Exception {
        Method join = new SimulatedTime()
                .loadClass(JoinUnderTwoLeaders.class.getName())
                .getMethod("millis", long.class, Path.class);
        for (long seed = 1; seed <= 3; seed++) {
            long millis = (long) join.invoke(null, seed, directory.resolve("join" + seed));
            assertTrue(millis < 6000, "seed " + seed + ": " + millis + " ms");
        }
    }
}
