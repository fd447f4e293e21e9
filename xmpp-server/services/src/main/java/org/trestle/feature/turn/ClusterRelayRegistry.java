package org.trestle.feature.turn;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.Principal;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Sites;
import org.trestle.runtime.ports.NodePublicHostnameStore;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.NatBypassRoutePlanner;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.turn.policy.RelayAddressAndPortRange;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Login;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;

/**
 * Tracks the relays of the cluster. It announces this node's relay to the other nodes and offers the usable relays to
 * clients. A relay is usable if its node is up and it accepts allocations. The view is refreshed periodically and
 * whenever a node or a table changes. Thread-safe.
 */
public final class ClusterRelayRegistry implements ExtDiscoServiceProvider, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ClusterRelayRegistry.class);
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(4);

    /**
     * The delay between a change in the cluster and the reload of the list of relays. The delay gives the rest of this
     * node time to see the change, and lets one reload cover several changes.
     */
    private static final Duration REFRESH_DELAY = Duration.ofMillis(100);

    /** The change in load, in percentage points, that triggers a new announcement. */
    private static final int LOAD_CHANGE_PERCENT = 10;

    /**
     * The load in percent at which a relay counts as nearly full. While this node's relay is below this load, it is
     * offered to clients first, because it is the nearest one.
     */
    private static final int FULL_LOAD_PERCENT = 90;

    private final Cluster cluster;
    private final BackgroundTaskHealth announcements;
    private final ReplicatedTurnCredentialStore tables;
    private final Timers timers;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean announcing = new AtomicBoolean();
    private final AtomicInteger writesWanted = new AtomicInteger();
    private final AtomicBoolean refreshScheduled = new AtomicBoolean();
    private volatile Supplier<@Nullable AdvertisedRelayStatus> own = () -> null;
    private volatile Supplier<@Nullable EmbeddedTurnRelay> ownRelay = () -> null;
    private volatile boolean open = true;
    private volatile ListenerRegistration members = () -> {};
    private volatile ListenerRegistration rows = () -> {};
    private volatile ListenerRegistration serving = () -> {};
    private volatile List<KnownRelay> known = List.of();
    private volatile Set<InetAddress> advertised = Set.of();
    private volatile List<Offer> offers = List.of();
    private volatile Set<Integer> retired = Set.of();

    /** A relay, its node's name, and whether that node is up. */
    public record KnownRelay(AdvertisedRelayStatus relay, String name, boolean alive) {}

    /**
     * The names of a relay. A name is empty if there is none.
     *
     * @param certificate a name that its certificate covers
     * @param tlsHost the name advertised to TLS clients
     */
    public record Names(String certificate, String tlsHost) {}

    public ClusterRelayRegistry(
            Cluster cluster, ReplicatedTurnCredentialStore tables, Timers timers, MeterRegistry registry) {
        this.announcements = new BackgroundTaskHealth("relay-announcement", registry);
        this.cluster = cluster;
        this.tables = tables;
        this.timers = timers;
    }

    /**
     * Starts tracking the relays.
     *
     * @param names supplies the current names of this node's relay
     * @param clusterAddresses supplies the addresses at which the other nodes reach this node
     */
    public void begin(
            Supplier<@Nullable EmbeddedTurnRelay> relay,
            BooleanSupplier isDraining,
            Supplier<Names> names,
            Supplier<Set<InetAddress>> clusterAddresses) {
        ownRelay = relay;
        begin(() -> {
            EmbeddedTurnRelay running = relay.get();
            return running == null
                    ? null
                    : address(running, !isDraining.getAsBoolean(), names.get(), clusterAddresses.get());
        });
    }

    /**
     * Starts tracking the relays.
     *
     * @param ownAnnouncement supplies the current announcement of this node's relay, or null while it is not running
     */
    void begin(Supplier<@Nullable AdvertisedRelayStatus> ownAnnouncement) {
        own = ownAnnouncement;
        poll();
        rows = tables.onChange(this::scheduleRefresh);
        serving = cluster.onServing(serves -> scheduleRefresh());
        members = cluster.observe(new ClusterListener() {
            @Override
            public void nodeUp(NodeId node, String name, long epoch) {
                scheduleRefresh();
            }

            @Override
            public void nodeDown(NodeId node, String name, long epoch, NodeDownReason reason, Duration ago) {
                scheduleRefresh();
            }
        });
    }

    private void scheduleRefresh() {
        if (refreshScheduled.compareAndSet(false, true)) {
            timers.after(REFRESH_DELAY, () -> {
                refreshScheduled.set(false);
                refreshAndAnnounce();
            });
        }
    }

    private AdvertisedRelayStatus address(
            EmbeddedTurnRelay relay, boolean accepting, Names names, Set<InetAddress> clusterAddresses) {
        RelayAddressPlan plan = relay.plan();
        String host = NetUtil.toAddressString(plan.advertisedAddress());
        return new AdvertisedRelayStatus(
                cluster.self(),
                host,
                plan.advertisedPort(),
                plan.advertisedTlsPort(),
                plan.advertisedSharedPort(),
                accepting,
                plan.config().relayPorts(),
                names.certificate(),
                names.tlsHost(),
                relay.load(),
                NatBypassRoutePlanner.directHost(plan, clusterAddresses),
                plan.ipv6Host());
    }

    private void poll() {
        if (open) {
            timers.after(REFRESH_INTERVAL, this::poll);
            refreshAndAnnounce();
        }
    }

    private void refreshAndAnnounce() {
        refresh();
        if (open && cluster.serving()) {
            announce();
        }
    }

    /** Reloads the tables and the membership, and notifies listeners if clients need an update. */
    void refresh() {
        Map<NodeId, MemberView.Member> peers = new HashMap<>();
        cluster.members().all().forEach(peer -> peers.put(peer.id(), peer));
        List<AdvertisedRelayStatus> relays = new ArrayList<>(tables.relays());
        // Replace this node's entry from the replicated table, which may be stale, with the current state of its relay.
        relays.removeIf(relay -> relay.node().equals(cluster.self()));
        AdvertisedRelayStatus ownAnnouncement = own.get();
        if (ownAnnouncement != null) {
            relays.add(ownAnnouncement);
        }
        Sites sites = cluster.sites();
        List<KnownRelay> fresh = new ArrayList<>();
        for (AdvertisedRelayStatus relay : relays) {
            MemberView.Member peer = peers.get(relay.node());
            boolean alive = relay.node().equals(cluster.self()) || (peer != null && peer.up());
            fresh.add(new KnownRelay(relay, peer == null ? relay.node().value() : peer.name(), alive));
        }
        fresh.sort(Comparator.comparing((KnownRelay each) -> !isNearest(each))
                .thenComparing(each -> each.relay().load() >= FULL_LOAD_PERCENT)
                .thenComparing(each -> each.relay().node(), sites.nearestTo(sites.siteOf(cluster.self())))
                .thenComparingInt(each -> each.relay().load())
                .thenComparing(each -> each.relay().node()));
        known = List.copyOf(fresh);
        advertised =
                relayedPorts().stream().map(RelayAddressAndPortRange::address).collect(Collectors.toUnmodifiableSet());
        EmbeddedTurnRelay running = ownRelay.get();
        if (running != null && ownAnnouncement != null) {
            running.setRoutesToOthers(NatBypassRoutePlanner.toOthers(ownAnnouncement, relays));
        }
        List<Service> before = services();
        Set<Integer> retiredBefore = retired;
        offers = usable().stream()
                .flatMap(relay ->
                        describe(relay).stream().map(service -> new Offer(service, sites.siteOf(relay.node()))))
                .toList();
        List<Service> now = services();
        retired = retiredKeys();
        boolean others = !new HashSet<>(before).equals(new HashSet<>(now));
        if (others || !retiredBefore.containsAll(retired)) {
            listeners.forEach(Runnable::run);
        }
    }

    private boolean isNearest(KnownRelay each) {
        return each.relay().node().equals(cluster.self()) && each.relay().load() < FULL_LOAD_PERCENT;
    }

    private Set<Integer> retiredKeys() {
        Set<Integer> epochs = new HashSet<>();
        CredentialSnapshot credentials = tables.credentials();
        credentials.keys().stream()
                .filter(key -> !key.valid() || !credentials.timeLimited())
                .map(TurnRestSharedSecret::epoch)
                .forEach(epochs::add);
        return epochs;
    }

    private static List<Service> describe(AdvertisedRelayStatus relay) {
        List<Service> into = new ArrayList<>();
        into.add(new Service("turn", "udp", relay.host(), relay.port()));
        into.add(new Service("turn", "tcp", relay.host(), relay.port()));
        if (relay.tlsPort() != 0) {
            into.add(new Service("turns", "tcp", relay.hostForTls(), relay.tlsPort()));
        }
        if (relay.sharedPort() != 0 && relay.sharedPort() != relay.tlsPort()) {
            into.add(new Service("turns", "tcp", relay.hostForTls(), relay.sharedPort()));
        }
        into.add(new Service("stun", "udp", relay.host(), relay.port()));
        return Service.withIpv6(into, relay.host(), relay.ipv6Host());
    }

    /**
     * Updates the local list of relays after this node's relay has changed, and announces the change to the cluster.
     * The stage completes when the other nodes can read the announcement. If the commit fails, the stage still
     * completes normally, and the announcement is retried later.
     */
    public CompletionStage<Void> changed() {
        refresh();
        AdvertisedRelayStatus wanted = own.get();
        if (!cluster.serving()) {
            return CompletableFuture.completedFuture(null);
        }
        return (wanted == null ? tables.withdraw(cluster.self()) : tables.announce(wanted)).exceptionally(failed -> {
            log.debug("announcing the relay to the cluster failed; will retry: {}", failed.getMessage());
            return null;
        });
    }

    /**
     * Updates this node's row in the replicated table of relays if it is out of date, and removes the rows of nodes
     * that are no longer members.
     */
    private void announce() {
        int wantedBefore = writesWanted.get();
        NodeId self = cluster.self();
        AdvertisedRelayStatus wanted = own.get();
        AdvertisedRelayStatus written = tables.relays().stream()
                .filter(relay -> relay.node().equals(self))
                .findFirst()
                .orElse(null);
        if (wanted != null && (written == null || differs(wanted, written))) {
            once(() -> tables.announce(wanted));
        } else if (wanted == null && written != null) {
            once(() -> tables.withdraw(self));
        } else if (cluster.status().role() == NodeRole.LEADER) {
            Set<NodeId> members = new HashSet<>();
            cluster.members().all().forEach(peer -> members.add(peer.id()));
            tables.relays().stream()
                    .map(AdvertisedRelayStatus::node)
                    .filter(node -> !members.contains(node))
                    .findFirst()
                    .ifPresent(node -> once(() -> tables.withdraw(node)));
        }
        if (tables.credentials().keys().isEmpty()) {
            once(() -> tables.ensureKey(timers.now()));
        }
        if (writesWanted.get() == wantedBefore) {
            announcements.succeeded();
        }
    }

    private void once(Supplier<CompletionStage<Void>> write) {
        writesWanted.incrementAndGet();
        if (announcing.compareAndSet(false, true)) {
            announcements.watch(write.get()).whenComplete((done, failed) -> announcing.set(false));
        }
    }

    private static boolean differs(AdvertisedRelayStatus wanted, AdvertisedRelayStatus written) {
        return Math.abs(wanted.load() - written.load()) >= LOAD_CHANGE_PERCENT
                || !wanted.equals(new AdvertisedRelayStatus(
                        written.node(),
                        written.host(),
                        written.port(),
                        written.tlsPort(),
                        written.sharedPort(),
                        written.accepting(),
                        written.relayPorts(),
                        written.certificateName(),
                        written.tlsHost(),
                        wanted.load(),
                        written.directHost(),
                        written.ipv6Host()));
    }

    /** Returns all currently known relays, with this node's relay first, and then those of its site. */
    public List<KnownRelay> all() {
        refresh();
        return known;
    }

    /**
     * Returns the client-facing host of each other node that is up and has a relay: the node's public name, or else the
     * host of its relay. The nodes of this site are first.
     */
    public List<String> otherNodes() {
        NodePublicHostnameStore names = new NodePublicHostnameStore(cluster);
        return known.stream()
                .filter(each -> each.alive() && !each.relay().node().equals(cluster.self()))
                .map(each -> Objects.requireNonNullElse(
                        names.of(each.relay().node()), each.relay().hostForTls()))
                .toList();
    }

    private List<AdvertisedRelayStatus> usable() {
        return known.stream()
                .filter(each -> each.alive() && each.relay().accepting())
                .map(KnownRelay::relay)
                .toList();
    }

    /** Returns the addresses that the cluster's relays advertise. Does not block. */
    public Set<InetAddress> advertisedAddresses() {
        return advertised;
    }

    /** Returns the addresses and port ranges of the cluster's relays. */
    public List<RelayAddressAndPortRange> relayedPorts() {
        List<RelayAddressAndPortRange> ports = new ArrayList<>();
        for (KnownRelay each : known) {
            InetAddress address =
                    NetUtil.createInetAddressFromIpAddressString(each.relay().host());
            if (address != null) {
                TurnConfig.PortRange range = each.relay().relayPorts();
                ports.add(new RelayAddressAndPortRange(address, range.first(), range.last()));
            }
        }
        return ports;
    }

    /** Returns the least loaded relay of another node for a client, in this site if possible, or null if there is none. */
    public @Nullable TransportAddress alternateFor(FiveTuple client) {
        return alternate(client, Integer.MAX_VALUE);
    }

    /**
     * Like {@link #alternateFor}, but excludes relays that are nearly full, so that clients are not redirected back and
     * forth.
     */
    public @Nullable TransportAddress withRoomFor(FiveTuple client) {
        return alternate(client, FULL_LOAD_PERCENT);
    }

    private @Nullable TransportAddress alternate(FiveTuple client, int below) {
        for (AdvertisedRelayStatus relay : usable()) {
            InetAddress host = NetUtil.createInetAddressFromIpAddressString(
                    client.client().isIpv4() || relay.ipv6Host().isEmpty() ? relay.host() : relay.ipv6Host());
            int port = relay.portFor(client.transport(), isShared(client));
            if (host == null
                    || port == 0
                    || relay.load() >= below
                    || relay.node().equals(cluster.self())) {
                continue;
            }
            TransportAddress address = TransportAddress.of(host, port);
            if (address.isIpv4() == client.client().isIpv4()) {
                return address;
            }
        }
        return null;
    }

    /** Returns a name that the certificate of the relay at {@code alternate} covers, or null if none is known. */
    public @Nullable String nameAt(TransportAddress alternate) {
        String host = NetUtil.toAddressString(alternate.socketAddress().getAddress());
        return known.stream()
                .map(KnownRelay::relay)
                .filter(relay -> (relay.host().equals(host) || relay.ipv6Host().equals(host))
                        && !relay.certificateName().isEmpty())
                .map(AdvertisedRelayStatus::certificateName)
                .findFirst()
                .orElse(null);
    }

    /** A PROXY header names the advertised port, while a port mapping leaves the local one. */
    private boolean isShared(FiveTuple client) {
        AdvertisedRelayStatus ownAnnouncement = own.get();
        EmbeddedTurnRelay running = ownRelay.get();
        int port = client.server().port();
        return (ownAnnouncement != null && ownAnnouncement.sharedPort() == port)
                || (running != null && running.plan().sharedPort() == port);
    }

    @Override
    public List<Service> services() {
        return offers.stream().map(Offer::service).toList();
    }

    @Override
    public List<Offer> offers(@Nullable String edge, String site) {
        if (site.isEmpty() || site.equals(cluster.sites().siteOf(cluster.self()))) {
            return offers;
        }
        return offers.stream()
                .sorted(Comparator.comparing(offer -> !site.equals(offer.site())))
                .toList();
    }

    @Override
    public @Nullable Login login(String name) {
        return login(name, tables.lifetime());
    }

    /** Issues credentials for {@code name} with the given lifetime, or returns null if none can be issued now. */
    public @Nullable Login login(String name, Duration lifetime) {
        return login(name, "", Principal.SERVER, lifetime);
    }

    @Override
    public Logins logins(String name, String loginReference, Principal payer) {
        Login all = login(name, loginReference, payer, tables.lifetime());
        return service -> all;
    }

    private @Nullable Login login(String name, String loginReference, Principal payer, Duration lifetime) {
        CredentialSnapshot credentials = tables.credentials();
        IssuedCredentials issued =
                credentials.issue(name, loginReference, credentials.shareOf(payer), lifetime, timers.now());
        return issued == null ? null : new Login(issued.username(), issued.password(), issued.expires());
    }

    @Override
    public ListenerRegistration onChange(Runnable changed) {
        listeners.add(changed);
        return () -> listeners.remove(changed);
    }

    @Override
    public void close() {
        open = false;
        members.close();
        rows.close();
        serving.close();
    }
}
