package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.log.entry.TimestampedEntry;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.storage.journal.Indexed;
import io.atomix.utils.concurrent.Scheduled;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.loop.WatchedThread;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.FlushTimes;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.CatchUpProgress;
import org.trestle.cluster.log.DiskFullPeerNotifier;
import org.trestle.cluster.log.Divergence;
import org.trestle.cluster.log.LastEntry;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.MemberTopology;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.log.StateMachine;
import org.trestle.cluster.transport.PeerTransport;
import org.trestle.cluster.transport.SuspendableTransport;

/** One node's replicated log. Wires the parts of this package together and implements {@link ReplicatedLog}. */
final class AtomixLog implements ReplicatedLog {
    private static final Logger LOG = LoggerFactory.getLogger(AtomixLog.class);
    private static final int RESERVED_SEGMENTS = 8;
    private static final int STEP_DOWN_ELECTIONS = 4;

    private final Settings settings;
    private final Timers timers;
    private final MemberId self;
    private final Set<Consumer<LogStatus>> listeners = new CopyOnWriteArraySet<>();
    private final ExecutorThreads threads = new ExecutorThreads();
    private final AppliedIndex applied = new AppliedIndex();
    private final TopologyView topology = new TopologyView();
    private final ElectionBackoff backoff;
    private final QuorumContactTracker clock;
    private final DeduplicatingStateMachine replica;
    private final RaftMessageSender link;
    private final RaftContext raft;
    private final LogFlusher flusher;
    private final AtomixLogReaderRegistry readers;
    private final RaftRolePeriodicTasks maintenance;
    private final AppendHandler appends;
    private final ConfigurationHandler configurations;
    private final CandidateTimer candidateTimer;
    private final HistoryGuard history;
    private final LocalLogLoader loader;
    private final LeadershipAvoidance avoidance;
    private final LeadershipTransfer leadershipTransfer;
    private final BlockedLeaderHandler blockedLeader;
    private final PreVotePolicy preVotes;
    private final RaftMessageDispatcher handler;
    private final DiskSpaceGuard space;
    private final CommitNotifier commitNotifier;
    private final AppendSender appendSender;
    private final LeaderPreference preference;
    private final LogStatusBuilder view;
    private final CommandBatcher batcher;
    private final RaftClientSession session;
    private final MembershipChange membership;
    private final ListenerRegistration refusals;
    private volatile boolean closed;
    private boolean settledReported;
    private @Nullable Scheduled checkTimer;

    /** The parameters with which a log is opened. */
    record Settings(
            NodeId self,
            LogDirectory directory,
            PeerTransport transport,
            StateMachine stateMachine,
            LogTuning tuning,
            Timers timers,
            AtomixLogFactory.Options options) {
        LogWriteGuard writes() {
            return new LogWriteGuard(directory.path(), options.halt());
        }
    }

