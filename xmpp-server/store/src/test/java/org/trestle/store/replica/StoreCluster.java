package org.trestle.store.replica;

import static org.trestle.store.StoreConformance.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.log.StateMachine;
import org.trestle.cluster.sim.LocalLog;
import org.trestle.cluster.sim.TestTables;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.StateMachineTables;
import org.trestle.store.ShiftedTimers;

/** Stores with real files on an in-memory log, with a clock that only the test advances. Node 0 is the leader. */
public final class StoreCluster implements AutoCloseable, Timers {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final NodeAddress ADDRESS = new NodeAddress("127.0.0.1", 1);

    private record Task(long due, Runnable action) {}

    private final Path directory;
    private final List<Member> members = new CopyOnWriteArrayList<>();
    private final List<byte[]> entries = new CopyOnWriteArrayList<>();
    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final LocalLog log = new LocalLog(new NodeId("00000000000000a0"), new Broadcast());
    private final AtomicReference<Runnable> beforeNextEntry = new AtomicReference<>(() -> {});
    private volatile long nanos;

    public StoreCluster(Path directory, int size) throws Exception {
        this.directory = directory;
        for (int i = 0; i < size; i++) {
            Member member = new Member(i);
            members.add(member);
            member.start();
            await(member.tables.commit(member.state.memberRowsChange(member.id, 1 << 30, Placement.NONE)));
            member.startEpoch();
        }
    }

    /** Runs a task once, just before the next command is submitted, so that the task's own commands overtake that one. */
    public void beforeNextEntry(Runnable task) {
        beforeNextEntry.set(task);
    }

    private LocalLog logForNextEntry() {
        beforeNextEntry.getAndSet(() -> {}).run();
        return log;
    }

    public int logLength() {
        return entries.size();
    }

    public Member node(int index) {
        return members.get(index);
    }

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public Instant now() {
        return START.plusNanos(nanos);
    }

    @Override
    public Timer after(Duration delay, Runnable action) {
        Task task = new Task(nanos + delay.toNanos(), action);
        tasks.add(task);
        return () -> tasks.remove(task);
    }

