package org.trestle.cluster.node;

import io.netty.channel.EventLoop;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Clone;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.DialFailure;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.bus.PeerTransportNodeBus;
import org.trestle.cluster.bus.UnacknowledgedFrameStore;
import org.trestle.cluster.liveness.BrokenLinkHandler;
import org.trestle.cluster.liveness.DiskStallHandler;
import org.trestle.cluster.liveness.LeaseTiming;
import org.trestle.cluster.liveness.Liveness;
import org.trestle.cluster.liveness.StuckThreadHandler;
import org.trestle.cluster.log.DiskFullPeerNotifier;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.membership.AdmissionProtocol;
import org.trestle.cluster.membership.ClusterDataDirectorySwitcher;
import org.trestle.cluster.membership.MemberListFile;
import org.trestle.cluster.membership.MembershipMetadataTable;
import org.trestle.cluster.membership.MembershipRequestHandler;
import org.trestle.cluster.membership.PeerDiscovery;
import org.trestle.cluster.membership.RivalClusters;
import org.trestle.cluster.membership.TableDiffProtocol;
import org.trestle.cluster.membership.TrustBundleStore;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.pki.RenewableIdentity;
import org.trestle.cluster.state.ClusterState;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.MemberStatusListener;
import org.trestle.cluster.state.StateHeapEstimator;
import org.trestle.cluster.takeover.StaleStateGuard;
import org.trestle.cluster.takeover.TakeoverNotice;
import org.trestle.cluster.transport.PeerTransport;
import org.trestle.cluster.transport.SuspendableTransport;
import org.trestle.cluster.transport.TlsCredential;

/**
 * This node as a member of one cluster: everything that runs under one identity, from opening its log to closing it.
 */
final class LocalClusterMember {
    /** The logger name differs from the class name, so that operators' existing log filters keep working. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.node.Life");

    /** Limits how long an unresponsive peer can delay this node's shutdown. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

    private final ClusterNodeDependencies components;
    private final RenewableIdentity identity;
    private final TransportFactory.Link link;
    private final ReplicatedLog log;
    private final AddressBook addressBook;
    private final boolean joining;
    private final RaftMemberEpochView members;
    private final Liveness liveness;
    private final StaleStateGuard guard;
    private final DiskStallHandler diskStalls;
    private final BrokenLinkHandler brokenLinks;
    private final StuckThreadHandler stuckThreads;
    private final PeerTransportNodeBus bus;
    private final UnacknowledgedFrameStore held;
    private final LeaderTracker leaders;
    private final NodeUpAnnouncer announcer;
    private final AddressSwapGuard swapGuard;
    private final MemberLocator locator;
    private final MemberViewCache memberView;
    private final StateNearlyFullLogger alarm;
    private final List<ListenerRegistration> subscriptions = new ArrayList<>();
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private volatile List<LogStatus.Member> configuration = List.of();
    private final CompletableFuture<Void> loaded;
    private volatile boolean closed;
    private volatile boolean hasServed;
    private List<AdmissionProtocol.Member> known = List.of();

    /** The feature level in the member list file. Unlike that of the state, it is known before the log is replayed. */
    private volatile int storedLevel;

