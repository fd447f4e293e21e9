package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LastEntry;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.MemberTopology;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;
import org.trestle.cluster.sim.SimNetwork.Fate;

/** Real engines with slow disks and the default timeouts. The first node leads at the start. Must be loaded by {@link SimulatedTime}. */
public final class SlowDiskScenarios implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final EngineCluster cluster;
    private final List<String> acknowledged = new ArrayList<>();
    private final int[] flushMillis;
    private final long firstTerm;
    private int words;

    /** @param flushMillis the flush time of each node once the disks have slowed down */
    public SlowDiskScenarios(Path directory, int[] flushMillis) {
        SimWorld.begin(1);
        this.flushMillis = flushMillis;
        cluster = new EngineCluster(directory, LogTuning.LAN, 1);
        cluster.network.latency(Duration.ofNanos(100_000), Duration.ofNanos(200_000));
        cluster.start(1, Start.BOOTSTRAP);
        for (int number = 2; number <= flushMillis.length; number++) {
            cluster.await("a join", cluster.start(number, Start.JOIN).log().join(List.of(node(1).id)), TIMEOUT);
        }
        cluster.timers.advance(Duration.ofSeconds(1));
        firstTerm = node(1).log().status().term();
    }

    /** A command waits for the rest of the running flush and for its own, which makes 1.5 flushes the optimum. */
    public void aCommitWaitsForAtMostTwoFlushes() {
        double flushes =
                addedMillis(cluster.alive()) / Arrays.stream(flushMillis).max().orElseThrow();
        System.out.printf("measured: flushes of %s ms add %.2f flush times%n", Arrays.toString(flushMillis), flushes);
        assertTrue(flushes > 0.5 && flushes <= 2, flushes + " flush times");
    }

    public void aSlowFollowerDelaysNotEvenItsOwnCommands() {
        double added = addedMillis(List.of(node(flushMillis.length)));
        assertTrue(added < 0.5, added + " ms");
        double others = medianMillis(List.of(node(1)), 300, 300);
        assertTrue(others < 1, others + " ms");
    }

    public void theLeaderHandsOverOnce() {
        slowDown();
        load(9);
        assertEquals(0, elections(), "the disk must stay slow for a while");
        load(30);
        assertEquals(1, elections());
        assertEquals(0, flushMillis[leader().number - 1], "the flush time of the new leader");
    }

    /** No command of the other nodes may fail meanwhile. */
    public void theLeaderIsReplacedWithinFifteenSeconds() {
        medianMillis(cluster.alive(), 100, 30);
        slowDown();
        expectTransfer(10);
    }

    public void aLeaderThatFlushesInTheBackgroundIsReplaced() {
        cluster.flushTime = node -> Duration.ofMillis(3);
        theLeaderIsReplacedWithinFifteenSeconds();
    }

    public void aLeaderWithFewCommandsIsReplaced() {
        slowDown();
        expectTransfer(1);
    }

    public void aLeaderIsReplacedIfEveryThirdFlushIsSlow() {
        int[] flushes = new int[flushMillis.length];
        cluster.flushTime =
                node -> Duration.ofMillis(++flushes[node.number - 1] % 3 == 0 ? flushMillis[node.number - 1] : 0);
        expectTransfer(10);
    }

    private void expectTransfer(int perSecond) {
        List<Node> healthy = cluster.alive().subList(1, flushMillis.length);
        long began = cluster.timers.nanos();
        long[] electedAt = {Long.MAX_VALUE};
        node(2).log().context().addLeaderElectionListener(any -> electedAt[0] = cluster.timers.nanos());
        medianMillis(healthy, perSecond, 17 * perSecond);
        double seconds = (electedAt[0] - began) / 1e9;
        System.out.printf(
                "measured: flushes of %s ms move the leader after %.1f s%n", Arrays.toString(flushMillis), seconds);
        assertTrue(seconds < (flushMillis[0] < 1300 ? 15 : 3), seconds + " s");
        assertNotEquals(node(1).id, node(2).log().status().leader());
        double delay = medianMillis(healthy, 10, 20);
        assertTrue(delay < 5, delay + " ms");
    }

    public void aCrawlingFollowerKeepsUp() {
        slowDown();
        medianMillis(List.of(node(1)), 10, 100);
        double delay = medianMillis(List.of(node(3)), 10, 100);
        assertTrue(delay < 5, delay + " ms");
        assertEquals(0, elections());
    }

    /** The followers have flushed all entries when the storage stalls, so only a further flush shows that they are blocked too. */
    public void theLeaderStaysIfTheOthersCannotFlush() {
        cluster.network.faults((subject, request, answer) ->
                subject.equals("test-flush") ? new Fate(1, Duration.ofSeconds(2)) : Fate.ORDINARY);
        slowDown();
        medianMillis(List.of(node(2)), 10, 1);
        cluster.timers.advance(Duration.ofSeconds(4));
        assertEquals(0, elections());
    }

    /** As many nodes fail as a quorum allows, so the election needs every disk that remains. */
    public void theLastMajorityElectsALeader() {
        slowDownWithResponses();
        cluster.alive().subList(0, flushMillis.length / 2).forEach(cluster::kill);
        expectStableLeader();
    }

    public void allNodesElectALeaderAfterARestart() {
        List<Node> all = cluster.alive();
        all.forEach(cluster::kill);
        all.forEach(node -> cluster.start(node.number, Start.RESUME));
        slowDownWithResponses();
        expectStableLeader();
    }

    /** A message that follows a flush in the same task leaves only after that flush. */
    private void slowDownWithResponses() {
        slowDown();
        cluster.network.faults((subject, request, answer) -> new Fate(1, SimContext.blockedTime()));
    }

    /** An election takes three flushes in sequence: the candidate's term, the voter's term, and the first entry. Three attempts are allowed. */
    private void expectStableLeader() {
        long began = cluster.timers.nanos();
        Duration flush = Duration.ofMillis(Arrays.stream(flushMillis).max().orElseThrow());
        assertTrue(
                cluster.timers.advanceUntil(
                        () -> cluster.alive().stream()
                                .anyMatch(node -> node.log().status().leading()),
                        flush.multipliedBy(9).plusSeconds(3)),
                cluster::describe);
        long elections = elections();
        System.out.printf(
                "measured: flushes of %s ms give a leader after %.1f s and %d terms%n",
                Arrays.toString(flushMillis), (cluster.timers.nanos() - began) / 1e9, elections);
        cluster.timers.advance(Duration.ofSeconds(30));
        assertEquals(elections, elections(), "the leader stays");
    }

    public void theLeaderStays() {
        slowDown();
        load(25);
        assertEquals(0, elections());
    }

    public void aShortDisturbanceOfAnIdleLeaderChangesNothing() {
        slowDown();
        load(3);
        cluster.flushTime = node -> Duration.ZERO;
        cluster.timers.advance(Duration.ofSeconds(30));
        assertEquals(0, elections());
    }

    public void thePreferredSiteLeadsAgainOnlyWithAFastDisk() {
        cluster.alive()
                .forEach(node -> node.log().setTopology(new MemberTopology() {
                    @Override
                    public LeaderRank rank(NodeId member) {
                        return LeaderRank.values()[(int) MemberIds.number(member) - 1];
                    }
                }));
        theLeaderHandsOverOnce();
        assertEquals(node(2), leader(), "the third node is a witness");
        cluster.flushTime = node -> Duration.ZERO;
        load(15);
        assertEquals(node(1), leader());
    }

    /** One node stays down at first, because its log could hide an early acknowledgement. */
    public void aPowerFailureLosesNothingAcknowledged() {
        slowDown();
        for (int round = 0; round < 4; round++) {
            medianMillis(cluster.alive(), 300, 60);
            int before = acknowledged.size();
            while (acknowledged.size() < before + 10 + 3 * round) {
                cluster.alive().forEach(this::submit);
                cluster.timers.advance(Duration.ofMillis(2));
            }
            Node absent = round % 2 == 0 ? leader() : node(leader().number % flushMillis.length + 1);
            List<Node> all = cluster.alive();
            all.forEach(cluster::cutPower);
            all.stream().filter(node -> node != absent).forEach(node -> cluster.start(node.number, Start.RESUME));
            assertTrue(cluster.timers.advanceUntil(
                    () -> cluster.alive().stream()
                            .anyMatch(node -> node.log().status().leading()),
                    TIMEOUT));
            assertTrue(leader().ledger.tally.words().containsAll(acknowledged), "round " + round);
            cluster.start(absent.number, Start.RESUME);
        }
    }

    public void aFollowerRecoversWithAHistoryBeyondItsLog() {
        loseAppliedEntries(() -> {});
    }

    public void aFollowerRecoversWithASnapshotBeyondItsLog() {
        for (int i = 0; i < 4; i++) { // A snapshot needs a full segment.
            cluster.await(
                    "a command",
                    node(1).log().submit((i + "x".repeat(40_000)).getBytes(StandardCharsets.UTF_8)),
                    TIMEOUT);
        }
        loseAppliedEntries(() -> {
            cluster.await("a snapshot", node(3).log().compact(), TIMEOUT.multipliedBy(3));
            RaftContext raft = node(3).log().context();
            assertTrue(new RaftSafetyGuards(raft).snapshotIndex()
                    > CachingRaftLog.flusherOf(raft).flushedIndex());
        });
    }

    /** The third node applies entries that never reach its disk. It must then be an ordinary follower that is behind. */
    private void loseAppliedEntries(Runnable beforePowerFailure) {
        List<Node> diverged = new ArrayList<>();
        cluster.onDivergence = diverged::add;
        slowDown();
        medianMillis(cluster.alive(), 100, 60);
        cluster.flushTime = node -> Duration.ofMinutes(node.number == 3 ? 5 : 0);
        medianMillis(List.of(node(3)), 100, 20);
        long applied = node(3).log().context().getLastApplied();
        beforePowerFailure.run();
        cluster.alive().forEach(cluster::cutPower);

        slowDown();
        assertTrue(cluster.start(3, Start.RESUME).log().context().getLogWriter().getLastIndex() < applied);
        cluster.start(2, Start.RESUME).log().avoidLeadership(true); // The third node gets the first chance.
        assertTrue(cluster.timers.advanceUntil(() -> node(3).log().status().leader() != null, TIMEOUT));
        assertEquals(node(2).id, node(3).log().status().leader());
        cluster.await("a command", submit(node(3)), TIMEOUT);
        assertTrue(node(3).ledger.tally.words().containsAll(acknowledged));
        assertEquals(List.of(), diverged);
    }

    public void anEntryThatIsReplacedDuringItsFlushIsNotAcknowledged() {
        long last = prepareThird();
        RaftContext follower = node(3).log().context();
        CompletableFuture<AppendResponse> replaced = appendToThird(firstTerm, last);
        cluster.timers.advance(Duration.ofMillis(2));
        assertEquals(last + 1, follower.getLogWriter().getLastIndex());
        CompletableFuture<AppendResponse> replacement = appendToThird(firstTerm + 1, last);

        assertFalse(cluster.await("the first response", replaced, TIMEOUT).succeeded());
        assertSurvivesOnThird(replacement, firstTerm + 1, last + 1);
    }

    /** Lets the third node flush in the background, and returns its last index when it is idle. */
    private long prepareThird() {
        slowDown();
        medianMillis(cluster.alive(), 20, 2 * RecentDurations.SAMPLES);
        cluster.timers.advance(Duration.ofMillis(300));
        return node(3).log().context().getLogWriter().getLastIndex();
    }

    private void assertSurvivesOnThird(CompletableFuture<AppendResponse> response, long term, long index) {
        assertTrue(cluster.await("the response", response, TIMEOUT).succeeded());
        cluster.cutPower(node(3));
        Node restarted = cluster.start(3, Start.RESUME);
        assertEquals(
                new LastEntry(term, index),
                cluster.await("the last entry", restarted.log().lastEntry(), TIMEOUT));
    }

    public void anEntryThatArrivesDuringAFlushWaitsForTheNextOne() {
        long last = prepareThird();
        appendToThird(firstTerm, last);
        cluster.timers.advance(Duration.ofMillis(5));
        assertSurvivesOnThird(appendToThird(firstTerm, last + 1), firstTerm, last + 2);
    }

    public void theReplacementOfAFlushedEntryWaitsForItsOwnFlush() {
        long last = prepareThird();
        assertTrue(cluster.await("the first response", appendToThird(firstTerm, last), TIMEOUT)
                .succeeded());
        assertSurvivesOnThird(appendToThird(firstTerm + 1, last), firstTerm + 1, last + 1);
    }

    public void aFlushThatFailsInTheBackgroundStopsTheNode() {
        long last = prepareThird();
        List<Node> halted = new ArrayList<>();
        cluster.onHalt = (node, why) -> halted.add(node);
        cluster.disks.get(node(3)).failing = true;
        CompletableFuture<AppendResponse> response = appendToThird(firstTerm, last);
        cluster.timers.advance(Duration.ofMillis(200));
        assertEquals(List.of(node(3)), halted);
        assertFalse(response.isDone());
    }

    private CompletableFuture<AppendResponse> appendToThird(long term, long after) {
        AppendRequest request = new AppendRequest(
                term, node(1).id.value(), after, firstTerm, new ArrayList<>(List.of(new InitializeEntry(term, 1))), 0);
        return node(1).transport
                .request(node(3).id, RaftMessageSender.SUBJECT, RaftCodec.encode(request, 0, 0), TIMEOUT)
                .thenApply(
                        response -> (AppendResponse) RaftCodec.decode(response).message())
                .toCompletableFuture();
    }

    /** The leader tells a distant follower early, which must then wait for its own flush. */
    public void aDistantFollowerThatCompletesTheQuorumWaitsForItsDisk() {
        node(1).log().setTopology(new MemberTopology() {
            @Override
            public Duration distance(NodeId member) {
                return Duration.ofMillis(10);
            }
        });
        cluster.kill(node(2));
        double added = addedMillis(List.of(node(3)));
        assertTrue(added >= flushMillis[2], added + " ms");
    }

    /** Each flush takes up to a tenth more or less, so that the nodes do not flush in step. */
    private void slowDown() {
        cluster.flushTime =
                node -> Duration.ofNanos(flushMillis[node.number - 1] * (900_000L + SimWorld.random.nextInt(200_000)));
    }

    private double addedMillis(List<Node> senders) {
        double before = medianMillis(senders, 300, 100);
        slowDown();
        for (int i = 0; i < RecentDurations.SAMPLES; i++) {
            medianMillis(senders, 300, 3 * senders.size()); // The nodes measure the new times.
        }
        return medianMillis(senders, 300, 200) - before;
    }

    private void load(int seconds) {
        long end = cluster.timers.nanos() + Duration.ofSeconds(seconds).toNanos();
        while (cluster.timers.nanos() < end) {
            medianMillis(cluster.alive(), 8, 2);
        }
    }

    /** Submits commands at random times, all of which must succeed, and returns their median delay. */
    private double medianMillis(List<Node> senders, int perSecond, int count) {
        List<CompletableFuture<Long>> delays = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            long sent = cluster.timers.nanos();
            delays.add(submit(senders.get(SimWorld.random.nextInt(senders.size())))
                    .thenApply(done -> cluster.timers.nanos() - sent));
            cluster.timers.advance(Duration.ofNanos((long) (SimWorld.random.nextDouble() * 2e9 / perSecond)));
        }
        return delays.stream()
                        .mapToLong(delay -> cluster.await("a command", delay, TIMEOUT))
                        .sorted()
                        .toArray()[count / 2]
                / 1e6;
    }

    private CompletableFuture<?> submit(Node node) {
        String word = "w" + ++words;
        return node.log()
                .submit(word.getBytes(StandardCharsets.UTF_8))
                .thenRun(() -> acknowledged.add(word))
                .toCompletableFuture();
    }

    private Node node(int number) {
        return cluster.nodes.get(number);
    }

    private Node leader() {
        return cluster.alive().stream()
                .filter(node -> node.log().status().leading())
                .findFirst()
                .orElseThrow();
    }

    private long elections() {
        return leader().log().status().term() - firstTerm;
    }

    @Override
    public void close() {
        cluster.alive().forEach(cluster::kill);
    }
}
