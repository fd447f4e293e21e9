package org.trestle.cluster.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterCertificates;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterTime;
import org.trestle.cluster.api.CommittedStoreWriteSink;
import org.trestle.cluster.api.DiskCondition;
import org.trestle.cluster.api.FlushTimes;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.LeaseState;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.LogEnd;
import org.trestle.cluster.api.MachineRecovery;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.clock.ClockFile;
import org.trestle.cluster.clock.ClockSynchronizer;
import org.trestle.cluster.clock.ClusterClock;
import org.trestle.cluster.formation.ConfiguredPeers;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.membership.AdmissionProtocol;
import org.trestle.cluster.membership.CertificateRenewer;
import org.trestle.cluster.membership.ClusterDataDirectorySwitcher;
import org.trestle.cluster.membership.ClusterFormation;
import org.trestle.cluster.membership.CrashPoint;
import org.trestle.cluster.membership.MemberListFile;
import org.trestle.cluster.membership.MembershipCommands;
import org.trestle.cluster.membership.MembershipMetadataTable;
import org.trestle.cluster.membership.MembershipRecovery;
import org.trestle.cluster.membership.SiteRecoveryCommands;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.state.NodeEpochs;
import org.trestle.cluster.takeover.StaleStateGuard;
import org.trestle.cluster.transport.TlsCredential;

/**
 * A running cluster node. The object survives joining or leaving a cluster: its tables, directory and bus then
 * represent the new cluster, and listeners are notified of the differences.
 */
