package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LastEntry;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;
import org.trestle.cluster.sim.SimProcess;
import org.trestle.cluster.transport.PeerTransport;
import org.trestle.testing.crash.DiskFault;
import org.trestle.testing.crash.FileRecording;

/** Records the files and the responses of one member of a real cluster, and restarts it from each state that a crash can leave. */
final class LogCrashScenario {
    /** The number of the node that crashes. */
    static final int VICTIM = 3;

    /** A segment then has 4 KiB, and holds four commands. */
    private static final double SIZE_FACTOR = 1.0 / 32;

    /** The copies that a start makes. Their content is irrelevant until they are renamed. */
    private static final String COPIES = ".*(log|meta|synced)\\.new";

    private static final int COMMAND_BYTES = 800;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /**
     * What the victim has told others.
     *
     * @param term the term of its latest response, in which it may have voted
     * @param entry the last entry that it has acknowledged or committed
     * @param snapshot the index of the last snapshot that it has accepted
     */
    record Promise(Start start, long term, LastEntry entry, long snapshot) {}

    final EngineCluster cluster;

    /** If set, {@link #check} applies this fault, restarts the victim, and only then lets it crash. */
    @Nullable
    DiskFault fault;

    private final Path root;
    private final Set<List<?>> caughtUpFrom = new HashSet<>();
    private Start start = Start.RESUME;
    private long term;
    private LastEntry entry = new LastEntry(0, 0);
    private long snapshot;
    private int commands;
    private boolean halted;
    private @Nullable FileRecording<Promise> recording;

    LogCrashScenario(Path root) {
        this.root = root;
        cluster = newCluster("recorded");
        cluster.wrapper = transport -> MemberIds.number(transport.self()) == VICTIM ? observed(transport) : transport;
    }

    private EngineCluster newCluster(String directory) {
        SimWorld.begin(1);
        EngineCluster created = new EngineCluster(root.resolve(directory), LogTuning.LAN, 1);
        created.sizeFactor = SIZE_FACTOR;
        return created;
    }

    Node victim() {
        return cluster.nodes.get(VICTIM);
    }

    /** Returns a new command. All have the same size, so that a new record can end exactly where a truncated one begins. */
    byte[] command() {
        return String.format("%" + COMMAND_BYTES + "d", ++commands).getBytes(StandardCharsets.US_ASCII);
    }

    void commit(Node node, int count) {
        for (int i = 0; i < count; i++) {
            cluster.await("a command", node.log().submit(command()), TIMEOUT);
            if (node.number == VICTIM) {
                RaftContext raft = node.log().context();
                acknowledge(raft.getTerm(), raft.getCommitIndex());
            }
        }
    }

    /** Submits commands without waiting for the earlier ones. A leading victim promises whatever it has committed. */
    void commitAtIntervals(Node leader, int count, Duration interval) {
        RaftContext raft = leader.log().context();
        long expected = leader.ledger.tally.count() + count;
        for (int i = 0; i < count; i++) {
            cluster.timers.after(
                    interval.multipliedBy(i),
                    () -> leader.log().submit(command()).thenRun(() -> {
                        if (leader.number == VICTIM) {
                            acknowledge(raft.getTerm(), raft.getCommitIndex());
                        }
                    }));
        }
        until(() -> leader.ledger.tally.count() == expected && entry.index() >= raft.getCommitIndex());
    }

    void until(BooleanSupplier condition) {
        assertTrue(cluster.timers.advanceUntil(condition, TIMEOUT), cluster::describe);
    }

    /** Sets how the victim is started after a crash from now on. */
    void restartWith(Start mode) {
        start = mode;
        publish();
    }

    private void acknowledge(long entryTerm, long index) {
        if (entryTerm > 0 && index > entry.index()) {
            entry = new LastEntry(entryTerm, index);
        }
        publish();
    }

    private void publish() {
        if (recording != null) {
            recording.acknowledge(promise());
        }
    }

    private Promise promise() {
        return new Promise(start, term, entry, snapshot);
    }

