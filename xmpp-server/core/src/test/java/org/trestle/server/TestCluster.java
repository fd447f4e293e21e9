package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import io.netty.util.internal.ThreadExecutorMap;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.LeaseState;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.state.ApplyBarrier;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.StandbySelector;
import org.trestle.cluster.state.StateMachineSessionDirectory;
import org.trestle.cluster.state.StateMachineTables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.store.replica.CommittedStoreWriteDispatcher;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.OpenedAddressStore;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * Several servers in one process, with the real router, sessions and components on an in-memory log and bus, at the current feature level.
 *
 * <p>In the module {@code core}, the servers have only ping and presence without rosters. A {@code Peer} waits until the event loops are idle
 * after each result, so hold one side back to test a race, as {@code SharedLog.stall} does.
 */
public final class TestCluster implements AutoCloseable {
    public static final String DOMAIN = "trestle.test";
    public static final long TIMEOUT_SECONDS = 90;

    private final TestEventLoops loops = new TestEventLoops();
    private final KeyDerivation derivation = new ReusingKeyDerivation();
    private final AtomicLong frames = new AtomicLong();
    private final TestFeatures features;
    private final SharedLog log = new SharedLog();
    public final ManualTimers timers = new ManualTimers(loops::whilePaused);

    /** The event loops of servers with real sockets, if the bus must call back on them as the real one does. */
    public final List<EventLoopGroup> serverLoops = new CopyOnWriteArrayList<>();

    public final FakeServices services = new FakeServices();
    public volatile UserEventListener userEvents = UserEventListener.NONE;
    public final List<Node> nodes = new CopyOnWriteArrayList<>();

    public TestCluster(int size) throws Exception {
        this(size, SessionLimits.DEFAULT);
    }

    public TestCluster(int size, SessionLimits limits) throws Exception {
        this(size, limits, TestFeatures.ofModule());
    }

