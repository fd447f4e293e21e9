package org.trestle.cluster.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.CommittedStoreWriteSink;
import org.trestle.cluster.api.DiskCondition;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.LeaseState;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.log.CatchUpMonitor;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.membership.AdmissionProtocol;
import org.trestle.cluster.membership.CertificateRenewer;
import org.trestle.cluster.membership.ClusterDataDirectorySwitcher;
import org.trestle.cluster.membership.CrashPoint;
import org.trestle.cluster.membership.JoinLeaveNodeOperations;
import org.trestle.cluster.membership.MembershipMetadataTable;
import org.trestle.cluster.membership.MembershipRecovery;
import org.trestle.cluster.membership.MembershipRequestHandler;
import org.trestle.cluster.membership.TrustBundleStore;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.state.ApplyBarrier;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberCommandSubmitter;
import org.trestle.cluster.state.StandbySelector;
import org.trestle.cluster.state.StateMachineSessionDirectory;
import org.trestle.cluster.state.StateMachineTables;
import org.trestle.cluster.state.StateMeters;
import org.trestle.cluster.takeover.StaleStateGuard;
import org.trestle.cluster.transport.TlsCredential;

/**
 * Implements the operations that the join and leave procedures perform on the local node. It holds the
 * {@link LocalClusterMember} for the current cluster, and the components that survive a switch to another cluster.
 */
final class LocalJoinLeaveOperations implements JoinLeaveNodeOperations, CertificateRenewer.IdentityHolder {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final int HEAP_DIVISOR_FOR_UNAPPLIED_WRITES = 8;

    private final ClusterNodeDependencies components;
    private final MembershipRequestHandler requests;
    private final ClusterSessionDirectory directory;
    private final CommittedStoreWriteSink records;
    private final FormationGate gate;
    private final SecureRandom random = new SecureRandom();
    private volatile Supplier<@Nullable TlsCredential> services = () -> null;
    private volatile Runnable beforeJoining = () -> {};
    private volatile @Nullable LocalClusterMember currentMember;
    private volatile @Nullable NodeId last;
    private volatile boolean isImporting;
    private volatile @Nullable String notice;
    private volatile @Nullable LogSalvager salvage;
    private volatile @Nullable NodeAddress listedAddress;

    LocalJoinLeaveOperations(
            ClusterSettings settings,
            EventLoop loop,
            Timers timers,
            ReplicatedLogFactory engine,
            MeterRegistry metrics,
            TransportFactory links,
            Executor files,
            CrashPoint crashes,
            CommittedStoreWriteSink records) {
        ClusterState state = new ClusterState(Runtime.getRuntime().maxMemory());
        state.recordSink(records);
        this.records = records;
        ApplyBarrier barrier = new MemberApplyBarrier();
        StateMachineTables tables = new StateMachineTables(state, this::log, barrier);
        metrics.gauge("cluster.state.bytes", state, now -> now.use().bytes());
        metrics.gauge("cluster.state.limit", state, now -> now.use().limit());
        requests = new MembershipRequestHandler(this, crashes);
        components = new ClusterNodeDependencies(
                new AtomicReference<>(settings),
                new ClusterDataDirectorySwitcher(settings.data()),
                engine,
                links,
                timers,
                loop,
                files,
                metrics,
                state,
                tables,
                new MemberCommandSubmitter(this::log),
                new StandbySelector(state, tables, this::self),
                new TrustBundleStore(tables, () -> services.get(), this::credential),
                new DelegatingBus(),
                new DelegatingRpc(),
                new NodeAvailabilityTracker(loop),
                new ClusterListeners());
        StateMeters.register(state, metrics, components.serving()::serving);
        directory = new StateMachineSessionDirectory(state, this::log, this::self, barrier);
        gate = new FormationGate(components.serving(), tables);
    }

    FormationGate gate() {
        return gate;
    }

    ClusterNodeDependencies components() {
        return components;
    }

    ClusterSessionDirectory directory() {
        return directory;
    }

    private @Nullable TlsCredential credential() {
        LocalClusterMember now = currentMember;
        return now == null ? null : now.credential();
    }

    @Override
    public @Nullable NodeIdentity identity() {
        LocalClusterMember now = currentMember;
        return now == null ? null : now.identity();
    }

    @Override
    public void use(NodeIdentity renewed) {
        LocalClusterMember now = currentMember;
        if (now != null && now.self().equals(renewed.node())) {
            now.use(renewed);
        }
    }

    void services(Supplier<@Nullable TlsCredential> certificate) {
        services = certificate;
    }