    private LocalClusterMember(
            ClusterNodeDependencies components,
            RenewableIdentity identity,
            TransportFactory.Link link,
            ReplicatedLog log,
            AddressBook addressBook,
            boolean joining,
            RaftSuspension raftSuspension,
            StaleStateGuard guard,
            int storedLevel) {
        this.storedLevel = storedLevel;
        this.guard = guard;
        this.components = components;
        this.identity = identity;
        this.link = link;
        this.log = log;
        this.addressBook = addressBook;
        this.joining = joining;
        ClusterSettings settings = components.settings();
        // A member with another history must neither count as up nor supply stanzas, records or files.
        PeerTransport transport = new SuspendableTransport(link.transport(), log::hasDiverged);
        alarm = new StateNearlyFullLogger(components.state()::use);
        members = new RaftMemberEpochView(identity.node(), log, components.state());

        LeaseTiming lease =
                settings.lease().equals(LeaseTiming.LAN.lease()) ? LeaseTiming.LAN : LeaseTiming.of(settings.lease());
        long stateLimit = StateHeapEstimator.stateLimit(
                Runtime.getRuntime().maxMemory(), settings.placement().witness());
        announcer = new NodeUpAnnouncer(
                components.nodes(),
                components.tables(),
                () -> components.state().memberRowsChange(identity.node(), stateLimit, settings.placement()),
                components.state(),
                () -> record(identity.node(), components.settings()));
        swapGuard = new AddressSwapGuard(
                announcer,
                components.nodes(),
                components.state(),
                log,
                () -> record(identity.node(), components.settings()));
        EventLoop control = components.links().control();
        liveness = Liveness.start(
                transport.control(),
                log,
                members,
                swapGuard,
                lease,
                components.timers().on(control),
                control,
                components.loop());
        memberView = new MemberViewCache(
                identity.node(),
                () -> ClusterStatusBuilder.peers(components, this, log.status(), identity.node()),
                this::isUp,
                List.of(
                        log::members,
                        components.state()::members,
                        components.state()::memberRowsVersion,
                        components::settings,
                        guard::lastKnownPlacements,
                        liveness::serving));
        SiteTopology topology = new SiteTopology(
                identity.node(),
                settings.placement(),
                components.state(),
                new Sites(components.tables()),
                components.standbys(),
                liveness::roundTrip,
                liveness::appliedBy);
        log.setTopology(topology);
        if (settings.placement().witness()) {
            new WitnessDiscardReporter(topology, log::discardedEarly).start(components.timers(), () -> closed);
        }
        diskStalls = new DiskStallHandler(
                transport.control(), log, liveness, components.timers(), raftSuspension.newSwitch());
        brokenLinks = new BrokenLinkHandler(
                transport.control(),
                log,
                members,
                components.standbys(),
                liveness,
                components.timers(),
                control,
                raftSuspension.newSwitch());
        stuckThreads = new StuckThreadHandler(
                transport.control(),
                log,
                members,
                liveness,
                components.timers(),
                Stream.concat(components.links().watchedLoops().stream(), log.watchedThreads().stream())
                        .toList(),
                () -> components.standbys().acceptsReplicas(identity.node()) && !diskStalls.isStalled(identity.node()),
                raftSuspension.newSwitch());
        leaders = new LeaderTracker(
                components.timers(), identity.node(), liveness::wasPaused, components.listeners()::elected);
        bus = new PeerTransportNodeBus(
                new SuspendableTransport(transport, liveness::isLeaseInDoubt),
                members,
                liveness::epoch,
                components.state()::appliedIndex,
                components.timers(),
                components.metrics());
        held = new UnacknowledgedFrameStore(components.directories().current);
        bus.resume(held, components.files());
        components.bus().follow(bus);
        components.rpc().follow(transport);
        guard.start(log);
        locator = new MemberLocator(addressBook, transport.control(), log, liveness, this::contact, this::refresh);
        subscriptions.add(liveness.onServing(now -> {
            hasServed |= now;
            Liveness.Fence fence = liveness.fence();
            guard.serving(now, fence == null ? Duration.ZERO : fence.silence());
            refresh();
        }));
        subscriptions.add(liveness.onServing(components.serving()::set));
        subscriptions.add(liveness.onServing(now -> bus.checkEpochs()));
        subscriptions.add(log.onChange(this::changed));
        MemberEventReporter reporter = new MemberEventReporter(
                identity.node(),
                settings.name(),
                components.state(),
                liveness,
                diskStalls,
                brokenLinks,
                stuckThreads,
                components.listeners());
        DiskFullPeerNotifier.onReceived(transport, reporter::diskFull);
        subscriptions.add(liveness.onServing(reporter::serving));
        subscriptions.add(components.state().onNodes(reporter));
        subscriptions.add(components.tables().watch(MembershipMetadataTable.TABLE, (before, after) -> refresh()));
        subscriptions.add(components.state().onNodes(new MemberStatusListener() {
            @Override
            public void up(MemberRecord member, long epoch) {
                refresh();
                bus.checkEpochs();
            }

            @Override
            public void lost(MemberRecord member, long index) {
                bus.checkEpochs();
            }

            @Override
            public void gone(NodeId node) {
                refresh();
                bus.checkEpochs();
            }
        }));
        refresh();
        trackDivergence(log.status());
        loaded = log.load().toCompletableFuture();
    }

    /** Completes when the state has all that this node's disk knows to be committed. */
    CompletionStage<Void> whenLoaded() {
        return loaded;
    }

