package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertAll;

import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.io.DurableFiles;

/** Runs the {@link SlowDiskScenarios}. Time is simulated, so the delays do not depend on the machine. */
final class SlowDiskTest {
    private static final ClassLoader SIMULATED = new SimulatedTime();

    @ParameterizedTest(name = "{0} with flushes of {1} ms")
    @CsvSource({
        "aCommitWaitsForAtMostTwoFlushes, 10 10 10",
        "aCommitWaitsForAtMostTwoFlushes, 30 30 30",
        "aSlowFollowerDelaysNotEvenItsOwnCommands, 0 0 30",
        "theLeaderHandsOverOnce, 30 0 0",
        "theLeaderStays, 30 30 30",
        "aPowerFailureLosesNothingAcknowledged, 10 30 30",
        "aFollowerRecoversWithAHistoryBeyondItsLog, 0 0 30",
        "aFollowerRecoversWithASnapshotBeyondItsLog, 0 0 30",
        "anEntryThatIsReplacedDuringItsFlushIsNotAcknowledged, 0 0 30",
        "anEntryThatArrivesDuringAFlushWaitsForTheNextOne, 0 0 30",
        "theReplacementOfAFlushedEntryWaitsForItsOwnFlush, 0 0 30",
        "aFlushThatFailsInTheBackgroundStopsTheNode, 0 0 30",
        "theLeaderIsReplacedWithinFifteenSeconds, 2500 0 0",
        "theLastMajorityElectsALeader, 0 0 3000",
        "aDistantFollowerThatCompletesTheQuorumWaitsForItsDisk, 0 0 30"
    })
    @Tag("slow")
    @Tag("selection")
    void holds(String scenario, String flushMillis) throws Throwable {
        Class<?> type = SIMULATED.loadClass(SlowDiskScenarios.class.getName());
        int[] times = Arrays.stream(flushMillis.split(" "))
                .mapToInt(Integer::parseInt)
                .toArray();
        Path directory = EngineSimulationTest.directory();
        try (AutoCloseable disks = (AutoCloseable) type.getConstructors()[0].newInstance(directory, times)) {
            type.getMethod(scenario).invoke(disks);
        } catch (InvocationTargetException failed) {
            throw failed.getCause();
        } finally {
            DurableFiles.deleteTree(directory);
        }
    }

    @Tag("slow")
    @ParameterizedTest(name = "{0} with flushes of {1} ms")
    @CsvSource({
        "aCommitWaitsForAtMostTwoFlushes, 30",
        "aCommitWaitsForAtMostTwoFlushes, 1 1 1",
        "aCommitWaitsForAtMostTwoFlushes, 3 3 3",
        "aCommitWaitsForAtMostTwoFlushes, 100 100 100",
        "aCommitWaitsForAtMostTwoFlushes, 0 30 30",
        "aCommitWaitsForAtMostTwoFlushes, 30 0 0",
        "aCommitWaitsForAtMostTwoFlushes, 30 30 30 30 30",
        "aSlowFollowerDelaysNotEvenItsOwnCommands, 0 0 200",
        "aSlowFollowerDelaysNotEvenItsOwnCommands, 0 0 0 30 30",
        "theLeaderHandsOverOnce, 10 0 0",
        "theLeaderHandsOverOnce, 400 0 0",
        "theLeaderHandsOverOnce, 30 30 0 0 0",
        "theLeaderStays, 30 30 0",
        "theLeaderStays, 30 20 15",
        "theLeaderStays, 4 0 0",
        "theLeaderStays, 200 200 200",
        "theLeaderStays, 400 400 400",
        "theLeaderStays, 700 700 700",
        "theLeaderStays, 1500 1500 1500",
        "theLeaderStays, 1500 1500 0",
        "theLeaderStays, 0 1500 1500",
        "theLeaderStaysIfTheOthersCannotFlush, 2000 0 0",
        "theLeaderIsReplacedWithinFifteenSeconds, 2500 0 0 0 0",
        "aShortDisturbanceOfAnIdleLeaderChangesNothing, 30 0 0",
        "thePreferredSiteLeadsAgainOnlyWithAFastDisk, 30 0 0",
        "aPowerFailureLosesNothingAcknowledged, 30 0 30",
        "aPowerFailureLosesNothingAcknowledged, 0 0 30"
    })
    void holdsWithOtherDisks(String scenario, String flushMillis) throws Throwable {
        holds(scenario, flushMillis);
    }

    @Tag("slow")
    @ParameterizedTest(name = "flushes of {0} ms")
    @ValueSource(ints = {25, 100, 200, 350, 600, 900, 1100, 1500, 2500, 3900, 10_000})
    void noFlushTimeFallsBetweenTheThresholds(int millis) {
        assertAll(Stream.of(
                        "theLeaderIsReplacedWithinFifteenSeconds",
                        "aLeaderThatFlushesInTheBackgroundIsReplaced",
                        "aLeaderWithFewCommandsIsReplaced",
                        "aLeaderIsReplacedIfEveryThirdFlushIsSlow")
                .map(scenario -> () -> holds(scenario, millis + " 0 0")));
    }

    /** With longer flushes, every command would time out. */
    @Tag("slow")
    @ParameterizedTest(name = "flushes of {0} ms")
    @ValueSource(ints = {200, 500, 1200, 2300, 2700, 3900, 5000})
    void anElectionWaitsForTheDisksThatItNeeds(int millis) throws Throwable {
        for (String disks : List.of("0 0 x", "0 x 0", "0 x x", "0 0 0 0 x", "0 0 x x x")) {
            holds("theLastMajorityElectsALeader", disks.replace("x", Integer.toString(millis)));
        }
        for (String disks : List.of("0 x x", "x x x")) {
            holds("allNodesElectALeaderAfterARestart", disks.replace("x", Integer.toString(millis)));
        }
    }

    /** With longer flushes, the disk counts as stalled. */
    @Tag("slow")
    @ParameterizedTest(name = "flushes of {0} ms")
    @ValueSource(ints = {200, 350, 600, 1500, 2500, 4000})
    void aCrawlingFollowerKeepsUp(int millis) throws Throwable {
        holds("aCrawlingFollowerKeepsUp", "0 0 " + millis);
    }
}