    public TestCluster(int size, SessionLimits limits, TestFeatures features) throws Exception {
        this.features = features;
        for (int i = 0; i < size; i++) {
            new Node(i, limits);
        }
        for (String name : List.of("cb1", "cb2", "cb3")) {
            nodes.get(0)
                    .callBridges
                    .addSecret(name, Secret.of("secret-of-" + name))
                    .toCompletableFuture()
                    .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
        withReplication();
        formStandbyRing();
    }

    /** The first nodes have chosen their standbys before the last one existed. A real cluster corrects that within seconds. */
    private void formStandbyRing() throws Exception {
        for (Node node : nodes) {
            awaitCondition("the node has its preferred standby", () -> {
                node.standbys.rebalance();
                return Objects.equals(node.standbys.preferredStandbyOf(node.id), node.standbys.standbyOf(node.id));
            });
        }
        settle();
    }

    /** Records the current feature level, at which sessions are replicated. A new cluster already has it. */
    public TestCluster withReplication() throws Exception {
        for (Node node : nodes) {
            Change level = node.state.memberRowsChange(node.id, 1 << 30, Placement.NONE);
            if (level != null) {
                node.tables.commit(level).toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            }
        }
        settle();
        return this;
    }

    /** Makes every node refuse replicas, as when all nodes are draining. */
    public TestCluster withoutStandbys() throws Exception {
        for (Node node : nodes) {
            await(node.standbys().setAcceptsReplicas(false));
        }
        settle();
        return this;
    }

    /** Turns the archives on or off, as {@code xmpp archive on} and {@code off} do. */
    public TestCluster archives(boolean on) throws Exception {
        await(ClusterWideSetting.ARCHIVES_OFF.set(node(0).tables, on ? null : true));
        settle();
        return this;
    }

    /** Opens all addresses to guests and to the anonymous users of these domains, as {@code xmpp reach open} does. */
    public TestCluster openToTemporaryUsers(String... domains) throws Exception {
        Change.Builder change = Change.of();
        Stream.concat(Stream.of(OpenedAddressStore.GUESTS), Stream.of(domains))
                .forEach(users -> new OpenedAddressStore.Entry(users, OpenedAddressStore.ALL)
                        .setting()
                        .put(change, true));
        node(0).tables.commit(change.build()).toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        settle();
        return this;
    }

    /** Starts one more node. Like a restarted one, it has the replicated state but has not seen the events that led to it. */
    public Node addNode() throws Exception {
        Node node = new Node(nodes.size(), SessionLimits.DEFAULT);
        node.tables
                .commit(node.state.memberRowsChange(node.id, 1 << 30, Placement.NONE))
                .toCompletableFuture()
                .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        settle();
        return node;
    }

    public Node node(int index) {
        return nodes.get(index);
    }

    public EventLoop loop() {
        return loops.clients.next();
    }

    /** Returns the number of frames sent between nodes. */
    public long frames() {
        return frames.get();
    }

    /** Returns the bytes that the event loops have allocated. They also apply the log. */
    public long allocatedBytes() {
        return loops.allocatedBytes();
    }

    public SharedLog log() {
        return log;
    }

    /** Waits until the event loops and the stores have finished all their work, including the batches that they delay. */
    public void settle() throws Exception {
        long tasks;
        do {
            tasks = loops.awaitIdle();
            for (Node node : nodes) {
                await(node.records.drained());
            }
        } while (loops.awaitIdle() != tasks);
    }

    /** Crashes the node. It neither sends nor receives, and the other nodes have not noticed yet. */
    public void kill(Node node) {
        loops.awaitIdle();
        node.dead = true;
        log.cut(node.id, true);
    }

    /** Isolates the node. Frames sent to it stay in flight until it is declared lost. */
    public void cutOff(Node node) {
        loops.awaitIdle();
        node.cutOff = true;
        log.cut(node.id, true);
    }

    /**
     * Commits the entry that declares the node lost, and returns the frames that it has not acknowledged to their
     * senders.
     */
    public void declareLost(Node node) throws Exception {
        Node other = nodes.stream()
                .filter(candidate -> !candidate.dead && !candidate.cutOff)
                .findFirst()
                .orElseThrow();
        new MemberCommandSubmitter(() -> other.end)
                .lost(node.id, other.state.epochs().epoch(node.id))
                .toCompletableFuture()
                .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        nodes.stream()
                .filter(sender -> sender != node)
                .forEach(sender -> sender.lanes.get(0).execute(() -> sender.onReturned(node.id)));
        loops.awaitIdle();
    }

    @Override
    public void close() throws Exception {
        for (Node node : nodes) {
            node.core.close("the test is over", false);
            node.store.close();
            node.records.close();
        }
        derivation.close();
        loops.bus.shutdownGracefully(0, 1, TimeUnit.SECONDS).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        loops.clients.shutdownGracefully(0, 1, TimeUnit.SECONDS).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    public static void awaitCondition(String goal, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TestCluster.TIMEOUT_SECONDS);
        while (!condition.call()) {
            assertTrue(System.nanoTime() - deadline < 0, "timed out until " + goal);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
    }

    static String digest(String streamId, String secret) throws Exception {
        return HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-1")
                        .digest((streamId + secret).getBytes(StandardCharsets.UTF_8)));
    }

    /** One server. */
    public final class Node extends TestNodeBus implements Cluster {
        final ReplicatedLog end;
        public final StateMachineTables tables;
        public final StateMachineSessionDirectory directory;
        public final StandbySelector standbys;
        private final ClusterState state;
        public final Map<String, Function<byte[], CompletionStage<byte[]>>> answers = new ConcurrentHashMap<>();
        public final CallBridges callBridges;
        public final Accounts accounts;
        public final CommittedStoreWriteDispatcher records = new CommittedStoreWriteDispatcher(null);
        public final ReplicatedStore store;
        public final RoutingAndSessionWiring core;
        public final SimpleMeterRegistry registry = new SimpleMeterRegistry();
        final long epoch;
        private final MemberRecord member;
        /** The refused logins that were reported to the operator. */
        public final List<String> refusals = new CopyOnWriteArrayList<>();

        private final List<Consumer<Boolean>> servingListeners = new CopyOnWriteArrayList<>();

        /** How long the other nodes have received nothing from this one. */
        public volatile Duration silence = Duration.ZERO;

        /** The lease is in doubt, as after a pause, until this completes. */
        public volatile CompletableFuture<Void> leaseDecision = CompletableFuture.completedFuture(null);

        public volatile boolean serving = true;
        public volatile boolean leads;
        public volatile boolean withdrawn;
        volatile boolean keepsSessions;
        /** How often this node has sent an RPC or registered an RPC handler. */
        public final AtomicInteger questions = new AtomicInteger();

        private Node(int index, SessionLimits limits) throws Exception {
            super(new NodeId("00000000000000a" + (index + 1)), List.of(loops.bus.next(), loops.bus.next()), frames);
            end = log.end(id);
            state = log.join(id, records);
            ApplyBarrier others = log::everywhere;
            tables = new StateMachineTables(state, () -> end, others)
                    .withCatalog(features.tables())
                    .declaredOnly();
            directory = new StateMachineSessionDirectory(state, () -> end, () -> id, others);
            standbys = new StandbySelector(state, tables, () -> id);
            NodeAddress address = new NodeAddress("127.0.0." + (index + 1), 5290);
            member = new MemberRecord(id, "node" + index, address, address);
            epoch = up();
            ClusterKey key = new ClusterKey(tables, new SecureRandom());
            key.ensure().toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            callBridges = new ReplicatedCallBridgeStore(tables, new SecureRandom());
            accounts = new ReplicatedAccountStore(
                    tables, derivation, timers::now, ServedDomains.ANY, new DeletedAccountTombstones(tables));
            // Its periodic work is not started, because tests that advance the clock count log entries.
            store = new ReplicatedStore(records, this, timers, registry);
            nodes.add(this); // The other nodes may choose this one as their standby as soon as its server exists.
            core = new RoutingAndSessionWiring(
                    new RoutingAndSessionWiring.Dependencies(
                            this,
                            store,
                            new NoMechanisms(),
                            accounts,
                            callBridges,
                            () -> Set.of(DOMAIN),
                            limits,
                            new FeatureContext.Product("Trestle", "test"),
                            timers,
                            registry,
                            services,
                            new LoginListener() {
                                @Override
                                public void refused(
                                        InetSocketAddress peer, @Nullable String who, String cause, String words) {
                                    refusals.add(who + " " + cause + ": " + words);
                                }

                                @Override
                                public void admitted(InetSocketAddress peer, String who, boolean secured) {}

                                @Override
                                public UserEventListener userEvents() {
                                    return userEvents;
                                }
                            },
                            features.create()),
                    bus()::loop);
        }

        public Peer client(String account, @Nullable String resource) throws Exception {
            return Peer.bind(this, TestCluster.this.loop(), BareJid.of(account + "@" + DOMAIN), resource);
        }

        public Peer component(String name) throws Exception {
            return component(name, "secret-of-" + name);
        }

        public Peer component(String name, String secret) throws Exception {
            return Peer.attach(this, TestCluster.this.loop(), DomainJid.of(name + "." + DOMAIN), secret);
        }

        /** Connects a component behind a connector, which asks for the lease or renews it. */
        public Peer connector(String name, String link, boolean isRenewal) throws Exception {
            FakeConnector connector = new FakeConnector(link, link);
            connector.hasLease = isRenewal;
            return connector
                    .connection(TestCluster.this.loop(), DomainJid.of(name + "." + DOMAIN))
                    .attach(this, "secret-of-" + name);
        }

        ConnectorLeases leases() {
            return new ConnectorLeases(this, timers);
        }

        public ServerInternals internals() {
            return new ServerInternals(core);
        }

        public Priority priorityOf(Jid address) {
            return core.sessions().priorityOf(address);
        }

        public void drain(RedirectTargets targets) {
            core.drainer().drainNode(targets);
        }

        public double counted(String meter, String... tags) {
            return registry.counter(meter, tags).count();
        }

        public void serve(boolean now) {
            serving = now;
            servingListeners.forEach(listener -> listener.accept(now));
        }

        /** Starts a new epoch, as a node does that regains its quorum without having been declared lost. */
        public void startNewEpoch() throws Exception {
            up();
            serve(true);
            settle();
        }

        /** The same as {@link #startNewEpoch}, but for a fenced node that keeps its sessions. */
        public void recover() throws Exception {
            new MemberCommandSubmitter(() -> end)
                    .recovered(member)
                    .toCompletableFuture()
                    .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            serve(true);
            settle();
        }

        private long up() throws Exception {
            return new MemberCommandSubmitter(() -> end)
                    .up(member)
                    .toCompletableFuture()
                    .get(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .index();
        }

        @Override
        ReturnedFrame returned(NodeId destination, ByteBuf frame) {
            return new ReturnedFrame(destination, frame, timers.now(), directory.appliedIndex(), false);
        }

        @Override
        void awaitCurrentEntry() {
            log.size(); // The log is locked while the nodes apply an entry.
        }

        @Override
        Node other(NodeId node) {
            return nodes.stream()
                    .filter(candidate -> candidate.id.equals(node))
                    .findFirst()
                    .orElseThrow();
        }

        @Override
        public NodeId self() {
            return id;
        }

        @Override
        public Tables tables() {
            return tables;
        }

        @Override
        public ClusterSessionDirectory directory() {
            return directory;
        }

        @Override
        public NodeBus bus() {
            return this;
        }

        @Override
        public NodeRpc rpc() {
            questions.incrementAndGet();
            return new TestNodeRpc(node -> dead || other(node).dead ? null : other(node).answers, answers);
        }

        @Override
        public StandbyAssignment standbys() {
            return standbys;
        }

        @Override
        public int level() {
            return state.level();
        }

        /** Allocates nothing, because the number of calls depends on the schedule and {@link #allocatedBytes} includes them. */
        @Override
        public EventExecutor loop() {
            EventExecutor current = ThreadExecutorMap.currentExecutor();
            EventExecutorGroup group = current == null ? null : current.parent();
            return group == loops.clients || group == loops.bus || serverLoops.contains(group) ? current : lanes.get(0);
        }

        @Override
        public StateFingerprint fingerprint() {
            throw new UnsupportedOperationException();
        }

        @Override
        public ClusterStatus status() {
            List<ClusterStatus.Peer> peers = nodes.stream()
                    .map(node -> new ClusterStatus.Peer(
                            node.id,
                            node.id.value(),
                            new NodeAddress("127.0.0.1", 5290),
                            new NodeAddress("127.0.0.1", 5222),
                            true,
                            !node.dead,
                            node.silence,
                            node.withdrawn,
                            Placement.NONE,
                            null,
                            null,
                            null))
                    .toList();
            return TestStatus.of(
                    id, true, leads ? NodeRole.LEADER : NodeRole.FOLLOWER, 1, id, null, null, 0, peers, null, null);
        }

        @Override
        public void keepSessionsAfterFencing(boolean keep) {
            keepsSessions = keep;
        }

        @Override
        public boolean isWithdrawn() {
            return withdrawn;
        }

        @Override
        public LeaseState leaseState() {
            return leaseDecision.isDone() ? Cluster.super.leaseState() : LeaseState.IN_DOUBT;
        }

        @Override
        public CompletionStage<Void> awaitLeaseDecision() {
            return leaseDecision;
        }

        @Override
        public boolean serving() {
            return serving;
        }

        @Override
        public ListenerRegistration onServing(Consumer<Boolean> listener) {
            servingListeners.add(listener);
            listener.accept(serving);
            return () -> servingListeners.remove(listener);
        }
    }
}