    /** Returns whether this member has had a quorum since it was opened. */
    boolean hasServed() {
        return hasServed;
    }

    /**
     * Returns whether {@code state} is one that the cluster has had during this node's membership. A node announces itself
     * after it has caught up, so a state without its record is only the beginning of the log.
     */
    boolean isMemberState(ClusterState state) {
        return hasServed || (loaded.isDone() && state.member(identity.node()) != null);
    }

    private AdmissionProtocol.Member contact() {
        ClusterSettings settings = components.settings();
        return new AdmissionProtocol.Member(identity.node(), settings.name(), settings.cluster(), settings.client());
    }

    private static MemberRecord record(NodeId self, ClusterSettings settings) {
        return new MemberRecord(self, settings.name(), settings.cluster(), settings.client());
    }

    /** Opens the identity and the log in the node's current cluster directory. */
    static CompletionStage<LocalClusterMember> open(
            ClusterNodeDependencies components,
            MembershipRequestHandler requests,
            ReplicatedLogFactory.Start startMode) {
        ClusterDataDirectorySwitcher directories = components.directories();
        RenewableIdentity identity;
        AddressBook addressBook;
        StaleStateGuard guard;
        ReplicatedLogFactory.Start start;
        int storedLevel;
        try {
            storedLevel = MemberListFile.level(directories.current);
            identity = new RenewableIdentity(NodeIdentity.load(directories.current));
            List<AdmissionProtocol.Member> listed = MemberListFile.read(directories.current);
            addressBook = new AddressBook(identity.node(), components.state(), components.tables(), listed);
            guard = new StaleStateGuard(
                    identity,
                    components.settings().placement(),
                    directories.current,
                    startMode == ReplicatedLogFactory.Start.RESUME && listed.size() > 1,
                    components.timers(),
                    components.files());
            if (startMode == ReplicatedLogFactory.Start.JOIN) {
                start = startMode;
            } else {
                start = directories.isBootstrapping()
                        ? ReplicatedLogFactory.Start.BOOTSTRAP
                        : ReplicatedLogFactory.Start.RESUME;
            }
        } catch (IOException unusable) {
            return CompletableFuture.failedFuture(unusable);
        }
        return components
                .links()
                .listen(identity, components.settings().bind(), new JoinDispatcher(requests, components.trust()))
                .thenCompose(link -> {
                    PeerTransport transport = link.transport();
                    transport.handle(
                            MembershipRequestHandler.FORWARDED_ADMISSION, (from, body) -> requests.relayed(body));
                    transport.handle(MembershipRequestHandler.REMOVE, (from, body) -> requests.remove(from));
                    transport.handle(MembershipRequestHandler.MOVED, requests::moved);
                    transport.handle(
                            ReplicatedLogFactory.HISTORY_SUBJECT,
                            (from, body) -> CompletableFuture.failedFuture(
                                    new ClusterUnavailableException("this node is opening its log")));
                    guard.listen(transport.control());
                    transport.requireLevel(storedLevel);
                    transport.addresses(
                            addressBook.addresses(addressBook.contacts(UnavailableReplicatedLog.INSTANCE.status())));
                    RaftSuspension raftSuspension = new RaftSuspension();
                    // The port opens on an event loop, which must not wait for the disk.
                    return CompletableFuture.supplyAsync(
                                    () -> components
                                            .engine()
                                            .open(
                                                    identity.node(),
                                                    directories.current.resolve("log"),
                                                    start,
                                                    new SuspendableTransport(
                                                            transport,
                                                            () -> raftSuspension.isOn() || guard.blocksRaft()),
                                                    components.state(),
                                                    components.settings().tuning(),
                                                    components
                                                            .timers()
                                                            .on(components
                                                                    .links()
                                                                    .control())),
                                    components.files())
                            .thenCompose(opening -> opening)
                            .thenApply(log -> new LocalClusterMember(
                                    components,
                                    identity,
                                    link,
                                    log,
                                    addressBook,
                                    start == ReplicatedLogFactory.Start.JOIN,
                                    raftSuspension,
                                    guard,
                                    storedLevel))
                            .thenApply(member -> {
                                member.locator.listen(requests);
                                return member;
                            })
                            .exceptionallyCompose(failure -> link.close()
                                    .handle((closed, second) -> failure)
                                    .thenCompose(CompletableFuture::failedFuture));
                });
    }