    /** Advances the clock in one step, and runs the tasks that are due. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    public void advance(Duration by) {
        nanos += by.toNanos();
        for (Task task : tasks) {
            if (task.due <= nanos && tasks.remove(task)) {
                task.action.run();
            }
        }
    }

    /** Lets the background work run, in steps of one second, until the condition holds. */
    public void runUntil(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (!condition.call()) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("the condition was not reached; the stores are "
                        + members.stream().map(member -> member.store.health()).toList());
            }
            advance(Duration.ofSeconds(1));
            for (Member member : members) {
                if (member.up) {
                    await(member.feed.drained());
                }
            }
        }
    }

    /** Advances the clock once, and waits for the effect. Unlike {@link #runUntil}, this lets no later periodic run cause it. */
    public void advanceAndAwait(Duration by, Callable<Boolean> condition) throws Exception {
        advance(by);
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (!condition.call()) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("the tasks that were due within " + by + " did not reach the condition");
            }
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }

    @Override
    public void close() throws Exception {
        for (Member member : members) {
            member.stop();
        }
    }

    /** Applies each entry on all members that are up. */
    private final class Broadcast implements StateMachine {
        @Override
        public byte[] apply(long index, byte[] command) {
            entries.add(command);
            byte[] reply = new byte[0];
            for (Member member : members) {
                reply = member.up ? member.state.apply(index, command) : reply;
            }
            return reply;
        }

        @Override
        public void snapshot(DataOutput out) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void restore(long index, DataInput in) {
            throw new UnsupportedOperationException();
        }
    }

    /** One node. Its fields are replaced when it starts. */
    public final class Member implements NodeRpc {
        public final NodeId id;
        public final Path files;
        public final ShiftedTimers clock = new ShiftedTimers(StoreCluster.this);
        public ClusterState state;
        public StateMachineTables tables;
        public CommittedStoreWriteDispatcher feed;
        public ReplicatedStore store;
        public Cluster cluster;
        public SimpleMeterRegistry registry;
        private final Map<String, Function<byte[], CompletionStage<byte[]>>> handlers = new ConcurrentHashMap<>();
        private volatile boolean up;
        private volatile boolean isolated;

        private Member(int index) {
            id = new NodeId("00000000000000a" + index);
            files = directory.resolve("node " + index + "?");
        }

        /** Ends the node's epoch and starts the next one, as happens when it has been cut off for longer than its lease. */
        public void startEpoch() throws Exception {
            int index = members.indexOf(this);
            NodeAddress address = new NodeAddress("127.0.0.1", 5290 + index);
            await(new MemberCommandSubmitter(() -> log).up(new MemberRecord(id, "node" + index, address, address)));
        }

        /** Starts the node and replays the whole log. */
        public void start() {
            startWithoutLast(0);
        }

        /** Starts the node with a log that has lost its last entries. */
        public void startWithoutLast(int lost) {
            create();
            replay(0, entries.size() - lost);
            serve();
        }

        /** Applies the entries that {@link #startWithoutLast} has left out. Nothing may have been committed since. */
        public void receiveLast(int lost) {
            replay(entries.size() - lost, entries.size());
        }

        private void replay(int from, int to) {
            for (int i = from; i < to; i++) {
                state.apply(i + 1, entries.get(i));
            }
        }

        /** Starts the node with another node's snapshot, as if the log had been compacted. */
        public void startFromSnapshotOf(Member other) throws IOException {
            ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
            other.state.snapshot(new DataOutputStream(snapshot));
            create();
            state.restore(entries.size(), new DataInputStream(new ByteArrayInputStream(snapshot.toByteArray())));
            serve();
        }

        private void create() {
            state = new ClusterState(Long.MAX_VALUE);
            feed = new CommittedStoreWriteDispatcher(files);
            state.recordSink(feed);
            tables = new StateMachineTables(
                            state, StoreCluster.this::logForNextEntry, index -> CompletableFuture.completedFuture(null))
                    .withCatalog(TestTables.CATALOG)
                    .declaredOnly();
            cluster = (Cluster) Proxy.newProxyInstance(
                    Cluster.class.getClassLoader(),
                    new Class<?>[] {Cluster.class},
                    (proxy, method, arguments) -> switch (method.getName()) {
                        case "self" -> id;
                        case "tables" -> tables;
                        case "rpc" -> this;
                        case "level" -> state.level();
                        case "serving" -> up;
                        case "isLoaded" -> true;
                        case "status" -> status();
                        case "members" -> new MemberView(id, status().peers());
                        case "observe" -> observe((ClusterListener) arguments[0]);
                        default -> throw new UnsupportedOperationException(method.getName());
                    });
        }

        private ListenerRegistration observe(ClusterListener listener) {
            members.stream()
                    .filter(member -> member.up)
                    .forEach(member ->
                            listener.nodeUp(member.id, "", state.epochs().epoch(member.id)));
            return () -> {};
        }

        private void serve() {

            up = true;
            registry = new SimpleMeterRegistry();
            store = new ReplicatedStore(feed, cluster, clock, registry).start();
        }

        public void stop() throws InterruptedException {
            up = false;
            store.close();
            feed.close();
        }

        /** Makes this node's own requests to other nodes fail. It still applies the log and answers requests. */
        public void isolate(boolean on) {
            isolated = on;
        }

        /** Returns the store's database file. */
        public Path file() throws IOException {
            try (Stream<Path> all = Files.list(files)) {
                return all.filter(file -> file.toString().endsWith(".db"))
                        .findFirst()
                        .orElseThrow();
            }
        }

        private ClusterStatus status() {
            List<ClusterStatus.Peer> peers = new ArrayList<>();
            for (Member member : members) {
                peers.add(TestStatus.peer(
                        member.id, "node" + peers.size(), ADDRESS, ADDRESS, true, member.up, Duration.ZERO));
            }
            return TestStatus.of(
                    id,
                    true,
                    this == node(0) ? NodeRole.LEADER : NodeRole.FOLLOWER,
                    1,
                    node(0).id,
                    null,
                    null,
                    0,
                    peers,
                    null,
                    null);
        }

        @Override
        public CompletionStage<byte[]> call(NodeId node, String subject, byte[] request) {
            return members.stream()
                    .filter(member -> member.id.equals(node) && member.up && !isolated)
                    .map(member -> member.handlers.get(subject).apply(request))
                    .findFirst()
                    .orElseGet(() -> CompletableFuture.failedFuture(new IOException("unreachable")));
        }

        @Override
        public void register(String subject, Function<byte[], CompletionStage<byte[]>> handler) {
            handlers.put(subject, handler);
        }
    }
}