    private PeerTransport observed(PeerTransport transport) {
        return (PeerTransport) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {PeerTransport.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("handle") && arguments[0].equals(RaftMessageSender.SUBJECT)) {
                        @SuppressWarnings("unchecked") // The cast matches the parameter of that method.
                        var handler = (BiFunction<NodeId, byte[], CompletionStage<byte[]>>) arguments[1];
                        transport.handle(
                                RaftMessageSender.SUBJECT,
                                (from, request) -> handler.apply(from, request).thenApply(response -> {
                                    responded(RaftCodec.decode(request).message(), RaftCodec.decode(response));
                                    return response;
                                }));
                        return null;
                    }
                    Object result = method.invoke(transport, arguments);
                    return result == transport ? proxy : result;
                });
    }

    private void responded(Object request, RaftCodec.Envelope response) {
        if (halted) {
            return;
        }
        term = Math.max(term, response.first());
        if (request instanceof AppendRequest append && ((AppendResponse) response.message()).succeeded()) {
            long index = ((AppendResponse) response.message()).lastLogIndex();
            int taken = (int) (index - append.prevLogIndex());
            acknowledge(
                    taken == 0
                            ? append.prevLogTerm()
                            : append.entries().get(taken - 1).term(),
                    index);
        } else if (request instanceof InstallRequest install
                && install.complete()
                && ((RaftResponse) response.message()).status() == RaftResponse.Status.OK) {
            snapshot = install.snapshotIndex();
        }
        publish();
    }

    /** Records an operation, which must make the expected change to a file, and checks every crash during it. */
    void check(String expectedChange, Runnable operation) throws Exception {
        FileRecording<Promise> recorded = FileRecording.of(root.resolve("recorded/n" + VICTIM), promise(), started -> {
            recording = started;
            if (fault == null) {
                operation.run();
            } else {
                failAndRestart(operation, started, fault);
            }
        });
        assertTrue(entry.index() > 0, "the victim has acknowledged entries");
        recording = null;
        // The others restart with their final files. One that lagged would form a stale majority with the victim.
        for (Node node : cluster.nodes.values()) {
            if (!node.alive()) {
                cluster.start(node.number, Start.RESUME);
            }
        }
        until(() -> cluster.alive().stream().allMatch(node -> node.ledger.tally.count() == cluster.common.size()));
        cluster.alive().forEach(cluster::kill);
        if (fault == null || !fault.hasOccurred()) {
            recorded.including(expectedChange);
        }
        Path crashed = root.resolve("restarted/n" + VICTIM);
        if (fault == null) {
            int states = recorded.disregarding(COPIES).forEachCrash(crashed, this::restart);
            System.out.println("measured: " + states + " crash states around \"" + expectedChange + "\"");
        } else {
            recorded.atTheEnd().disregarding(".*lock|history").forEachCrash(crashed, this::restart);
        }
    }

    /** The victim must stop at the fault. It is then restarted with its page cache, and acknowledges another command. */
    private void failAndRestart(Runnable operation, FileRecording<Promise> files, DiskFault injected)
            throws IOException {
        cluster.onHalt = (node, why) -> {
            if (!halted) {
                halted = true;
                files.setHalted(true);
                cluster.network.kill(node.id);
                cluster.timers.after(Duration.ZERO, () -> {
                    if (halted) {
                        throw new CompletionException(new LogException(why));
                    }
                });
            }
        };
        files.inject(injected);
        try {
            operation.run();
            cluster.timers.advance(Duration.ofMillis(100)); // A flush may still be running.
            assertTrue(injected.toString().matches("none|\\w+ history"), "the node continues after the failure");
        } catch (CompletionException stopped) {
            if (!injected.hasOccurred() || !(stopped.getCause() instanceof LogException)) {
                throw stopped;
            }
        }
        injected.disarm();
        files.setHalted(true);
        if (victim().alive()) {
            cluster.kill(victim());
        } else {
            cluster.network.kill(victim().id);
            Files.deleteIfExists(
                    cluster.directory(victim()).resolve("lock")); // A failed start keeps it until the process exits.
        }
        halted = false;
        files.setHalted(false);
        cluster.network.heal();
        Node node = cluster.start(VICTIM, start);
        if (start == Start.JOIN) {
            cluster.await("the join", node.log().join(List.of(cluster.nodes.get(1).id)), TIMEOUT);
        }
        until(() -> node.log().status().leader() != null);
        commit(node, 1);
        restartWith(Start.RESUME);
        cluster.timers.advance(Duration.ofMillis(100)); // A follower applies a command before its own flush ends.
    }

    private void restart(Promise promise) throws Exception {
        EngineCluster restarted = newCluster("restarted");
        restarted.common = new HashMap<>(cluster.common);
        try {
            FileRecording<Promise> recovery = FileRecording.of(
                    restarted.directory(victim()), promise, any -> restarted.start(VICTIM, promise.start()));
            Node node = restarted.nodes.get(VICTIM);
            RaftContext raft = node.log().context();
            RaftSafetyGuards log = new RaftSafetyGuards(raft);
            assertTrue(raft.getTerm() >= promise.term(), "the term is kept");
            assertTrue(log.snapshotIndex() >= promise.snapshot(), "the snapshot is kept");
            if (promise.entry().index() > log.snapshotIndex()) {
                RaftLogEntry kept = log.entryAt(promise.entry().index());
                assertEquals(promise.entry().term(), kept == null ? 0 : kept.term(), "the acknowledged entry is kept");
            }
            long first = raft.getLogReader().getFirstIndex();
            List<Long> terms = LongStream.rangeClosed(first, raft.getLogWriter().getLastIndex())
                    .mapToObj(index -> log.entryAt(index).term())
                    .toList();
            assertEquals(terms.stream().sorted().toList(), terms, "no truncated entry follows a new one");
            List<?> recovered =
                    List.of(first, terms, log.snapshotIndex(), raft.getTerm(), raft.getRole(), promise.start());
            if (promise.start() == Start.RESUME && cluster.nodes.size() > 1) {
                if (fault == null) {
                    checkSecondCrash(recovery, raft.getLogWriter().getLastIndex());
                }
                checkVotes(restarted, promise);
            }
            if (caughtUpFrom.add(recovered)) {
                checkCatchUp(restarted, node, promise);
            }
        } finally {
            restarted.alive().forEach(restarted::kill);
        }
    }

    /** A crash during the recovery does not change its result. */
    private void checkSecondCrash(FileRecording<Promise> recovery, long lastIndex) throws IOException {
        Path directory = root.resolve("again");
        recovery.disregarding(".*lock|" + COPIES)
                .forEachCrash(
                        directory,
                        any -> assertEquals(
                                lastIndex,
                                LogVerifier.run(directory, 2 * COMMAND_BYTES).last()));
    }

    private void checkVotes(EngineCluster restarted, Promise promise) {
        LastEntry last = promise.entry();
        long now = restarted.nodes.get(VICTIM).log().status().term();
        LastEntry longest = new LastEntry(now, Integer.MAX_VALUE);
        assertFalse(votes(restarted, promise.term(), longest), "a second vote in one term");
        assertFalse(
                votes(restarted, now + 1, new LastEntry(last.term(), last.index() - 1)), "a vote for a shorter log");
        assertFalse(
                votes(restarted, now + 1, new LastEntry(last.term() - 1, Integer.MAX_VALUE)),
                "a vote for an older log");
        assertTrue(votes(restarted, now + 1, longest), "a vote for a complete log");
    }

    boolean votes(EngineCluster running, long electionTerm, LastEntry last) {
        String candidate = cluster.nodes.get(1).id.value();
        return ((VoteResponse) ask(running, new VoteRequest(electionTerm, candidate, last.index(), last.term())))
                .voted();
    }

    /** Sends a request to the victim in the name of the first node, which must not be running. */
    Object ask(EngineCluster running, Object request) {
        NodeId sender = cluster.nodes.get(1).id;
        PeerTransport transport =
                running.network.open(new SimProcess(running.timers), sender, cluster.addressBook.get(sender));
        transport.addresses(cluster.addressBook);
        running.nodes.get(VICTIM).transport.addresses(cluster.addressBook);
        transport.handle(
                ReplicatedLogFactory.HISTORY_SUBJECT, (from, history) -> CompletableFuture.completedFuture(history));
        byte[] encoded = RaftCodec.encode(request, 0, 0);
        return RaftCodec.decode(running.await(
                        "a request",
                        transport.request(victim().id, RaftMessageSender.SUBJECT, encoded, TIMEOUT),
                        TIMEOUT))
                .message();
    }

    /** Starts the other nodes too. The state machines fail if the victim applies other commands than they did. */
    private void checkCatchUp(EngineCluster restarted, Node node, Promise promise) throws IOException {
        restarted.onDivergence = any -> {
            throw new AssertionError(any + " reports that the histories differ");
        };
        for (Node other : cluster.nodes.values()) {
            if (other.number != VICTIM) {
                DurableFiles.deleteTree(restarted.directory(other));
                Path copy = Files.createDirectory(restarted.directory(other));
                try (Stream<Path> files = Files.list(cluster.directory(other))) {
                    for (Path file : files.toList()) {
                        Files.copy(file, copy.resolve(file.getFileName()));
                    }
                }
                restarted.start(other.number, Start.RESUME);
            }
        }
        if (cluster.nodes.size() == 1) {
            restarted.common.clear(); // No other node has the commands that followed the crash.
        }
        if (promise.start() == Start.JOIN) {
            restarted.await("the join", node.log().join(List.of(cluster.nodes.get(1).id)), TIMEOUT);
        }
        assertTrue(
                restarted.timers.advanceUntil(() -> node.log().status().leader() != null, TIMEOUT),
                restarted::describe);
        restarted.await("a command after the restart", node.log().submit(command()), TIMEOUT);
        restarted.kill(node);
        restarted.start(VICTIM, Start.RESUME);
    }
}