    /**
     * Handles a change of the log's status. It runs after every applied batch, so it must be cheap if the members have
     * not changed.
     */
    private void changed(LogStatus status) {
        leaders.update(status, liveness::sinceHeard);
        alarm.check();
        trackDivergence(status);
        if (!status.members().equals(configuration)) {
            configuration = status.members();
            refresh();
        }
    }

    private void trackDivergence(LogStatus status) {
        if (!log.divergences().isEmpty()) {
            guard.recordDivergence(true);
        } else if (guard.hasDiverged() && liveness.serving() && areAllUp(status)) {
            guard.recordDivergence(false);
        }
    }

    private boolean areAllUp(LogStatus status) {
        return status.members().stream()
                .allMatch(member -> member.id().equals(identity.node()) || liveness.up(member.id()));
    }

    private void refresh() {
        if (refreshing.compareAndSet(false, true)) {
            components.links().control().execute(this::refreshNow);
        }
    }

    /**
     * Updates the transport's address book and feature level, and the member list file. Runs on the control event loop,
     * where client work cannot delay it, because elections need the addresses.
     */
    private void refreshNow() {
        refreshing.set(false);
        guard.recordPlacements(components.state()::placementOf);
        if (liveness.serving()) {
            addressBook.dropRecordedHints();
        }
        LogStatus status = log.status();
        List<AdmissionProtocol.Member> contacts = addressBook.contacts(status);
        int level = MemberListFile.formatOf(level());
        if (closed || (contacts.equals(known) && level == storedLevel)) {
            return;
        }
        known = contacts;
        storedLevel = level;
        link.transport().requireLevel(level);
        link.transport().addresses(addressBook.addresses(contacts));
        if (!contacts.isEmpty()) {
            components.files().execute(() -> file(contacts, level));
        }
    }

    private void file(List<AdmissionProtocol.Member> contacts, int level) {
        if (closed) {
            return; // Write nothing after closing: the directory may belong to the node's next cluster by now.
        }
        try {
            MemberListFile.write(components.directories().current, contacts, level);
        } catch (IOException failure) {
            LOG.warn("cannot write the member list file; the previous list remains in use: {}", failure.getMessage());
        }
    }

    NodeId self() {
        return identity.node();
    }

    /** See {@link org.trestle.cluster.api.Cluster#level}. */
    int level() {
        return Math.max(storedLevel, components.state().level());
    }

    String caFingerprint() {
        return CertificateFingerprint.of(identity.authorities().get(0));
    }

    /** Returns the credential that this node presents to its peers. */
    TlsCredential credential() {
        NodeIdentity now = identity.current();
        List<X509Certificate> chain = new ArrayList<>(List.of(now.certificate()));
        chain.addAll(now.authorities());
        return new TlsCredential(now.key(), chain);
    }

    NodeIdentity identity() {
        return identity.current();
    }

    void use(NodeIdentity renewed) {
        identity.set(renewed);
        link.transport().renew(renewed);
    }

    ReplicatedLog log() {
        return log;
    }

    PeerTransport transport() {
        return link.transport();
    }

    StaleStateGuard guard() {
        return guard;
    }

    /** Returns a member's placement. The tables of a node that has started without a quorum may not have it. */
    Placement placementOf(NodeId member) {
        Placement recorded = components.state().placementOf(member);
        Placement stored = guard.lastKnownPlacements().getOrDefault(member, Placement.NONE);
        return liveness.serving() || stored.equals(Placement.NONE) ? recorded : stored;
    }

    /** See {@link org.trestle.cluster.api.ClusterStatus.Peer#up}. */
    boolean isUp(NodeId member) {
        // A member with another history cannot be part of a quorum, however recently it was heard from.
        return member.equals(self()) ? !liveness.isWithdrawn() : liveness.up(member) && !log.hasDiverged(member);
    }

    MemberView memberView() {
        return memberView.get();
    }

    Liveness liveness() {
        return liveness;
    }

    BrokenLinkHandler brokenLinks() {
        return brokenLinks;
    }

    StuckThreadHandler stuckThreads() {
        return stuckThreads;
    }

    DiskStallHandler diskStalls() {
        return diskStalls;
    }

    /** Returns whether the other members may have an outdated name or address for this node. */
    boolean moved(AdmissionProtocol.Member now) {
        AdmissionProtocol.@Nullable Member known = addressBook.recorded(identity.node());
        return known != null && !known.equals(now);
    }

