package org.trestle.cluster.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.loop.WatchedThread;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.CommittedStoreWriteSink;
import org.trestle.cluster.api.DiskCondition;
import org.trestle.cluster.api.LeaseState;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.bus.PeerTransportNodeBus;
import org.trestle.cluster.bus.UnacknowledgedFrameStore;
import org.trestle.cluster.clock.ClockSynchronizer;
import org.trestle.cluster.clock.ClusterClock;
import org.trestle.cluster.liveness.BrokenLinkHandler;
import org.trestle.cluster.liveness.DiskStallHandler;
import org.trestle.cluster.liveness.LeaseTiming;
import org.trestle.cluster.liveness.Liveness;
import org.trestle.cluster.liveness.StuckThreadHandler;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.log.StateMachine;
import org.trestle.cluster.sim.TestTables;
import org.trestle.cluster.state.ApplyBarrier;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.MemberStatusListener;
import org.trestle.cluster.state.StandbySelector;
import org.trestle.cluster.state.StateMachineSessionDirectory;
import org.trestle.cluster.state.StateMachineTables;
import org.trestle.cluster.transport.PeerTransport;
import org.trestle.cluster.transport.SuspendableTransport;

/**
 * A cluster member for simulations, with the real state machine, failure detection, bus and RPC.
 * It is assembled as in {@link LocalClusterMember}, without certificates and without the procedures to join and leave.
 */
public final class SimulatedMember implements Cluster {

    private static final long STATE_LIMIT_BYTES = 1 << 28;

    /**
     * The process in which a member runs.
     *
     * @param level the feature level that the member announces, or 0 for that of this release
     */
    public record Environment(
            MemberRecord record,
            PeerTransport transport,
            EventLoop loop,
            EventLoop control,
            Executor files,
            ClusterClock timers,
            MeterRegistry metrics,
            int level,
            Placement placement,
            List<? extends WatchedThread> threads) {}

    /** Opens the log of a member, which must exchange no messages while it is suspended. */
    public interface LogOpener {
        ReplicatedLog open(
                ReplicatedLogFactory.Start start, StateMachine state, BooleanSupplier isSuspended, Timers timers);
    }

    private final Environment environment;
    private final ClusterState state = new ClusterState(Long.MAX_VALUE);
    private final DelegatingRpc rpc = new DelegatingRpc();
    private final ClusterListeners listeners = new ClusterListeners();
    private final NodeAvailabilityTracker serving;
    private final Tables tables;
    private final ClusterSessionDirectory directory;
    private final StandbySelector standbys;
    private final ReplicatedLog log;
    private final NodeUpAnnouncer announcer;
    private final Liveness liveness;
    private final DiskStallHandler diskStalls;
    private final BrokenLinkHandler brokenLinks;
    private final StuckThreadHandler stuckThreads;
    private final PeerTransportNodeBus bus;
    private final UnacknowledgedFrameStore held;
    private final ClockSynchronizer time;
    private final MemberViewCache memberView;
    private final RaftSuspension raftSuspension = new RaftSuspension();

    /** Opens the member's log. Must be called on its control thread. */
    public SimulatedMember(
            Environment environment,
            LogOpener engine,
            ReplicatedLogFactory.Start start,
            CommittedStoreWriteSink records) {
        this.environment = environment;
        PeerTransport transport = environment.transport;
        Timers controlTimers = environment.timers.on(environment.control);
        Path data = Path.of("simulated", self().value());
        state.recordSink(records);
        memberView =
                new MemberViewCache(self(), this::peers, this::isUp, List.of(state::members, state::memberRowsVersion));
        serving = new NodeAvailabilityTracker(environment.loop);
        ApplyBarrier barrier = new Barrier();
        tables = new StateMachineTables(state, this::log, barrier).withCatalog(TestTables.CATALOG);
        directory = new StateMachineSessionDirectory(state, this::log, this::self, barrier);
        standbys = new StandbySelector(state, tables, this::self);
        log = engine.open(start, state, raftSuspension::isOn, controlTimers);
        RaftMemberEpochView members = new RaftMemberEpochView(self(), log, state);
        announcer = new NodeUpAnnouncer(
                new MemberCommandSubmitter(this::log), tables, this::memberRows, state, () -> environment.record);
        liveness = Liveness.start(
                transport.control(),
                log,
                members,
                announcer,
                LeaseTiming.LAN,
                controlTimers,
                environment.control,
                environment.loop);
        log.setTopology(new SiteTopology(
                self(),
                environment.placement,
                state,
                new Sites(tables),
                standbys,
                liveness::roundTrip,
                liveness::appliedBy));
        diskStalls = new DiskStallHandler(
                transport.control(), log, liveness, environment.timers, raftSuspension.newSwitch());
        brokenLinks = new BrokenLinkHandler(
                transport.control(),
                log,
                members,
                standbys,
                liveness,
                environment.timers,
                environment.control,
                raftSuspension.newSwitch());
        stuckThreads = new StuckThreadHandler(
                transport.control(),
                log,
                members,
                liveness,
                environment.timers,
                environment.threads,
                () -> standbys.acceptsReplicas(self()) && !diskStalls.isStalled(self()),
                raftSuspension.newSwitch());
        bus = new PeerTransportNodeBus(
                new SuspendableTransport(transport, liveness::isLeaseInDoubt),
                members,
                liveness::epoch,
                state::appliedIndex,
                environment.timers,
                environment.metrics);
        held = new UnacknowledgedFrameStore(data);
        bus.resume(held, environment.files);
        rpc.follow(transport);
        liveness.onServing(serving::set);
        liveness.onServing(now -> bus.checkEpochs());
        MemberEventReporter reporter = new MemberEventReporter(
                self(), environment.record.name(), state, liveness, diskStalls, brokenLinks, stuckThreads, listeners);
        liveness.onServing(reporter::serving);
        state.onNodes(reporter);
        state.onNodes(new MemberStatusListener() {
            @Override
            public void up(MemberRecord member, long epoch) {
                bus.checkEpochs();
            }

            @Override
            public void lost(MemberRecord member, long index) {
                bus.checkEpochs();
            }
        });
        time = new ClockSynchronizer(environment.timers, this, this::voters, () -> {});
        time.start();
    }

