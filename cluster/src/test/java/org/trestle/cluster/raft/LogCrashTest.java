package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.raft.LogCrashScenario.VICTIM;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.log.LastEntry;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;
import org.trestle.testing.crash.DiskFault;
import org.trestle.testing.crash.FileRecording;
import org.trestle.testing.crash.RecordFileOperations;

/**
 * Crashes a member at every point of each operation on its log. It must start, have all that it has acknowledged, refuse
 * its vote to a log without that, and catch up with the others.
 */
@ExtendWith(LogCrashTest.InSimulatedTime.class)
final class LogCrashTest {
    static final class InSimulatedTime extends RecordFileOperations {
        InSimulatedTime() {
            super(SimulatedTime::replacements);
        }
    }

    private LogCrashScenario scenario;
    private EngineCluster cluster;
    private @Nullable DiskFault fault;

    private void create(Path directory) {
        scenario = new LogCrashScenario(directory);
        scenario.fault = fault;
        cluster = scenario.cluster;
    }

    /** Forms a cluster whose first node leads. */
    private void form(Path directory, int leader, int... followers) {
        create(directory);
        cluster.start(leader, Start.BOOTSTRAP);
        for (int follower : followers) {
            join(follower);
        }
        cluster.alive().forEach(node -> scenario.commit(node, 1));
    }

    private void join(int number) {
        await(cluster.start(number, Start.JOIN)
                .log()
                .join(List.of(cluster.alive().get(0).id)));
    }

    private Node node(int number) {
        return cluster.nodes.get(number);
    }

    private void await(CompletionStage<?> operation) {
        cluster.await("the operation", operation, Duration.ofMinutes(1));
    }

    private void isolateVictim() {
        cluster.network.partition(List.of(List.of(scenario.victim().id)));
    }

    private void reconnectVictim() {
        cluster.network.heal();
        scenario.until(() ->
                scenario.victim().ledger.tally.count() == node(1).ledger.tally.count());
    }

    /** Gives the victim, which leads, entries that no other node gets, and lets the others elect a successor. */
    private void deposeWithUncommittedEntries(int count) {
        isolateVictim();
        RaftContext raft = scenario.victim().log().context();
        RaftLogEntry entry = raft.getLogWriter().getLastEntry().entry();
        for (int i = 0; i < count; i++) {
            raft.getLogWriter().append(entry);
        }
        raft.getLogWriter().flush();
        scenario.commit(node(1), 1);
    }

    private void compactOthers() {
        scenario.commit(node(1), 6);
        await(CompletableFuture.allOf(node(1).log().compact(), node(2).log().compact()));
        scenario.commit(node(1), 1);
    }

    @Test
    @Tag("slow")
    void foundingACluster(@TempDir Path directory) throws Exception {
        create(directory);
        scenario.restartWith(Start.BOOTSTRAP);
        scenario.check("create raft-1.log", () -> {
            scenario.commit(cluster.start(VICTIM, Start.BOOTSTRAP), 1);
            scenario.restartWith(Start.RESUME);
        });
    }

