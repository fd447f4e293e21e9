package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.trestle.deploy.simulation.loader.Defect;

/** Runs the delivery simulation, and checks that it is reproducible and can fail. */
class DeliverySimulationTest {
    private static final int FIXED_SEEDS = Integer.getInteger("trestle.seeds", 80);
    private static final int COMMIT_SEEDS = 8;
    private static final int MAX_SEEDS_PER_DEFECT = 500;

    private static Simulator simulator;

    @BeforeAll
    static void load() throws ReflectiveOperationException {
        simulator = Simulator.load();
    }

    private static void assertPasses(long firstSeed, int count) {
        for (long seed = firstSeed; seed < firstSeed + count; seed++) {
            assertEquals(List.of(), simulator.run(seed, "", null).problems(), "see: deploy/simulate trace " + seed);
        }
    }

    @Test
    void fixedSeedsKeepTheGuarantee() {
        assertPasses(1, FIXED_SEEDS);
    }

    @Test
    void theSeedsOfThisCommitKeepTheGuarantee() throws InterruptedException {
        assertPasses(commitSeed(), COMMIT_SEEDS);
    }

    /** Returns the start of the commit's hash. A copy of the sources without Git continues after the fixed seeds. */
    private static long commitSeed() throws InterruptedException {
        try {
            Process git = new ProcessBuilder("git", "rev-parse", "HEAD").start();
            String hash = new String(git.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            return git.waitFor() == 0 ? Long.parseLong(hash.substring(0, 12), 16) : FIXED_SEEDS + 1;
        } catch (IOException noGit) {
            return FIXED_SEEDS + 1;
        }
    }

    @Test
    void aSeedReplaysExactlyWhateverRanBefore() throws ReflectiveOperationException {
        Simulator fresh = Simulator.load();
        for (long seed = 8; seed > 0; seed--) {
            List<String> first = new ArrayList<>();
            List<String> second = new ArrayList<>();
            Simulator.Outcome untraced = simulator.run(seed, "", null);
            assertEquals(untraced, fresh.run(seed, "", first::add));
            assertEquals(untraced, simulator.run(seed, "", second::add));
            assertEquals(first, second);
            assertTrue(first.stream().anyMatch(line -> line.contains("<message")), "the trace shows no stanzas");
            assertNotEquals(untraced.digest(), simulator.run(seed + 1, "", null).digest());
        }
    }

    /** The excluded defects need 40 to 200 seeds, so only {@code deploy/simulate} looks for them. */
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NO_WAIT_FOR_FORWARDING", "NO_EARLY_RETURN_OF_FRAMES", "NO_REBIND_GUARD", "NO_LINK_FILTER"})
    void anInjectedDefectIsFound(Defect defect) {
        boolean isFound = LongStream.iterate(1, seed -> seed + 1)
                .filter(seed -> Theme.of(seed) == themeOf(defect))
                .limit(MAX_SEEDS_PER_DEFECT)
                .anyMatch(seed -> simulator.run(seed, defect.name(), null).problems().stream()
                                .anyMatch(defect::causes)
                        && simulator.run(seed, "", null).problems().isEmpty());
        assertTrue(isFound, MAX_SEEDS_PER_DEFECT + " seeds did not find the defect");
    }

    /** Returns the theme whose seeds find a defect soonest. */
    static Theme themeOf(Defect defect) {
        return switch (defect) {
            case ARCHIVED_MESSAGE_FORGOTTEN -> Theme.NEW_LOGIN;
            case EARLY_STANZA_SENT_BACK -> Theme.LAGGING_NODE;
            case ARCHIVED_MESSAGE_OVERTAKES, NO_WAIT_BETWEEN_PATHS, NO_WAIT_FOR_LOG_QUEUE -> Theme.OVERLOAD;
            case NO_FENCING -> Theme.ISOLATED_NODE;
            case INTERRUPTED_MOVE_ENDS_SESSION, NO_ARCHIVE_SENDERS -> Theme.INTERRUPTED_MOVE;
            case STANDBY_IGNORES_SITES,
                    ACKNOWLEDGEMENT_WITHIN_SITE,
                    DELIVERY_BEFORE_REPLICATION,
                    ACKNOWLEDGEMENT_BEFORE_REPLICATION -> Theme.SITE_FAILURE;
            default -> Theme.CRASH_UNDER_LOAD;
        };
    }
}