    /** Sets a task that runs when this node has closed its former log, and is about to open that of another cluster. */
    void beforeJoining(Runnable task) {
        beforeJoining = task;
    }

    MembershipRequestHandler requests() {
        return requests;
    }

    @Override
    public void refuseClients(boolean on) {
        isImporting = on;
        components.serving().refuse(on);
    }

    CompletionStage<Void> whenLoaded() {
        return whileMember(LocalClusterMember::whenLoaded);
    }

    /** See {@link org.trestle.cluster.api.Cluster#isLoaded}. */
    boolean isLoaded() {
        return holdsClusterState(components.state());
    }

    private boolean holdsClusterState(ClusterState state) {
        LocalClusterMember now = currentMember;
        // A node that waits for its peers may have been a stand-alone server, whose data the operator must be able to
        // save.
        return now != null
                && !isImporting
                && now.isMemberState(state)
                && (!gate.isForming()
                        || state.tableNames().stream().anyMatch(table -> TableCatalog.CORE.kindOf(table) == null));
    }

    /** See {@link org.trestle.cluster.api.Cluster#hasServed}. */
    boolean hasServed() {
        LocalClusterMember now = currentMember;
        return now != null && now.hasServed() && !isImporting && !gate.isForming();
    }

    /** See {@link org.trestle.cluster.api.Cluster#stateOnDisk}. */
    CompletionStage<StateOnDisk> stateOnDisk() {
        StoreWriteCollector writes =
                new StoreWriteCollector(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR_FOR_UNAPPLIED_WRITES);
        return whenLoaded()
                .thenCompose(
                        loaded -> log().applyWholeLog(() -> components.state().copy(writes)))
                .thenApply(state -> {
                    if (!holdsClusterState(state)) {
                        throw new CompletionException(new ClusterUnavailableException(
                                "this node has no quorum, and its disk does not hold the data of its cluster yet"));
                    }
                    return writes.with(state.tablesImage(components.settings().tables()));
                });
    }

    @Override
    public @Nullable StaleStateGuard staleStateGuard() {
        LocalClusterMember now = currentMember;
        return now == null ? null : now.guard();
    }

    @Override
    public boolean hasValidLease() {
        LocalClusterMember now = currentMember;
        return now != null && now.liveness().serving();
    }

    @Override
    public boolean hasMemberBelowOldestLevel() throws IOException {
        return !UpgradeCheck.olderMembers(data()).isEmpty();
    }

    int level() {
        LocalClusterMember now = currentMember;
        return now == null ? components.state().level() : now.level();
    }

    LeaseState leaseState() {
        LocalClusterMember now = currentMember;
        return now == null ? LeaseState.ENDED : now.liveness().leaseState();
    }

    CompletionStage<Void> awaitLeaseDecision() {
        LocalClusterMember now = currentMember;
        return now == null
                ? CompletableFuture.completedFuture(null)
                : now.liveness().awaitLeaseDecision();
    }

    CompletionStage<Boolean> mayContinueWithout(NodeId standby) {
        LocalClusterMember now = currentMember;
        return now == null
                ? CompletableFuture.completedFuture(false)
                : now.brokenLinks().mayContinueWithout(standby);
    }

    boolean isLinkImpaired(NodeId member) {
        LocalClusterMember now = currentMember;
        return now != null && now.brokenLinks().isLinkImpaired(member);
    }

    boolean isWithdrawn() {
        LocalClusterMember now = currentMember;
        return now != null && now.liveness().isWithdrawn();
    }

    boolean isOutForStuckThread() {
        LocalClusterMember now = currentMember;
        return now != null && now.stuckThreads().isWithdrawn();
    }

    void keepSessionsAfterFencing(boolean keep) {
        LocalClusterMember now = currentMember;
        if (now != null) {
            now.keepSessionsAfterFencing(keep);
        }
    }

    /** Passes the condition of this node's disk to the current member. Runs on the control event loop. */
    void diskCondition(DiskCondition condition, Path directory) {
        LocalClusterMember now = currentMember;
        if (now != null) {
            now.diskStalls().update(condition, directory);
        }
    }

    /** Waits for the members of the cluster to which this node currently belongs. */
    private final class MemberApplyBarrier implements ApplyBarrier {
        @Override
        public CompletionStage<Void> awaitAppliedEverywhere(long index) {
            return whileMember(now -> now.liveness().awaitAppliedEverywhere(index));
        }

        @Override
        public CompletionStage<Void> awaitAppliedEverywhere(long index, NodeId owner) {
            return whileMember(now -> now.liveness().awaitAppliedEverywhere(index, owner));
        }