    @Test
    @Tag("slow")
    void appendingAndRollingOnAFollower(@TempDir Path directory) throws Exception {
        form(directory, 1, 2, VICTIM);
        isolateVictim();
        scenario.commit(node(1), 6); // These arrive in one request.
        scenario.check("create raft-3.log", () -> {
            reconnectVictim();
            scenario.commit(scenario.victim(), 1);
        });
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void appendingAndRollingOnTheLeader(@TempDir Path directory) throws Exception {
        form(directory, VICTIM, 1, 2);
        scenario.check("create raft-2.log", () -> scenario.commit(scenario.victim(), 3));
    }

    @Test
    @Tag("slow")
    void appendingDuringAFlushOnAFollower(@TempDir Path directory) throws Exception {
        form(directory, 1, 2, VICTIM);
        checkOverlappingFlushes(node(1));
    }

    @Test
    @Tag("slow")
    void appendingDuringAFlushOnTheLeader(@TempDir Path directory) throws Exception {
        form(directory, VICTIM, 1, 2);
        checkOverlappingFlushes(scenario.victim());
    }

    private void checkOverlappingFlushes(Node leader) throws Exception {
        cluster.flushTime = node -> Duration.ofMillis(node.number == VICTIM ? 40 : 20);
        for (int i = 0; i < RecentDurations.SAMPLES; i++) {
            await(leader.log().barrier());
        }
        scenario.check("create raft-3.log", () -> scenario.commitAtIntervals(leader, 6, Duration.ofMillis(25)));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void truncating(@TempDir Path directory) throws Exception {
        form(directory, VICTIM, 1, 2);
        scenario.commit(scenario.victim(), 1);
        deposeWithUncommittedEntries(10);
        scenario.check("delete raft-4.log", this::reconnectVictim);
    }

    @Test
    @Tag("slow")
    void compacting(@TempDir Path directory) throws Exception {
        form(directory, 1, 2, VICTIM);
        scenario.commit(scenario.victim(), 2);
        await(scenario.victim().log().compact());
        scenario.commit(scenario.victim(), 12);
        scenario.check("delete raft-4.log", () -> await(scenario.victim().log().compact()));
    }

    @Test
    @Tag("slow")
    void installingASnapshot(@TempDir Path directory) throws Exception {
        form(directory, 1, 2, VICTIM);
        scenario.commit(scenario.victim(), 2);
        cluster.kill(scenario.victim());
        compactOthers();
        scenario.check("delete raft-2.log", () -> {
            cluster.start(VICTIM, Start.RESUME);
            reconnectVictim();
        });
    }

    @Test
    @Tag("slow")
    void installingASnapshotOverALongerLog(@TempDir Path directory) throws Exception {
        form(directory, VICTIM, 1, 2);
        deposeWithUncommittedEntries(18);
        compactOthers();
        scenario.check("rename .* to .*snapshot", this::reconnectVictim);
    }

    @Test
    @Tag("slow")
    void voting(@TempDir Path directory) throws Exception {
        form(directory, 1, 2, VICTIM);
        scenario.victim().log().avoidLeadership(true);
        scenario.check("write raft.meta@0", () -> {
            cluster.kill(node(1));
            scenario.until(() -> node(2).log().status().leading());
            scenario.commit(node(2), 1);
        });
    }

    @Test
    @Tag("slow")
    void standingForElection(@TempDir Path directory) throws Exception {
        form(directory, 1, 2, VICTIM);
        node(2).log().avoidLeadership(true);
        scenario.check("write raft.meta@0", () -> {
            cluster.kill(node(1));
            scenario.until(() -> scenario.victim().log().status().leading());
            scenario.commit(scenario.victim(), 1);
        });
    }

    @Test
    @Tag("slow")
    void joining(@TempDir Path directory) throws Exception {
        form(directory, 1, 2);
        checkJoin("create raft-1.log");
    }

    @Test
    @Tag("slow")
    void joiningWithASnapshot(@TempDir Path directory) throws Exception {
        form(directory, 1, 2);
        compactOthers();
        checkJoin("rename .* to .*snapshot");
    }

    private void checkJoin(String expectedChange) throws Exception {
        scenario.restartWith(Start.JOIN);
        scenario.check(expectedChange, () -> {
            join(VICTIM);
            scenario.restartWith(Start.RESUME);
        });
    }

    @Test
    @Tag("slow")
    void admittingAnotherMember(@TempDir Path directory) throws Exception {
        form(directory, 1, VICTIM);
        scenario.check("write raft.conf.*", () -> join(2));
    }

    /** Repeats another test with a failure of each of its writes and flushes. */
    private void failEachWrite(Path directory, FileRecording.Step<Path> test) {
        DiskFault.forEach(next -> {
            fault = next;
            DurableFiles.deleteTree(directory.resolve("run"));
            test.run(directory.resolve("run"));
        });
    }

    @Test
    @Tag("slow")
    void failingWhileFoundingACluster(@TempDir Path directory) {
        failEachWrite(directory, this::foundingACluster);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void failingWhileAppendingAndRollingOnTheLeader(@TempDir Path directory) {
        failEachWrite(directory, this::appendingAndRollingOnTheLeader);
    }

    @Test
    @Tag("slow")
    void failingWhileAppendingDuringAFlushOnAFollower(@TempDir Path directory) {
        failEachWrite(directory, this::appendingDuringAFlushOnAFollower);
    }

    @Test
    @Tag("slow")
    void failingWhileTruncating(@TempDir Path directory) {
        failEachWrite(directory, this::truncating);
    }

    @Test
    @Tag("slow")
    void failingWhileCompacting(@TempDir Path directory) {
        failEachWrite(directory, this::compacting);
    }

    @Test
    @Tag("slow")
    void failingWhileInstallingASnapshot(@TempDir Path directory) {
        failEachWrite(directory, this::installingASnapshot);
    }

    @Test
    @Tag("slow")
    void failingWhileVoting(@TempDir Path directory) {
        failEachWrite(directory, this::voting);
    }

    @Test
    @Tag("slow")
    void failingWhileStandingForElection(@TempDir Path directory) {
        failEachWrite(directory, this::standingForElection);
    }

    @Test
    @Tag("slow")
    void failingWhileJoining(@TempDir Path directory) {
        failEachWrite(directory, this::joining);
    }

    @Test
    void aLongTruncationLeavesNoRecordBehind(@TempDir Path directory) throws Exception {
        create(directory);
        cluster.sizeFactor = 1;
        scenario.commit(cluster.start(VICTIM, Start.BOOTSTRAP), 1);
        join(1);
        join(2);
        scenario.commit(scenario.victim(), 1);
        deposeWithUncommittedEntries(140); // These exceed the buffer that Atomix erases.
        reconnectVictim();
        cluster.alive().forEach(cluster::kill);
        assertTrue(LogSegmentScanner.of(cluster.directory(scenario.victim()).resolve("raft-1.log"), 1 << 20).clean);
    }

    @Test
    void aNodeWithASnapshotBeyondItsLogCanContinueAlone(@TempDir Path directory) {
        form(directory, 1, 2, VICTIM);
        isolateVictim();
        compactOthers();
        cluster.network.heal();
        scenario.until(
                () -> scenario.victim().log().context().getSnapshotStore().getCurrentSnapshot() != null);
        long inSnapshot = node(1).ledger.tally.count() - 1;
        cluster.alive().forEach(cluster::kill);
        await(cluster.start(VICTIM, Start.ALONE).log().barrier());
        assertEquals(inSnapshot, scenario.victim().ledger.tally.count());
    }

    /** Stops all nodes after the victim has compacted its log, and returns its only segment. */
    private Path stopAfterCompaction(Path directory) {
        form(directory, 1, 2, VICTIM);
        scenario.commit(scenario.victim(), 2);
        await(scenario.victim().log().compact());
        cluster.alive().forEach(cluster::kill);
        return cluster.directory(scenario.victim()).resolve("raft-2.log");
    }

    @Test
    void entriesThatWereCompactedDoNotReplaceTheLogAfterARestart(@TempDir Path directory) {
        stopAfterCompaction(directory);
        RaftContext raft = cluster.start(VICTIM, Start.RESUME).log().context();
        cluster.timers.advance(Duration.ofSeconds(5)); // The requests of its start fail meanwhile.
        long last = raft.getLogWriter().getLastIndex();
        List<RaftLogEntry> entries = new ArrayList<>(List.of(new InitializeEntry(1, 1)));
        scenario.ask(cluster, new AppendRequest(raft.getTerm(), node(1).id.value(), 2, 0, entries, 0));
        assertEquals(last, raft.getLogWriter().getLastIndex());
    }

    @Test
    void aLogThatAnEarlierReleaseHasLeftEmptyVotesForNoOlderLog(@TempDir Path directory) throws IOException {
        Path segment = stopAfterCompaction(directory);
        byte[] bytes = Files.readAllBytes(segment);
        Arrays.fill(bytes, LogSegmentScanner.HEADER, bytes.length, (byte) 0);
        Files.write(segment, bytes);
        Files.delete(segment.resolveSibling(FlushedIndexFile.FILE));
        long term = cluster.start(VICTIM, Start.RESUME).log().status().term();
        assertFalse(scenario.votes(cluster, term + 1, new LastEntry(term - 1, 1000)));
        assertTrue(scenario.votes(cluster, term + 1, new LastEntry(term, 1000)));
    }

    @Test
    void theLossOfAnyFlushedSectorOrSegmentIsRefused(@TempDir Path directory) throws Exception {
        form(directory, VICTIM);
        scenario.commit(scenario.victim(), 8);
        cluster.kill(scenario.victim());
        Path log = cluster.directory(scenario.victim());
        assertTrue(Files.notExists(log.resolve("raft-4.log")));
        for (String name : List.of("raft-1.log", "raft-2.log", "raft-3.log")) {
            Path segment = log.resolve(name);
            byte[] intact = Files.readAllBytes(segment);
            int end = LogSegmentScanner.of(segment, intact.length).end;
            for (int sector = 0; sector < end; sector += 512) {
                byte[] damaged = intact.clone();
                Arrays.fill(damaged, sector, sector + 512, (byte) 0);
                Files.write(segment, damaged);
                assertThrows(LogException.class, () -> LogVerifier.run(log, intact.length), name + "@" + sector);
                assertArrayEquals(damaged, Files.readAllBytes(segment), "the refusal changes nothing");
            }
            Files.delete(segment);
            assertThrows(LogException.class, () -> LogVerifier.run(log, intact.length), name);
            Files.write(segment, intact);
        }
        scenario.commit(cluster.start(VICTIM, Start.RESUME), 1);
    }
}