    AtomixLog(Settings settings) throws LogException {
        this.settings = settings;
        this.timers = settings.timers();
        this.self = MemberIds.member(settings.self());
        AtomixLogFactory.Options options = settings.options();
        Path path = settings.directory().path();
        PeerTransport compatible = new SuspendableTransport(settings.transport(), this::hasDiverged);
        PeerTransport control = compatible.control();
        PeerTransport entries = Objects.requireNonNullElse(compatible.logPlane(), control);
        backoff = new ElectionBackoff(settings.tuning());
        clock = new QuorumContactTracker();
        replica = new DeduplicatingStateMachine(settings.stateMachine(), applied, options.halt(), this::changed);
        Predicate<MemberId> abandoned = member -> settings.transport().hasExited(MemberIds.node(member));
        LeaderLossDetector loss = new LeaderLossDetector(timers, clock, this::elect, abandoned, settings.tuning());
        link = new RaftMessageSender(
                control,
                entries,
                timers,
                backoff,
                clock,
                new MemberClocks(settings.tuning().heartbeatInterval()),
                loss);
        LongSupplier usable = options.usableSpace();
        space = new DiskSpaceGuard(
                path,
                usable == null ? () -> path.toFile().getUsableSpace() : usable,
                (long) options.segmentBytes() * RESERVED_SEGMENTS,
                timers,
                why -> DiskFullPeerNotifier.send(
                        control,
                        status().members().stream().map(LogStatus.Member::id).toList(),
                        () -> options.halt().halt(why)));
        AtomixStateMachineType type = new AtomixStateMachineType(replica);
        avoidance = new LeadershipAvoidance(
                settings.tuning().election(), () -> topology.rank(self) == MemberTopology.LeaderRank.WITNESS);
        raft = RaftContextFactory.context(
                settings,
                self,
                new RaftProtocolAdapter(this::send),
                type,
                topology,
                this::beforeCommit,
                this::committed,
                this::applying);
        flusher = CachingRaftLog.flusherOf(raft);
        commitNotifier = new CommitNotifier(raft, entries, timers);
        LightweightHeartbeats lightweightHeartbeats = new LightweightHeartbeats(
                raft, control, timers, link, clock, settings.tuning(), settings.stateMachine()::isIdle);
        leadershipTransfer = new LeadershipTransfer(raft, link, clock, timers, avoidance, topology);
        blockedLeader = new BlockedLeaderHandler(raft, control, lightweightHeartbeats, leadershipTransfer);
        maintenance = RaftRolePeriodicTasks.of(
                raft,
                clock,
                timers,
                lightweightHeartbeats,
                blockedLeader,
                settings.tuning().heartbeatInterval());
        RaftSafetyGuards guards = new RaftSafetyGuards(raft);
        history = new HistoryGuard(raft, settings, guards, backoff, this::changed);
        loader = new LocalLogLoader(raft, guards, history, replica);
        readers = new AtomixLogReaderRegistry(raft);
        configurations = new ConfigurationHandler(raft, guards, readers);
        candidateTimer = new CandidateTimer(raft, link, maintenance.election());
        appends = new AppendHandler(
                new AppendHandler.Dependencies(raft, guards, clock, () -> leaderHeard(loss), readers), timers);
        preference = new LeaderPreference(raft, topology, clock, lightweightHeartbeats);
        WitnessCandidacy candidacy =
                new WitnessCandidacy(raft, topology, clock, avoidance, maintenance.election(), timers);
        preVotes = new PreVotePolicy(
                raft, guards, clock, timers, abandoned, settings.tuning(), candidacy::onStaleCandidate);
        handler = new RaftMessageDispatcher(
                raft,
                new RaftMessageDispatcher.Dependencies(
                        appends,
                        configurations,
                        commitNotifier,
                        preVotes,
                        leadershipTransfer,
                        maintenance.heartbeats(),
                        clock,
                        replica,
                        space,
                        settings.writes(),
                        timers));
        appendSender = new AppendSender(
                raft,
                link,
                topology,
                new AppendPipeline(raft, topology, timers),
                new EarlyCommitNotifier(raft, topology, commitNotifier, handler::settled));
        view = new LogStatusBuilder(
                raft,
                handler,
                clock,
                replica,
                new RaftMemberList(raft.getCluster(), link::retired),
                leadershipTransfer,
                timers);
        link.attach(raft, history, lightweightHeartbeats::flushNanos, handler::serve);
        loss.attach(raft);
        // Run the command timeouts on a client event loop. A timeout completes the command's future, and the callbacks
        // of that future do client work, which must stay off the control threads.
        Timers commandTimers = settings.transport().loop() instanceof EventLoop loop ? timers.on(loop) : timers;
        batcher = new CommandBatcher(
                MemberIds.number(settings.self()),
                settings.tuning(),
                commandTimers,
                raft.getThreadContext(),
                raft.getServiceManager().executor(),
                applied,
                new BatchPacer(() -> topology.span(raft), lightweightHeartbeats::slowestFlushNanos));
        replica.onBatch(batcher::applied);
        session = new RaftClientSession(raft, link, appends, type, options.session(), timers, this::begin);
        membership = new MembershipChange(raft, link, timers, appends::catchUpProgress);
        refusals = settings.transport().onRefused(loss::onRefused);
        raft.addRoleChangeListener(this::roleChanged);
        raft.addLeaderElectionListener(this::leaderFound);
        compatible.handle(RaftMessageSender.SUBJECT, this::receive);
        commitNotifier.receive(this::advance);
        lightweightHeartbeats.receive(this::reportedFlushNanos, (term, commit, age, rest, leaseLimit) -> {
            clock.heardLeader(timers.nanos(), age, leaseLimit);
            clock.leaderAnnouncedDelay(timers.nanos(), rest);
            loss.leaderHeard();
            maintenance.election().onHeartbeat();
            if (commit > raft.getCommitIndex()) {
                advance(term, commit, commit);
            }
        });
    }