    private List<NodeId> voters() {
        return log.status().members().stream()
                .filter(LogStatus.Member::voting)
                .map(LogStatus.Member::id)
                .toList();
    }

    private @Nullable Change memberRows() {
        if (environment.level == 0) {
            return state.memberRowsChange(self(), STATE_LIMIT_BYTES, environment.placement);
        }
        byte[] level = Integer.toString(environment.level).getBytes(StandardCharsets.US_ASCII);
        Change.Builder rows = Change.of().put("cluster", "level/" + self(), level);
        if (!environment.placement.equals(Placement.NONE)) {
            Sites.record(rows, self(), environment.placement);
        }
        return tables.get("cluster", "level/" + self()) != null ? null : rows.build();
    }

    private final class Barrier implements ApplyBarrier {
        @Override
        public CompletionStage<Void> awaitAppliedEverywhere(long index) {
            return liveness.awaitAppliedEverywhere(index);
        }

        @Override
        public CompletionStage<Void> awaitAppliedEverywhere(long index, NodeId owner) {
            return liveness.awaitAppliedEverywhere(index, owner);
        }

        @Override
        public CompletionStage<Void> awaitAppliedEverywhere(long index, Predicate<NodeId> evenIfSlow) {
            return liveness.awaitAppliedEverywhere(index, evenIfSlow);
        }

        @Override
        public CompletionStage<Void> awaitAppliedBy(long index, Predicate<NodeId> isRequired) {
            return liveness.awaitAppliedBy(index, isRequired);
        }
    }

    public ReplicatedLog log() {
        return log;
    }

    public ClusterState state() {
        return state;
    }

    /** Reports the condition of the disk, as its watchdog does twice a second. */
    public void diskCondition(DiskCondition condition) {
        environment.control.execute(() -> diskStalls.update(condition, Path.of("simulated")));
    }

    /** Stops the member gracefully. */
    public CompletionStage<Void> close() {
        time.close();
        return bus.settled(Duration.ofSeconds(1))
                .thenComposeAsync(
                        settled -> {
                            environment.loop.execute(() -> serving.set(false));
                            liveness.close();
                            rpc.follow(null);
                            return log.close().thenCompose(closed -> bus.close(held, environment.files));
                        },
                        environment.loop);
    }

    private boolean isUp(NodeId member) {
        return member.equals(self()) ? !isWithdrawn() : liveness.up(member);
    }

    private List<ClusterStatus.Peer> peers() {
        List<ClusterStatus.Peer> peers = new ArrayList<>();
        for (MemberRecord member : state.members()) {
            boolean isSelf = member.id().equals(self());
            peers.add(new ClusterStatus.Peer(
                    member.id(),
                    member.name(),
                    member.cluster(),
                    member.client(),
                    true,
                    isUp(member.id()),
                    isSelf ? Duration.ZERO : liveness.sinceHeard(member.id()),
                    diskStalls.isStalled(member.id()),
                    state.placementOf(member.id()),
                    liveness.roundTrip(member.id()),
                    null,
                    stuckThreads.stuckThreadOf(member.id())));
        }
        return peers;
    }

    @Override
    public MemberView members() {
        return memberView.get();
    }

    @Override
    public ClusterStatus status() {
        LogStatus status = log.status();
        NodeRole role = !serving() ? NodeRole.NO_QUORUM : status.leading() ? NodeRole.LEADER : NodeRole.FOLLOWER;
        return TestStatus.of(
                self(),
                true,
                role,
                status.term(),
                status.leader(),
                null,
                null,
                status.commitIndex(),
                peers(),
                null,
                null);
    }

    @Override
    public NodeId self() {
        return environment.record.id();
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
        return bus;
    }

    @Override
    public NodeRpc rpc() {
        return rpc;
    }

    @Override
    public ListenerRegistration observe(ClusterListener listener) {
        return listeners.add(listener);
    }

    @Override
    public StandbyAssignment standbys() {
        return standbys;
    }

    @Override
    public int level() {
        return state.level();
    }

    @Override
    public StateFingerprint fingerprint() {
        return state.fingerprint();
    }

    @Override
    public boolean serving() {
        return serving.serving() && !stuckThreads.isWithdrawn();
    }

    @Override
    public boolean hasValidLease() {
        return liveness.serving();
    }

    @Override
    public LeaseState leaseState() {
        return liveness.leaseState();
    }

    @Override
    public CompletionStage<Void> awaitLeaseDecision() {
        return liveness.awaitLeaseDecision();
    }

    @Override
    public void keepSessionsAfterFencing(boolean keep) {
        announcer.keepSessions(keep);
    }

    @Override
    public CompletionStage<Boolean> mayContinueWithout(NodeId standby) {
        return brokenLinks.mayContinueWithout(standby);
    }

    @Override
    public boolean isLinkImpaired(NodeId member) {
        return brokenLinks.isLinkImpaired(member);
    }

    @Override
    public boolean isWithdrawn() {
        return liveness.isWithdrawn();
    }

    @Override
    public ListenerRegistration onServing(Consumer<Boolean> listener) {
        return serving.listen(listener);
    }
}
