package org.trestle.node.turn;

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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.Ending;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Role;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.api.Witness;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.cluster.time.Timers;
import org.trestle.turn.credentials.CredentialBook;
import org.trestle.turn.credentials.Issued;
import org.trestle.turn.credentials.SharedKey;
import org.trestle.turn.policy.RelayedPorts;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.stun.TransportAddress;
import org.trestle.xmpp.feature.ExternalServices;
import org.trestle.xmpp.feature.ExternalServices.Login;
import org.trestle.xmpp.feature.ExternalServices.Service;

/**
 * Tracks the relays of the cluster. It announces this node's relay to the other nodes and offers the usable relays to
 * clients. A relay is usable if its node is up and it accepts allocations. The view is refreshed periodically and
 * whenever a node or a table changes. Thread-safe.
 */
public final class ClusterRelays implements ExternalServices, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ClusterRelays.class);
    private static final Duration LOOK = Duration.ofSeconds(4);

    /**
     * The delay between a change and the refresh. It lets all components of this node see the change, and batches
     * several changes.
     */
    private static final Duration SOON = Duration.ofMillis(100);

    /** The change in load, in percentage points, that triggers a new announcement. */
    private static final int MUCH = 10;

    /** The load below which this node's relay is listed first, because it is the nearest one. */
    private static final int FULL = 90;

    private final Cluster cluster;
    private final TaskMonitor announcements;
    private final TurnTables tables;
    private final Timers timers;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean telling = new AtomicBoolean();
    private final AtomicInteger writesWanted = new AtomicInteger();
    private final AtomicBoolean looking = new AtomicBoolean();
    private volatile Supplier<@Nullable RelayAddress> own = () -> null;
    private volatile boolean open = true;
    private volatile Subscription members = () -> {};
    private volatile Subscription rows = () -> {};
    private volatile Subscription serving = () -> {};
    private volatile List<Known> known = List.of();
    private volatile List<Service> services = List.of();
    private volatile Set<Integer> retired = Set.of();

    /** A relay, its node's name, and whether that node is up. */
    public record Known(RelayAddress relay, String name, boolean alive) {}

    /**
     * The names of a relay. A name is empty if there is none.
     *
     * @param certificate a name that its certificate covers
     * @param tlsHost the name advertised to TLS clients
     */
    public record Names(String certificate, String tlsHost) {}

    public ClusterRelays(Cluster cluster, TurnTables tables, Timers timers, MeterRegistry registry) {
        this.announcements = new TaskMonitor("relay-announcement", registry);
        this.cluster = cluster;
        this.tables = tables;
        this.timers = timers;
    }

    /**
     * Starts tracking the relays.
     *
     * @param names supplies the current names of this node's relay
     */
    public void begin(Supplier<@Nullable NodeRelay> relay, BooleanSupplier isDraining, Supplier<Names> names) {
        begin(() -> {
            NodeRelay running = relay.get();
            return running == null ? null : address(running, !isDraining.getAsBoolean(), names.get());
        });
    }

    /** @param mine supplies the current announcement of this node's relay, or null while it is not running */
    void begin(Supplier<@Nullable RelayAddress> mine) {
        own = mine;
        look();
        rows = tables.onChange(this::lookSoon);
        serving = cluster.onServing(serves -> lookSoon());
        members = cluster.observe(new Witness() {
            @Override
            public void began(NodeId node, String name, long epoch) {
                lookSoon();
            }

            @Override
            public void ended(NodeId node, String name, long epoch, Ending why, Duration ago) {
                lookSoon();
            }
        });
    }

    private void lookSoon() {
        if (looking.compareAndSet(false, true)) {
            timers.after(SOON, () -> {
                looking.set(false);
                lookNow();
            });
        }
    }

    private RelayAddress address(NodeRelay relay, boolean taking, Names names) {
        RelayPlan plan = relay.plan();
        String host = NetUtil.toAddressString(plan.reached());
        return new RelayAddress(
                cluster.self(),
                host,
                plan.port(),
                plan.tlsPort(),
                plan.sharedPort(),
                taking,
                plan.config().relayPorts(),
                names.certificate(),
                names.tlsHost(),
                relay.load());
    }

    private void look() {
        if (open) {
            timers.after(LOOK, this::look);
            lookNow();
        }
    }

    private void lookNow() {
        refresh();
        if (open && cluster.serving()) {
            tell();
        }
    }

    /** Reloads the tables and the membership, and notifies listeners if clients need an update. */
    void refresh() {
        Map<NodeId, ClusterStatus.Peer> peers = new HashMap<>();
        cluster.status().peers().forEach(peer -> peers.put(peer.id(), peer));
        List<RelayAddress> relays = new ArrayList<>(tables.relays());
        // The stored row of this node's relay may be stale.
        relays.removeIf(relay -> relay.node().equals(cluster.self()));
        RelayAddress mine = own.get();
        if (mine != null) {
            relays.add(mine);
        }
        List<Known> fresh = new ArrayList<>();
        for (RelayAddress relay : relays) {
            ClusterStatus.Peer peer = peers.get(relay.node());
            boolean alive = relay.node().equals(cluster.self()) || (peer != null && peer.up());
            fresh.add(new Known(relay, peer == null ? relay.node().value() : peer.name(), alive));
        }
        fresh.sort(Comparator.comparing((Known each) -> !isNearest(each))
                .thenComparing(each -> each.relay().load())
                .thenComparing(each -> each.relay().node()));
        known = List.copyOf(fresh);
        List<Service> before = services;
        Set<Integer> retiredBefore = retired;
        List<Service> now = new ArrayList<>();
        usable().forEach(relay -> describe(relay, now));
        services = List.copyOf(now);
        retired = retiredKeys();
        boolean others = !new HashSet<>(before).equals(new HashSet<>(now));
        if (others || !retiredBefore.containsAll(retired)) {
            listeners.forEach(Runnable::run);
        }
    }

    private boolean isNearest(Known each) {
        return each.relay().node().equals(cluster.self()) && each.relay().load() < FULL;
    }

    private Set<Integer> retiredKeys() {
        Set<Integer> epochs = new HashSet<>();
        CredentialBook book = tables.book();
        book.keys().stream()
                .filter(key -> !key.valid() || !book.timeLimited())
                .map(SharedKey::epoch)
                .forEach(epochs::add);
        return epochs;
    }

    private static void describe(RelayAddress relay, List<Service> into) {
        into.add(new Service("turn", "udp", relay.host(), relay.port()));
        into.add(new Service("turn", "tcp", relay.host(), relay.port()));
        if (relay.tlsPort() != 0) {
            into.add(new Service("turns", "tcp", relay.secured(), relay.tlsPort()));
        }
        if (relay.sharedPort() != 0) {
            into.add(new Service("turns", "tcp", relay.secured(), relay.sharedPort()));
        }
        into.add(new Service("stun", "udp", relay.host(), relay.port()));
    }

    /**
     * Applies a change of this node's relay locally at once and announces it. Completes when the other nodes can read
     * the change, or immediately if it cannot be committed now; the announcement is then retried later.
     */
    public CompletionStage<Void> changed() {
        refresh();
        RelayAddress wanted = own.get();
        if (!cluster.serving()) {
            return CompletableFuture.completedFuture(null);
        }
        return (wanted == null ? tables.withdraw(cluster.self()) : tables.announce(wanted)).exceptionally(failed -> {
            log.debug("announcing the relay to the cluster failed; will retry: {}", failed.getMessage());
            return null;
        });
    }

    /** Updates this node's row if it is out of date, and removes the rows of nodes that are no longer members. */
    private void tell() {
        int wantedBefore = writesWanted.get();
        NodeId self = cluster.self();
        RelayAddress wanted = own.get();
        RelayAddress written = tables.relays().stream()
                .filter(relay -> relay.node().equals(self))
                .findFirst()
                .orElse(null);
        if (wanted != null && (written == null || differs(wanted, written))) {
            once(() -> tables.announce(wanted));
        } else if (wanted == null && written != null) {
            once(() -> tables.withdraw(self));
        } else if (cluster.status().role() == Role.LEADER) {
            Set<NodeId> members = new HashSet<>();
            cluster.status().peers().forEach(peer -> members.add(peer.id()));
            tables.relays().stream()
                    .map(RelayAddress::node)
                    .filter(node -> !members.contains(node))
                    .findFirst()
                    .ifPresent(node -> once(() -> tables.withdraw(node)));
        }
        if (tables.book().keys().isEmpty()) {
            once(() -> tables.ensureKey(timers.now()));
        }
        if (writesWanted.get() == wantedBefore) {
            announcements.succeeded();
        }
    }

    private void once(Supplier<CompletionStage<Void>> write) {
        writesWanted.incrementAndGet();
        if (telling.compareAndSet(false, true)) {
            announcements.watch(write.get()).whenComplete((done, failed) -> telling.set(false));
        }
    }

    private static boolean differs(RelayAddress wanted, RelayAddress written) {
        return Math.abs(wanted.load() - written.load()) >= MUCH
                || !wanted.equals(new RelayAddress(
                        written.node(),
                        written.host(),
                        written.port(),
                        written.tlsPort(),
                        written.sharedPort(),
                        written.taking(),
                        written.relayPorts(),
                        written.certificateName(),
                        written.tlsHost(),
                        wanted.load()));
    }

    /** Returns all currently known relays, with this node's relay first. */
    public List<Known> all() {
        refresh();
        return known;
    }

    /** Returns the names, or otherwise the addresses, at which clients reach the other nodes that are up. */
    public List<String> otherNodes() {
        return known.stream()
                .filter(each -> each.alive() && !each.relay().node().equals(cluster.self()))
                .map(each -> each.relay().secured())
                .toList();
    }

    private List<RelayAddress> usable() {
        return known.stream()
                .filter(each -> each.alive() && each.relay().taking())
                .map(Known::relay)
                .toList();
    }

    /** Returns the addresses and port ranges of the cluster's relays. */
    public List<RelayedPorts> relayedPorts() {
        List<RelayedPorts> ports = new ArrayList<>();
        for (Known each : known) {
            InetAddress address =
                    NetUtil.createInetAddressFromIpAddressString(each.relay().host());
            if (address != null) {
                TurnConfig.PortRange range = each.relay().relayPorts();
                ports.add(new RelayedPorts(address, range.first(), range.last()));
            }
        }
        return ports;
    }

    /** Returns the least loaded relay of another node for a client, or null if there is none. */
    public @Nullable TransportAddress alternateFor(FiveTuple client) {
        return alternate(client, Integer.MAX_VALUE);
    }

    /**
     * Like {@link #alternateFor}, but excludes relays that are nearly full, so that clients are not redirected back and
     * forth.
     */
    public @Nullable TransportAddress withRoomFor(FiveTuple client) {
        return alternate(client, FULL);
    }

    private @Nullable TransportAddress alternate(FiveTuple client, int below) {
        for (RelayAddress relay : usable()) {
            InetAddress host = NetUtil.createInetAddressFromIpAddressString(relay.host());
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
                .map(Known::relay)
                .filter(relay ->
                        relay.host().equals(host) && !relay.certificateName().isEmpty())
                .map(RelayAddress::certificateName)
                .findFirst()
                .orElse(null);
    }

    private boolean isShared(FiveTuple client) {
        RelayAddress mine = own.get();
        return mine != null && mine.sharedPort() == client.server().port();
    }

    @Override
    public List<Service> services() {
        return services;
    }

    @Override
    public @Nullable Login login(String name) {
        return login(name, tables.lifetime());
    }

    /** Issues credentials for {@code name} with the given lifetime, or returns null if none can be issued now. */
    public @Nullable Login login(String name, Duration lifetime) {
        Issued issued = tables.book().issue(name, lifetime, timers.now());
        return issued == null ? null : new Login(issued.username(), issued.password(), issued.expires());
    }

    @Override
    public Subscription onChange(Runnable changed) {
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