    MemberLocator locator() {
        return locator;
    }

    /** See {@link org.trestle.cluster.api.MachineRecovery#relocate}. */
    CompletionStage<Set<NodeId>> relocate(Map<NodeId, NodeAddress> addresses) {
        addressBook.addHints(addresses);
        return CompletableFuture.runAsync(this::refreshNow, components.links().control())
                .thenCompose(refreshed -> locator.probe(addresses));
    }

    /** Returns the running clones of the members, or only this node if it is one. */
    List<Clone> clones() {
        return link.transport().isClone()
                ? List.of(new Clone(
                        identity.node(), components.settings().cluster().host()))
                : link.transport().clones();
    }

    /** Returns whether this node joined its current cluster, as opposed to creating it. */
    boolean joining() {
        return joining;
    }

    /** Describes a takeover, a stalled disk, a stuck thread, or why this node and its cluster reject each other. Otherwise returns an empty string. */
    String problem() {
        String takeover = guard.notice();
        if (takeover != null) {
            return takeover;
        }
        String stall = diskStalls.notice();
        if (stall != null) {
            return stall;
        }
        String stuck = stuckThreads.notice();
        if (stuck != null) {
            return stuck;
        }
        String swap = liveness.serving() ? null : swapGuard.problem();
        if (swap != null) {
            return swap;
        }
        String clock = link.transport().trustProblem();
        return clock == null ? announcer.rejection() : clock;
    }

    void keepSessionsAfterFencing(boolean keep) {
        announcer.keepSessions(keep);
    }

    @Nullable
    DialFailure dialFailure(NodeId member) {
        return link.transport().dialFailure(member);
    }

    LeaderTracker leaders() {
        return leaders;
    }

    AddressBook addressBook() {
        return addressBook;
    }

    /** Waits for frames in flight to be acknowledged, fences the node, and stops it. The state is empty afterwards. */
    CompletionStage<Void> close() {
        closed = true;
        guard.close();
        return bus.settled(DRAIN_TIMEOUT).thenComposeAsync(settled -> stop(), components.loop());
    }

    private CompletionStage<Void> stop() {
        subscriptions.forEach(ListenerRegistration::close);
        components.loop().execute(() -> components.serving().set(false));
        liveness.close();
        components.rpc().follow(null);
        // Close the bus after the log, because stanzas that the closing log rejects are handed to the bus, which saves
        // them.
        return log.close()
                .handle((closed, failure) -> bus.close(held, components.files()))
                .thenCompose(stage -> stage)
                .handle((kept, failure) -> {
                    components.bus().follow(null);
                    return link.close();
                })
                .thenCompose(stage -> stage)
                .thenRun(() -> components.state().reset());
    }

    /** Dispatches the requests of joining nodes. */
    private record JoinDispatcher(MembershipRequestHandler requests, TrustBundleStore trust)
            implements TransportFactory.JoinHandler {
        @Override
        public List<String> subjects() {
            return List.of(
                    AdmissionProtocol.SUBJECT,
                    TableDiffProtocol.SUBJECT,
                    MembershipRequestHandler.STATUS_QUERY,
                    MembershipRequestHandler.CLUSTERED,
                    PeerDiscovery.SUBJECT,
                    RivalClusters.SUBJECT,
                    TakeoverNotice.SUBJECT);
        }

        @Override
        public boolean open() {
            return requests.expectsNonMembers();
        }

        @Override
        public CompletionStage<byte[]> answer(String subject, byte[] body, byte[] binding, boolean trusted) {
            return switch (subject) {
                case AdmissionProtocol.SUBJECT ->
                    requests.isTrusted(body, binding, trusted)
                            .thenCompose(known -> requests.handleAdmission(body, binding, known));
                case TableDiffProtocol.SUBJECT ->
                    requests.isTrusted(body, binding, trusted)
                            .thenCompose(known -> requests.compare(body, binding, known));
                case PeerDiscovery.SUBJECT -> requests.handleDiscovery(body, binding);
                case MembershipRequestHandler.CLUSTERED -> requests.clustered(trusted);
                case TakeoverNotice.SUBJECT -> requests.handleTakeoverNotice(body);
                case RivalClusters.SUBJECT -> requests.handleRivalQuery();
                default -> requests.handleStatusQuery(body);
            };
        }
    }
}