        @Override
        public CompletionStage<Void> awaitAppliedEverywhere(long index, Predicate<NodeId> evenIfSlow) {
            return whileMember(now -> now.liveness().awaitAppliedEverywhere(index, evenIfSlow));
        }

        @Override
        public CompletionStage<Void> awaitAppliedBy(long index, Predicate<NodeId> isRequired) {
            return whileMember(now -> now.liveness().awaitAppliedBy(index, isRequired));
        }
    }

    private CompletionStage<Void> whileMember(Function<LocalClusterMember, CompletionStage<Void>> task) {
        LocalClusterMember now = currentMember;
        return now == null
                ? CompletableFuture.failedFuture(
                        new ClusterUnavailableException("this node is joining or leaving a cluster"))
                : task.apply(now);
    }

    @Override
    public Path data() {
        return components.settings().data();
    }

    @Override
    public NodeId self() {
        LocalClusterMember now = currentMember;
        NodeId known = now == null ? last : now.self();
        if (known == null) {
            throw new IllegalStateException("the node is not open yet");
        }
        return known;
    }

    @Override
    public String caFingerprint() {
        LocalClusterMember now = currentMember;
        return now == null ? "" : now.caFingerprint();
    }

    @Override
    public String name() {
        return components.settings().name();
    }

    @Override
    public NodeAddress cluster() {
        return components.settings().cluster();
    }

    @Override
    public NodeAddress client() {
        return components.settings().client();
    }

    @Override
    public ClusterStatus status() {
        return ClusterStatusBuilder.of(components, currentMember, self(), notice, gate.reason());
    }

    MemberView memberView() {
        LocalClusterMember now = currentMember;
        return now == null ? new MemberView(self(), status().peers()) : now.memberView();
    }

    @Nullable
    Duration sinceHeard(NodeId member) {
        LocalClusterMember now = currentMember;
        if (member.equals(self())) {
            return Duration.ZERO;
        }
        return now == null ? null : now.liveness().sinceHeard(member);
    }

    @Override
    public Tables tables() {
        return components.tables().withCatalog(components.settings().tables());
    }

    @Override
    public Set<String> tableNames() {
        return components.state().tableNames();
    }

    @Override
    public @Nullable LatestStoreWritePosition forkRecords() throws IOException {
        return components.state().forkRecords(random.nextLong());
    }

    @Override
    public void supersedeRecords() throws IOException {
        records.superseded();
    }

    @Override
    public ReplicatedLog log() {
        LocalClusterMember now = currentMember;
        return now == null ? UnavailableReplicatedLog.INSTANCE : now.log();
    }

    @Override
    public Timers timers() {
        return components.timers();
    }

    @Override
    public SecureRandom random() {
        return random;
    }

    @Override
    public Executor files() {
        return components.files();
    }

    @Override
    public CompletionStage<byte[]> callMember(NodeId member, String subject, byte[] body) {
        LocalClusterMember now = currentMember;
        return now == null
                ? CompletableFuture.failedFuture(
                        new ClusterUnavailableException("this node is joining or leaving a cluster"))
                : now.transport().request(member, subject, body, REQUEST_TIMEOUT);
    }

    @Override
    public CompletionStage<Void> forget(NodeId node) {
        return components.nodes().gone(node).thenAccept(result -> {});
    }

    @Override
    public CompletionStage<Void> awaitServing(Duration timeout, Consumer<String> progress) {
        CompletableFuture<Void> serves = whenServing();
        catchUp(progress)
                .limit(
                        serves,
                        timeout,
                        () -> new TimeoutException("this node does not serve, and has made no progress for "
                                + timeout.toSeconds() + " s"));
        return serves;
    }

    @Override
    public CatchUpMonitor catchUp(Consumer<String> progress) {
        return new CatchUpMonitor(components.timers(), () -> log().catchUpProgress(), progress);
    }

    /** Completes when this node serves. The caller may complete it earlier. */
    CompletableFuture<Void> whenServing() {
        CompletableFuture<Void> serves = new CompletableFuture<>();
        ListenerRegistration listening = components.serving().listen(now -> {
            if (now) {
                serves.complete(null);
            }
        });
        serves.whenComplete((done, late) -> listening.close());
        return serves;
    }

    @Override
    public CompletionStage<Void> awaitServing(Duration timeout) {
        CompletableFuture<Void> serves = whenServing();
        Timers.Timer timer = components
                .timers()
                .after(
                        timeout,
                        () -> serves.completeExceptionally(
                                new TimeoutException("this node does not serve after " + timeout.toSeconds() + " s")));
        return serves.whenComplete((done, late) -> timer.cancel());
    }

