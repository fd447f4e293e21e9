package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests elections while every response takes longer than the election timeout, and afterwards. */
@Tag("slow")
final class BusyMachineTest {
    /** Elections come in bursts, so a few seeds do not show their rate. */
    private static final int SEEDS = 30;

    @TempDir
    private Path directory;

    private final Class<?> machine;

    BusyMachineTest() throws ClassNotFoundException {
        machine = new SimulatedTime().loadClass(BusyMachine.class.getName());
    }

    @Test
    void aLeaderStaysAlthoughEveryAnswerIsLate() throws Exception {
        Method elections = machine.getMethod("elections", long.class, Path.class);
        long all = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            all += (long) elections.invoke(null, seed, directory.resolve("busy" + seed));
        }
        long counted = all;
        assertTrue(all <= SEEDS, () -> counted + " elections in " + SEEDS + " minutes");
    }

    @Test
    void timeoutsRecoverAfterAStablePeriod() throws Exception {
        Method replaced = machine.getMethod("replaced", long.class, Path.class, boolean.class);
        List<Long> killed = new ArrayList<>();
        List<Long> cut = new ArrayList<>();
        for (long seed = 1; seed <= 5; seed++) {
            killed.add((long) replaced.invoke(null, seed, directory.resolve("killed" + seed), true));
            cut.add((long) replaced.invoke(null, seed, directory.resolve("cut" + seed), false));
        }
        Collections.sort(killed);
        Collections.sort(cut);
        String times = "killed: " + killed + " ms, cut off: " + cut + " ms";
        assertTrue(killed.get(2) < 100 && cut.get(2) < 600, times);
        // Two candidates may split the vote, which costs one more election.
        assertTrue(killed.get(4) < 1200 && cut.get(4) < 1200, times);
    }

    @Test
    void followersDoNotSplitTheVoteWhenTheirTurnsOverlap() throws Exception {
        Method elections = machine.getMethod("electionsAfterAKill", long.class, Path.class);
        List<Object> counted = new ArrayList<>();
        for (long seed = 1; seed <= 8; seed++) {
            counted.add(elections.invoke(null, seed, directory.resolve("late" + seed)));
        }
        assertEquals(Collections.nCopies(8, 1L), counted);
    }

    @Test
    void aLeaderOnASaturatedLinkIsReplacedBeforeLeasesExpire() throws Exception {
        Method outOfTouch = machine.getMethod("outOfTouch", long.class, Path.class);
        for (long seed = 1; seed <= 5; seed++) {
            long millis = (long) outOfTouch.invoke(null, seed, directory.resolve("slow" + seed));
            assertTrue(millis < 1400, "seed " + seed + ": " + millis + " ms");
        }
    }

    @Test
    void leaderFailuresOnAFastMachineDoNotIncreaseTimeouts() throws Exception {
        long millis = (long)
                machine.getMethod("replacedAgain", long.class, Path.class).invoke(null, 1L, directory);
        assertTrue(millis < 1300, millis + " ms");
    }
}