public final class ClusterNode implements Cluster, Membership, MachineRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);

    /** How long opening a stand-alone node waits for it to serve. */
    private static final Duration STANDALONE_START_TIMEOUT = Duration.ofSeconds(5);

    /** How long opening a node waits for the state on its disk. */
    private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(1);

    /** The interval at which a node that is not serving checks whether it is still a member. */
    private static final Duration MEMBERSHIP_CHECK_INTERVAL = Duration.ofSeconds(2);

    private final ClusterNodeDependencies components;
    private final Tables declaredTables;
    private final LocalJoinLeaveOperations host;
    private final MembershipCommands commands;
    private final SiteRecoveryCommands siteRecovery;
    private final ExecutorService files;
    private final ClockSynchronizer time;
    private final InterruptedSessionTracker interruptedSessions;
    private final CertificateRenewer certificates;
    private final @Nullable ClusterFormation formation;
    private volatile boolean closed;

    private ClusterNode(
            ClusterNodeDependencies components,
            LocalJoinLeaveOperations host,
            ExecutorService files,
            ClusterClock clock,
            CrashPoint crashes) {
        this.components = components;
        this.declaredTables = components
                .tables()
                .withCatalog(components.settings().tables())
                .withLog(() -> host.gate().isClosed() ? UnavailableReplicatedLog.WAITING : host.log())
                .declaredOnly();
        this.host = host;
        this.files = files;
        this.interruptedSessions = new InterruptedSessionTracker(host.directory());
        host.directory().listen(interruptedSessions);
        this.time = new ClockSynchronizer(
                clock, this, this::voters, new ClockFile(components.settings().data(), clock, files)::save);
        host.beforeJoining(time::reset);
        this.certificates = new CertificateRenewer(
                this, host, host, new BackgroundTaskHealth("cluster-certificates", components.metrics()));
        this.commands = new MembershipCommands(
                host, components.links().nonMemberClient(), components.trust(), host.requests(), crashes);
        this.siteRecovery =
                new SiteRecoveryCommands(host, commands, components.links().nonMemberClient(), components.rpc());
        host.requests().onTakeoverNotice(siteRecovery::handleNotice);
        ConfiguredPeers peers = components.settings().peers();
        this.formation = peers == null
                ? null
                : new ClusterFormation(host, commands, components.links().nonMemberClient(), peers);
        if (formation != null) {
            host.requests().admitPeers(formation.discovery());
        }
    }

    /**
     * Opens the node in its data directory, and loads the state that it finds there. A new node becomes stand-alone, which is a cluster of one. A node that
     * stopped while joining or leaving either continues or rolls back, and logs which. Fails with a
     * {@link LogException} that names the problem.
     *
     * @param loops the clients' event loops, which also carry stanzas between nodes; the control plane has its own
     *     threads
     * @param loop the event loop in {@code loops} that notifies listeners; preferably the one that runs {@code timers}
     * @param timers the machine's clock, from which {@link #timers} are derived
     * @param records receives the bulk data of committed changes, possibly before this method completes
     */
    public static CompletionStage<ClusterNode> open(
            ClusterSettings settings,
            EventLoopGroup loops,
            EventLoop loop,
            Timers timers,
            ReplicatedLogFactory engine,
            MeterRegistry metrics,
            CommittedStoreWriteSink records) {
        ClusterClock clock = new ClusterClock(timers, ClockFile.read(settings.data()));
        return open(
                settings,
                loop,
                clock,
                engine,
                metrics,
                new NettyTransportFactory(loops, clock, metrics),
                CrashPoint.NONE,
                records);
    }

    static CompletionStage<ClusterNode> open(
            ClusterSettings settings,
            EventLoop loop,
            ClusterClock timers,
            ReplicatedLogFactory engine,
            MeterRegistry metrics,
            TransportFactory links,
            CrashPoint crashes,
            CommittedStoreWriteSink records) {
        ExecutorService files = Executors.newSingleThreadExecutor(Thread.ofPlatform()
                .name("cluster-files-" + settings.name())
                .daemon()
                .factory());
        LocalJoinLeaveOperations host =
                new LocalJoinLeaveOperations(settings, loop, timers, engine, metrics, links, files, crashes, records);
        ClusterNode node = new ClusterNode(host.components(), host, files, timers, crashes);
        CompletionStage<ClusterNode> opened = CompletableFuture.supplyAsync(() -> node.prepare(), files)
                .thenCompose(host::start)
                .thenCompose(open -> node.awaitLoaded())
                .thenCompose(loaded -> node.begin());
        return opened.exceptionallyCompose(failure -> node.close()
                .handle((done, second) -> failure)
                .thenCompose(cause -> CompletableFuture.failedFuture(asLogException(cause))));
    }

    private static LogException asLogException(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null && !(cause instanceof LogException)) {
            cause = cause.getCause();
        }
        return cause instanceof LogException known
                ? known
                : new LogException(cause.getMessage() == null ? cause.toString() : cause.getMessage(), cause);
    }

    private ReplicatedLogFactory.Start prepare() {
        try {
            host.restoreListedAddress();
            host.refuseClients(MembershipRecovery.isImportingTables(host.data()));
            return MembershipRecovery.prepare(components.settings().data(), components.timers(), host.random());
        } catch (IOException unusable) {
            throw new java.io.UncheckedIOException(unusable);
        }
    }

    /** Keeps the readers from seeing a part of the state. If that takes long, they start, and respect {@link #isLoaded}. */
    private CompletionStage<Void> awaitLoaded() {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        Timers.Timer timeout = components.timers().after(LOAD_TIMEOUT, () -> ended.complete(null));
        host.whenLoaded().whenComplete((loaded, failure) -> {
            timeout.cancel();
            if (failure == null) {
                ended.complete(null);
            } else {
                ended.completeExceptionally(failure);
            }
        });
        return ended.thenRunAsync(() -> {}, files);
    }

    private List<NodeId> voters() {
        return members().all().stream()
                .filter(MemberView.Member::voting)
                .map(MemberView.Member::id)
                .toList();
    }

    /** Returns the accounts whose last session ended with this node's previous process. Call it only after the node has served. */
    public Set<String> interruptedAccounts() {
        return interruptedSessions.finish(self());
    }

    private CompletionStage<ClusterNode> begin() {
        time.start();
        certificates.start();
        components.serving().listen(serves -> {
            if (serves) {
                components.files().execute(this::replicateCa);
                components.files().execute(host::settled);
            }
        });
        host.whenServing().thenRun(this::interruptedAccounts);
        host.announceAddress();
        scheduleMembershipCheck();
        scheduleLocating();
        CompletionStage<Void> resumed = commands.resume().exceptionally(failure -> {
            LOG.warn("{}", failure.getMessage());
            return null;
        });
        host.catchUp(LOG::info).report(host.whenServing());
        if (formation != null) {
            formation.start();
        }
        if (isForming() || !host.others().isEmpty()) {
            return CompletableFuture.completedFuture(this);
        }
        return host.awaitServing(STANDALONE_START_TIMEOUT)
                .handle((serves, late) -> this)
                .thenCombine(resumed, (node, done) -> node);
    }

    /** Stores the CA that this node created in the replicated state, so that it survives this node. */
    private void replicateCa() {
        if (!components.directories().isBootstrapping()) {
            return;
        }
        try {
            byte[] caPem = components.directories().bootstrapCa();
            components
                    .tables()
                    .commit(Change.of()
                            .put(MembershipMetadataTable.TABLE, MembershipMetadataTable.CA, caPem, Change.ABSENT)
                            .build())
                    .whenCompleteAsync(
                            (outcome, failure) -> {
                                if (failure == null) {
                                    forgetFounder();
                                }
                            },
                            components.files());
        } catch (IOException unreadable) {
            LOG.error("cannot read the cluster's CA: {}", unreadable.getMessage());
        }
    }

    private void forgetFounder() {
        try {
            components.directories().finishBootstrap();
        } catch (IOException failure) {
            LOG.warn("cannot delete a file left from the first start: {}", failure.getMessage());
        }
    }

    /** Has a timer of its own, because a membership check waits for silent members. */
    private void scheduleLocating() {
        components.timers().after(MEMBERSHIP_CHECK_INTERVAL, () -> {
            if (!closed) {
                host.locateMembers();
                scheduleLocating();
            }
        });
    }

    private void scheduleMembershipCheck() {
        components.timers().after(MEMBERSHIP_CHECK_INTERVAL, () -> {
            if (closed) {
                return;
            }
            boolean mayBeRemoved = !serving() && !host.others().isEmpty();
            CompletionStage<Boolean> checked = host.announceAddress()
                    .thenCompose(
                            done -> mayBeRemoved ? commands.checkRemoved() : CompletableFuture.completedFuture(false));
            checked.whenComplete((done, failure) -> scheduleMembershipCheck());
        });
    }

    @Override
    public NodeId self() {
        return host.self();
    }

    @Override
    public StandbyAssignment standbys() {
        return components.standbys();
    }

    @Override
    public int level() {
        return host.level();
    }

    @Override
    public int levelOf(NodeId member) {
        return components.state().levelOf(member);
    }

    @Override
    public boolean hasEpochEnded(NodeId member) {
        NodeEpochs epochs = components.state().epochs();
        return epochs.epoch(member) != 0 && !epochs.up(member);
    }

    @Override
    public StateFingerprint fingerprint() {
        return components.state().fingerprint();
    }

    @Override
    public boolean isSuperseded() {
        StaleStateGuard guard = host.staleStateGuard();
        return guard != null && guard.supersession() != null;
    }

    @Override
    public List<SiteRecovery.FormerMember> formerMembers() {
        return siteRecovery().formerMembers();
    }

    @Override
    public Tables tables() {
        return declaredTables;
    }

    @Override
    public ClusterSessionDirectory directory() {
        return host.directory();
    }

    @Override
    public NodeBus bus() {
        return components.bus();
    }

    @Override
    public NodeRpc rpc() {
        return components.rpc();
    }

    @Override
    public ClusterStatus status() {
        ClusterStatus status = host.status();
        HistoryFork rivals = status.fork() == null ? siteRecovery.forkWithRivals(status) : null;
        return rivals == null ? status : status.withCopies(rivals, status.clones());
    }

    @Override
    public MemberView members() {
        return host.memberView();
    }

    @Override
    public @Nullable Duration sinceHeard(NodeId member) {
        return host.sinceHeard(member);
    }

    @Override
    public CompletionStage<Void> keepHistory(Consumer<String> progress) {
        return siteRecovery.keepHistory(progress);
    }

    @Override
    public CompletionStage<Set<NodeId>> relocate(Map<NodeId, NodeAddress> addresses) {
        return host.relocate(addresses);
    }

    @Override
    public ListenerRegistration observe(ClusterListener listener) {
        return components.listeners().add(listener);
    }

    @Override
    public boolean serving() {
        // The event loop that notifies the listeners may be the stuck thread.
        return components.serving().serving() && !host.isOutForStuckThread();
    }

    @Override
    public boolean isLoaded() {
        return host.isLoaded();
    }

    @Override
    public boolean hasServed() {
        return host.hasServed();
    }

    @Override
    public CompletionStage<StateOnDisk> stateOnDisk() {
        return serving() ? Cluster.super.stateOnDisk() : host.stateOnDisk();
    }

    @Override
    public CompletionStage<LogEnd> logEnd() {
        return host.log().lastEntry().thenApply(last -> new LogEnd(last.term(), last.index()));
    }

    @Override
    public boolean hasConfiguredPeers() {
        return formation != null;
    }

    @Override
    public boolean isForming() {
        return host.gate().isForming();
    }

    @Override
    public boolean hasValidLease() {
        return host.hasValidLease();
    }

    @Override
    public LeaseState leaseState() {
        return host.leaseState();
    }

    @Override
    public CompletionStage<Void> awaitLeaseDecision() {
        return host.awaitLeaseDecision();
    }

    @Override
    public void keepSessionsAfterFencing(boolean keep) {
        host.keepSessionsAfterFencing(keep);
    }

    @Override
    public CompletionStage<Boolean> mayContinueWithout(NodeId standby) {
        return host.mayContinueWithout(standby);
    }

    @Override
    public boolean isLinkImpaired(NodeId member) {
        return host.isLinkImpaired(member);
    }

    @Override
    public boolean isWithdrawn() {
        return host.isWithdrawn();
    }

    @Override
    public CompletionStage<Void> avoidLeadership(boolean on) {
        return host.log().avoidLeadership(on);
    }

    @Override
    public ListenerRegistration onServing(Consumer<Boolean> listener) {
        return components.serving().listen(listener);
    }

    @Override
    public CompletionStage<Void> initialize(Consumer<String> progress) {
        return formation == null
                ? commands.initialize(progress)
                : commands.initialize(formation::requireNoCluster, progress);
    }

    @Override
    public CompletionStage<Invitation> invite(Duration validity) {
        return commands.invite(validity);
    }

    @Override
    public CompletionStage<Void> join(NodeAddress member, String token, boolean dropData, Consumer<String> progress) {
        return commands.join(member, token, dropData, progress);
    }

    @Override
    public CompletionStage<Void> form(List<NodeAddress> nodes, Consumer<String> progress) {
        return commands.form(nodes, progress);
    }

    @Override
    public CompletionStage<Void> evacuate(
            boolean force, Supplier<CompletionStage<Void>> stopServing, Consumer<String> progress) {
        return commands.evacuate(force, stopServing, progress);
    }

    @Override
    public CompletionStage<Void> remove(NodeId node, boolean force, Consumer<String> progress) {
        return commands.remove(node, force, progress);
    }

    @Override
    public List<RemovedNode> removedNodes() {
        return commands.removedNodes();
    }

    @Override
    public CompletionStage<Void> trust(String bundle) {
        return commands.trust(bundle);
    }

    /**
     * Sets the supplier of this node's service certificate ({@code xmpp certs}), which is queried at each use. As in
     * Cisco Meeting Server, a trust bundle of such certificates lets nodes join without a token.
     */
    public void services(Supplier<@Nullable TlsCredential> certificate) {
        host.services(certificate);
    }

    /**
     * Changes the addresses that this node advertises, without ending its epoch. The cluster port must already be
     * reachable there. The other members learn of the change as soon as one of them can be reached.
     */
    public void advertise(NodeAddress cluster, NodeAddress client) {
        host.setAddresses(cluster, client);
        host.announceAddress();
    }

    /**
     * The address for clients that a node had when it last ran.
     *
     * @param hasOtherMembers whether other nodes know it by that address
     */
    public record RecordedAddress(NodeAddress client, boolean hasOtherMembers) {}

    /** Returns the address in a data directory that is not open yet, or null if the node is new. Blocks. */
    public static @Nullable RecordedAddress recordedAddress(Path data) throws IOException {
        Path directory = new ClusterDataDirectorySwitcher(data).current;
        if (!NodeIdentity.exists(directory)) {
            return null;
        }
        NodeId self = NodeIdentity.load(directory).node();
        List<AdmissionProtocol.Member> members = MemberListFile.read(directory);
        return members.stream()
                .filter(member -> member.id().equals(self))
                .findFirst()
                .map(own -> new RecordedAddress(own.client(), members.size() > 1))
                .orElse(null);
    }

    /** Returns the commands with which a site continues after the loss of another. */
    public SiteRecovery siteRecovery() {
        return siteRecovery;
    }

    /** Returns timers whose date and time are those of the cluster. Every part of a node must use them. */
    public Timers timers() {
        return components.timers();
    }

    public ClusterCertificates certificates() {
        return certificates;
    }

    /** Returns this member's key and certificates, or null while the node switches clusters. */
    public @Nullable NodeIdentity identity() {
        return certificates.identity();
    }

    public ClusterTime time() {
        return time;
    }

    @Override
    public @Nullable FlushTimes flushTimes() {
        return host.log().flushTimes();
    }

    /** Returns the threads that read and write the log and its snapshots. */
    public List<Thread> logThreads() {
        return host.log().diskThreads();
    }

    /**
     * Reports the condition of this node's disk, as a {@link org.trestle.cluster.disk.DiskStallDetector} finds it. While
     * the disk is stalled, the node leaves leadership and its clients to the other members.
     */
    public void diskCondition(DiskCondition condition, Path directory) {
        components.links().control().execute(() -> host.diskCondition(condition, directory));
    }

    /** Stops this node gracefully. It no longer serves, and all acknowledged data is on disk. */
    public CompletionStage<Void> close() {
        closed = true;
        if (formation != null) {
            formation.close();
        }
        time.close();
        certificates.close();
        siteRecovery.close();
        return host.stop().whenComplete((done, failure) -> {
            components.links().close();
            files.shutdown();
        });
    }
}