    @Override
    public CompletionStage<Void> recoverFromLocalLog(Consumer<String> progress) {
        return stop().thenComposeAsync(
                        stopped -> {
                            LogSalvager reading = new LogSalvager(components, self());
                            salvage = reading;
                            return reading.read(progress);
                        },
                        components.files());
    }

    @Override
    public CompletionStage<Void> stop() {
        LogSalvager reading = salvage;
        salvage = null;
        if (reading != null) {
            return reading.close();
        }
        LocalClusterMember now = currentMember;
        if (now == null) {
            return CompletableFuture.completedFuture(null);
        }
        last = now.self();
        currentMember = null;
        return now.close();
    }

    @Override
    public CompletionStage<Void> start(ReplicatedLogFactory.Start startMode) {
        if (currentMember != null) {
            return CompletableFuture.completedFuture(null);
        }
        if (startMode == ReplicatedLogFactory.Start.JOIN) {
            beforeJoining.run();
        }
        try {
            gate.opening(components.settings().peers() != null && !MembershipRecovery.hasLeft(data()), startMode);
        } catch (IOException unreadable) {
            return CompletableFuture.failedFuture(unreadable);
        }
        return LocalClusterMember.open(components, requests, startMode).thenAccept(opened -> {
            currentMember = opened;
            if (!others().isEmpty()) {
                gate.foundMembers();
            }
        });
    }

    @Override
    public Collection<NodeId> others() {
        List<NodeId> others = new ArrayList<>();
        for (LogStatus.Member member : log().status().members()) {
            if (!member.id().equals(self())) {
                others.add(member.id());
            }
        }
        return others;
    }

    @Override
    public void waitingReason(String reason) {
        gate.reason(reason);
    }

    @Override
    public void advertise(NodeAddress address) throws IOException {
        if (!address.equals(cluster())) {
            new ListedAddressFile(data()).write(address);
            listedAddress = address;
            setAddresses(address, client());
        }
    }

    /** Continues with the address that {@link #advertise} has stored. Called before the log is opened. */
    void restoreListedAddress() throws IOException {
        listedAddress = new ListedAddressFile(data()).read(components.settings().peers());
        setAddresses(cluster(), client());
    }

    /** Sets this node's addresses. Its entry among the configured peers takes precedence over {@code cluster}. */
    void setAddresses(NodeAddress cluster, NodeAddress client) {
        components
                .currentSettings()
                .updateAndGet(
                        settings -> settings.withAddresses(Objects.requireNonNullElse(listedAddress, cluster), client));
    }

    /** Tests the hints for the members' addresses. Called periodically. */
    void locateMembers() {
        LocalClusterMember now = currentMember;
        if (now != null) {
            now.locator().check();
        }
    }

    CompletionStage<Set<NodeId>> relocate(Map<NodeId, NodeAddress> addresses) {
        LocalClusterMember now = currentMember;
        return now == null
                ? CompletableFuture.failedFuture(new MembershipException(
                        "this node is joining or leaving a cluster; try again when it is done."))
                : now.relocate(addresses);
    }

    /**
     * Publishes this node's address if the cluster has an outdated one. A node that does not serve asks another member to
     * do that. The stage completes normally even if no member is reachable.
     */
    CompletionStage<Void> announceAddress() {
        LocalClusterMember now = currentMember;
        AdmissionProtocol.Member ownRecord = new AdmissionProtocol.Member(self(), name(), cluster(), client());
        if (now == null || !now.moved(ownRecord)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletionStage<byte[]> sent = hasValidLease()
                ? requests.moved(self(), MembershipRequestHandler.moved(ownRecord))
                : CompletableFuture.failedFuture(new ClusterUnavailableException("no other member to notify"));
        for (NodeId other : others()) {
            sent = sent.exceptionallyCompose(failure ->
                    callMember(other, MembershipRequestHandler.MOVED, MembershipRequestHandler.moved(ownRecord)));
        }
        return sent.handle((heard, failure) -> null);
    }

    /**
     * Deletes the temporary row that published this node's address while it was joining or changing its address. The
     * row is obsolete once the node serves, because the log entry that declares the node up contains its addresses.
     */
    void settled() {
        Change done = MembershipMetadataTable.settled(tables(), self());
        if (!done.ops().isEmpty()) {
            tables().commit(done);
        }
    }

    @Override
    public void notice(@Nullable String message) {
        notice = message;
    }
}