    /** A node that is about to stop reports no flush time, so that no leader counts on its disk. */
    private long reportedFlushNanos() {
        return avoidance.isOn() && !avoidance.isWitness()
                ? LightweightHeartbeats.NO_FLUSH_TIME
                : flusher.durations().median();
    }

    private void leaderHeard(LeaderLossDetector loss) {
        loss.leaderHeard();
        if (clock.idleDelay() > 0) {
            // Atomix has just restarted its own election timer, which would expire too early for the longer heartbeat
            // interval of an idle cluster. Replace it with a timer that allows for that interval.
            maintenance.election().onHeartbeat();
        }
    }

    private <T> CompletableFuture<T> send(MemberId to, Object message, Class<T> answer) {
        if (message instanceof AppendRequest request) {
            return appendSender.send(to, request).thenApply(answer::cast);
        }
        if (message instanceof PollRequest || message instanceof VoteRequest) {
            history.refresh(to);
        }
        return message instanceof PollRequest request
                ? poll(to, request).thenApply(answer::cast)
                : link.send(to, message, answer);
    }

    /** A node that is behind still asks, because a witness with the newest entries stands for election only then. */
    private CompletableFuture<PollResponse> poll(MemberId to, PollRequest request) {
        if (avoidance.shouldSuppressPreVote(timers.nanos())) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("pre-vote suppressed because this node avoids leadership"));
        }
        return link.send(to, request, PollResponse.class)
                .thenApplyAsync(
                        response -> response.accepted() && !history.mayStandForElection()
                                ? PollResponse.builder()
                                        .withStatus(response.status())
                                        .withTerm(response.term())
                                        .withAccepted(false)
                                        .build()
                                : response,
                        raft.getThreadContext());
    }

    CompletableFuture<Void> start(Start start) {
        CompletableFuture<Void> started = new CompletableFuture<>();
        threads.add(raft.getServiceManager().executor());
        threads.add(raft.getThreadContext());
        raft.getThreadContext().execute(() -> {
            Configuration newest = settings.directory().found().configuration();
            if (newest != null) {
                raft.getCluster().configure(newest);
            }
            if (start == Start.ALONE) {
                configureAlone();
            }
            if (start == Start.BOOTSTRAP && raft.getCluster().getConfiguration() == null) {
                raft.getCluster().bootstrap(List.of(self));
            } else if (raft.getCluster().getConfiguration() != null) {
                raft.transition(raft.getCluster().getMember().getType());
            }
            history.start();
            membership.announce();
            session.start();
            // Atomix starts the election timer in a task that is already queued.
            raft.getThreadContext().execute(maintenance.election()::expireIfAlone);
            scheduleCheck();
            started.complete(null);
        });
        return started;
    }

    /**
     * Makes this node the only member. The new configuration is stored as newer than any configuration in the log, so
     * that replaying the log cannot restore the other members.
     */
    private void configureAlone() {
        DefaultRaftMember only = new DefaultRaftMember(self, RaftMember.Type.ACTIVE, timers.now());
        Snapshot snapshot = raft.getSnapshotStore().getCurrentSnapshot();
        if (snapshot != null && snapshot.index() > raft.getLogWriter().getLastIndex()) {
            // The log has not caught up with the leader's snapshot, so new entries at its end would be skipped.
            raft.getLogWriter().reset(snapshot.index() + 1);
            raft.getLogWriter()
                    .append(new InitializeEntry(raft.getTerm(), timers.now().toEpochMilli()));
        }
        long newest = raft.getLogWriter().getLastIndex();
        Configuration known = raft.getCluster().getConfiguration();
        long index = Math.max(newest, known == null ? 0 : known.index()) + 1;
        // Atomix's serializer does not know the immutable lists.
        List<RaftMember> members = new ArrayList<>(List.of(only));
        raft.getCluster()
                .configure(new Configuration(index, raft.getTerm(), timers.now().toEpochMilli(), members));
    }

    private CompletionStage<byte[]> receive(NodeId from, byte[] body) {
        if (closed) {
            return CompletableFuture.failedFuture(new IllegalStateException("this log is closed"));
        }
        RaftCodec.Envelope message;
        try {
            message = RaftCodec.decode(body);
        } catch (RuntimeException unreadable) { // The message is from another release or contains a forbidden class.
            LOG.warn("A message from node={} cannot be read: {}", from, unreadable.toString());
            return CompletableFuture.failedFuture(unreadable);
        }
        MemberId sender = MemberIds.member(from);
        boolean changesLog = message.message() instanceof AppendRequest
                || message.message() instanceof InstallRequest
                || message.message() instanceof ConfigureRequest;
        return (changesLog
                        ? history.awaitComparison(sender).thenCompose(compared -> handler.serve(sender, message))
                        : handler.serve(sender, message))
                .thenApply(RaftCodec::encode);
    }

    /** Starts an election because the leader is gone. Runs on the Raft thread. */
    void elect() {
        if (!avoidance.isOn()) {
            preVotes.beginCandidacy();
        }
        maintenance.election().fire();
    }

    /**
     * Notifies the followers of a new commit index. {@code commitNotifier} is already initialized here, because Atomix
     * commits nothing while the constructor of this class runs.
     */
    private void committed() {
        commitNotifier.notifyFollowers();
    }

    private void beforeCommit(long index) {
        configurations.beforeCommit(index);
    }

    private void applying(Indexed<? extends RaftLogEntry> entry) {
        history.committed(entry);
    }

    private void advance(long term, long commit, long ifFlushed) {
        if (!closed) {
            raft.getThreadContext().execute(() -> appends.advance(term, commit, ifFlushed));
        }
    }

    private void begin(long first) {
        batcher.begin(session, first);
    }

    private void roleChanged(RaftServer.Role role) {
        history.roleChanged(role);
        candidateTimer.roleChanged();
        if (role == RaftServer.Role.LEADER) {
            handler.becameLeader();
        } else {
            clock.follow(self, raft.getCluster().getMembers(), timers.nanos());
            readers.closeMembers();
            // Atomix does not apply the entries whose commit has completed a transfer of leadership.
            raft.getServiceManager().applyAll(raft.getCommitIndex());
        }
        LOG.debug("role={} term={}", role, raft.getTerm());
        if (checkTimer != null) {
            scheduleCheck();
        }
        changed();
    }

    private void leaderFound(RaftMember leader) {
        LOG.info("leader={} term={}", leader.memberId().id(), raft.getTerm());
        raft.getThreadContext().execute(() -> {
            avoidance.elected();
            session.leaderChanged();
            batcher.sendNextBatch();
        });
        changed();
    }

    /**
     * Schedules the next periodic check. A leader must notice quickly that it lost its quorum; a follower that hears a
     * leader checks less often.
     */
    private void scheduleCheck() {
        if (checkTimer != null) {
            checkTimer.cancel();
        }
        checkTimer = raft.getThreadContext().schedule(checkInterval(), () -> {
            if (!closed) {
                try {
                    check();
                } catch (DiskSpaceGuard.Full stopping) {
                    return;
                }
                scheduleCheck();
            }
        });
    }

    private Duration checkInterval() {
        long intervalFactor = clock.idleDelay() > 0 ? 2 : 1;
        if (settledReported) {
            return settings.tuning().election().multipliedBy(intervalFactor);
        }
        boolean follows = raft.getRole() == RaftServer.Role.FOLLOWER && raft.getLeader() != null;
        return follows
                ? settings.tuning().election().multipliedBy(3 * intervalFactor)
                : settings.tuning().heartbeatInterval();
    }

    /** Exposes Atomix for tests. */
    RaftContext context() {
        return raft;
    }

    /** Returns whether this node leads a cluster of one and therefore sends no heartbeats. For tests. */
    boolean leadsAlone() {
        return maintenance.heartbeats().leadsAlone();
    }

    /**
     * Runs the periodic checks. A leader without quorum steps down, so that it does not accept commands that it cannot
     * commit.
     */
    private void check() {
        space.check();
        long silence = timers.nanos() - status().lastQuorumContact();
        backoff.update(raft, timers.nanos(), silence - 2 * clock.idleDelay());
        maintenance.run();
        if (link.retired() && raft.getRole() != RaftServer.Role.INACTIVE) {
            LOG.info("this node was removed from the cluster: node={}", self.id());
            raft.transition(RaftServer.Role.INACTIVE);
        }
        MemberId preferred = preference.successor(handler.settled(), timers.nanos());
        MemberId faster = preference.fasterSuccessor(handler.settled(), timers.nanos());
        if (faster != null) {
            leadershipTransfer.begin(faster);
        } else if (preferred != null) {
            leadershipTransfer.beginWhenCaughtUp(preferred);
        }
        if (raft.getRole() != RaftServer.Role.LEADER) {
            settledReported = false;
            return;
        }
        if (!settledReported && handler.settled()) {
            settledReported = true;
            changed();
        }
        if (settledReported && raft.getCluster().getMembers().size() > 1 && avoidance.shouldTransfer(timers.nanos())) {
            leadershipTransfer.begin();
        }
        if (silence
                > raft.getElectionTimeout().multipliedBy(STEP_DOWN_ELECTIONS).toNanos()) {
            LOG.warn("No quorum has answered for {} ms; this node steps down as leader", silence / 1_000_000);
            raft.setLeader(null);
            raft.transition(RaftServer.Role.FOLLOWER);
        }
    }

    private void changed() {
        if (!listeners.isEmpty() && !closed) {
            LogStatus now = status();
            listeners.forEach(listener -> listener.accept(now));
        }
    }

    @Override
    public CompletionStage<byte[]> submit(byte[] command) {
        return batcher.submit(CommandBatch.Kind.COMMANDS, command);
    }

    @Override
    public CompletionStage<byte[]> submitUrgent(byte[] command) {
        return batcher.submitUrgent(command);
    }

    @Override
    public void batch(Runnable submitting) {
        batcher.batch(submitting);
    }

    @Override
    public void expedite() {
        batcher.expedite();
    }

    @Override
    public CompletionStage<Long> barrier() {
        return batcher.submit(CommandBatch.Kind.BARRIER, new byte[0]).thenApply(applied -> replica.position());
    }

    @Override
    public CompletionStage<Void> load() {
        return loader.load();
    }

    @Override
    public <M extends StateMachine> CompletionStage<M> applyWholeLog(Supplier<M> copyState) {
        return loader.applyWholeLog(copyState);
    }

    @Override
    public LogStatus status() {
        return view.status();
    }

    @Override
    public List<LogStatus.Member> members() {
        return view.memberList().get();
    }

    @Override
    public ListenerRegistration onChange(Consumer<LogStatus> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    @Override
    public CompletionStage<Void> join(Collection<NodeId> seeds) {
        return membership.join(seeds);
    }

    @Override
    public CompletionStage<Void> remove(NodeId member) {
        if (raft.getCluster().getMembers().size() == 1) {
            return CompletableFuture.failedFuture(new IllegalStateException(
                    "node " + member + " cannot be removed: it is the only member of its cluster"));
        }
        byte[] id = java.nio.ByteBuffer.allocate(8)
                .putLong(MemberIds.number(member))
                .array();
        return batcher.submit(CommandBatch.Kind.RETIRE, id).thenCompose(retired -> membership.remove(member));
    }

    @Override
    public void setTopology(MemberTopology current) {
        topology.set(current);
    }

    @Override
    public CatchUpProgress catchUpProgress() {
        return appends.catchUpProgress();
    }

    @Override
    public long discardedEarly() {
        return ((SnapshotFiles) raft.getSnapshotStore()).discardedEarly();
    }

    @Override
    public Map<NodeId, Divergence> divergences() {
        return history.divergences();
    }

    @Override
    public boolean hasDiverged(NodeId member) {
        return history.hasDiverged(member);
    }

    @Override
    public List<Thread> diskThreads() {
        return Stream.concat(threads.list().stream(), flusher.disk().threads().stream())
                .toList();
    }

    @Override
    public List<WatchedThread> watchedThreads() {
        List<WatchedThread> watched = List.of(
                new ProbedLogThread(raft.getServiceManager().executor(), applied::index),
                new ProbedLogThread(raft.getThreadContext(), () -> 0));
        watched.forEach(thread -> thread.execute(() -> {})); // The first probe identifies the thread.
        return watched;
    }

    @Override
    public FlushTimes flushTimes() {
        return flusher.durations().summary();
    }

    @Override
    public CompletionStage<LastEntry> lastEntry() {
        return CompletableFuture.completedFuture(raft.getLogWriter())
                .thenApplyAsync(
                        writer -> {
                            var last = writer.getLastEntry();
                            return new LastEntry(last == null ? 0 : last.entry().term(), writer.getLastIndex());
                        },
                        raft.getThreadContext());
    }

    @Override
    public CompletionStage<Optional<Instant>> lastEntryTime() {
        return CompletableFuture.completedFuture(raft.getLogWriter())
                .thenApplyAsync(
                        writer -> {
                            var last = writer.getLastEntry();
                            return last != null && last.entry() instanceof TimestampedEntry stamped
                                    ? Optional.of(Instant.ofEpochMilli(stamped.timestamp()))
                                    : Optional.empty();
                        },
                        raft.getThreadContext());
    }

    Path directory() {
        return settings.directory().path();
    }

    /** Returns the number of log readers that Atomix has open, which must stay bounded. */
    int openReaders() {
        return readers.open();
    }

    /** Takes a snapshot now and compacts the log. Completes after about ten seconds. */
    CompletableFuture<Void> compact() {
        return raft.compact();
    }

    @Override
    public CompletionStage<Void> transferLeadership() {
        return leadershipTransfer.begin();
    }

    @Override
    public void resignIfOthersCanFlush() {
        blockedLeader.resignIfOthersCanFlush(() -> true);
    }

    @Override
    public void setImpaired(boolean on) {
        avoidance.setImpaired(on);
    }

    @Override
    public CompletionStage<Void> avoidLeadership(boolean on) {
        avoidance.set(on);
        return on && raft.getCluster().getMembers().size() > 1
                ? leadershipTransfer.begin()
                : CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> close() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (closed) {
            done.complete(null);
            return done;
        }
        closed = true;
        refusals.close();
        link.close();
        raft.getThreadContext().execute(() -> {
            session.close();
            batcher.close();
            raft.transition(RaftServer.Role.INACTIVE);
            raft.getLogWriter().flush();
            // Close Atomix from a new thread, because closing it stops Atomix's own threads, including the current one.
            new Thread(() -> finish(done), "raft-close-" + self.id()).start();
        });
        return done;
    }

    /** Releases files and threads. Blocks, so it must not run on one of those threads. */
    void finish(CompletableFuture<Void> done) {
        raft.close();
        flusher.disk().close();
        try {
            settings.directory().close();
            done.complete(null);
        } catch (IOException failure) {
            done.completeExceptionally(failure);
        }
    }
}
