package org.trestle.runtime.relay;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.text.Plurals;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkReader;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.RevokedLogins;
import org.trestle.turn.credentials.SnapshotCredentialLookup;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.journal.RelayUsage;
import org.trestle.turn.net.NetCounters;
import org.trestle.turn.net.RelayServer;
import org.trestle.turn.net.TurnTls;
import org.trestle.turn.policy.AccountQuotas;
import org.trestle.turn.policy.PeerRules;
import org.trestle.turn.policy.RelayAddressAndPortRange;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.AlternateServers;
import org.trestle.turn.relay.NatBypassRoute;
import org.trestle.turn.relay.NatBypassRoutes;
import org.trestle.turn.relay.NonceSecret;
import org.trestle.turn.relay.PortPool;
import org.trestle.turn.relay.Relay;
import org.trestle.turn.relay.RelayClock;
import org.trestle.turn.relay.RelayCounters;
import org.trestle.turn.relay.RelaySettings;

/** The TURN relay that runs in this process, with the addresses and ports of a {@link RelayAddressPlan}. Thread-safe. */
public final class EmbeddedTurnRelay {
    private static final Logger log = LoggerFactory.getLogger(EmbeddedTurnRelay.class);

    /** Bounds the former addresses of relayed ports, which a changing public address would accumulate. */
    private static final int MAX_RELAYED_ADDRESSES = 16;

    private final RelayServer server;
    private final Dependencies dependencies;
    private final RelayCapacity capacity;
    private final AccountQuotas quotas;
    private final PortPool ports;
    private final PeerRules peers;
    private volatile Placement placement;
    private volatile HostNetwork network;
    private volatile List<NatBypassRoute> routesToOthers = List.of();

    /**
     * The current addresses of the relay.
     *
     * @param relayed the addresses on which the relay has had relayed ports, the newest first. Former addresses stay in
     *     the list, because allocations may still use them
     */
    private record Placement(RelayAddressPlan plan, List<InetAddress> relayed) {
        /** Returns the addresses that count as this host's. The relay restricts relaying to them. */
        Set<InetAddress> own(HostNetwork network) {
            Set<InetAddress> own = new HashSet<>(plan.listen());
            own.addAll(relayed);
            network.addresses().stream()
                    .map(HostAddress::address)
                    .filter(address -> !address.isLoopbackAddress())
                    .forEach(own::add);
            return own;
        }
    }

    private EmbeddedTurnRelay(
            RelayServer server,
            Dependencies dependencies,
            RelayCapacity capacity,
            AccountQuotas quotas,
            PortPool ports,
            PeerRules peers,
            Placement placement,
            HostNetwork network) {
        this.network = network;
        this.server = server;
        this.dependencies = dependencies;
        this.capacity = capacity;
        this.quotas = quotas;
        this.ports = ports;
        this.peers = peers;
        this.placement = placement;
    }

    /**
     * The dependencies of a relay other than its plan.
     *
     * @param realm 1 to 12 octets
     * @param keys selects the certificate for each TLS and DTLS handshake
     * @param services the ports of this host, in addition to the relay's own, that clients must never reach through the
     *     relay
     * @param relays supplies the relay port ranges of the cluster's relays
     */
    public record Dependencies(
            String realm,
            Supplier<CredentialSnapshot> credentialSnapshot,
            RevokedLogins revokedLogins,
            AlternateServers alternates,
            RelayEventLogger journal,
            KeyManager keys,
            Set<Integer> services,
            Supplier<? extends Collection<RelayAddressAndPortRange>> relays) {}

    /** Starts a relay outside a node, which has only the machine's clock. */
    public static CompletionStage<EmbeddedTurnRelay> start(RelayAddressPlan plan, Dependencies dependencies) {
        return start(plan, dependencies, RelayClock.SYSTEM);
    }

    /** Opens the ports. Fails with a message about the first port that cannot be bound. */
    public static CompletionStage<EmbeddedTurnRelay> start(
            RelayAddressPlan plan, Dependencies dependencies, RelayClock clock) {
        return start(plan, dependencies, clock, RelayCapacity.besideOtherServices(plan.config()));
    }

    /** Starts a relay that has its process to itself. */
    public static CompletionStage<EmbeddedTurnRelay> startStandalone(RelayAddressPlan plan, Dependencies dependencies) {
        return start(plan, dependencies, RelayClock.SYSTEM, RelayCapacity.standalone(plan.config()));
    }

    private static CompletionStage<EmbeddedTurnRelay> start(
            RelayAddressPlan plan, Dependencies dependencies, RelayClock clock, RelayCapacity capacity) {
        TurnConfig config = plan.config();
        TurnConfig.Quotas limits = config.quotas();
        AccountQuotas quotas = new AccountQuotas(new AccountQuotas.Limits(
                capacity.allocations(),
                limits.allocationsPerUser(),
                limits.allocationsPerAddress(),
                limits.bytesPerUser(),
                limits.bytes()));
        PortPool ports =
                new PortPool(config.relayPorts().first(), config.relayPorts().last(), new SecureRandom());
        SnapshotCredentialLookup credentials = new SnapshotCredentialLookup(
                dependencies.credentialSnapshot(),
                dependencies.revokedLogins(),
                dependencies.realm(),
                clock::epochMillis);
        NonceSecret nonces = new NonceSecret(new SecureRandom(), clock.nanos());
        RelaySettings settings = RelaySettingsFactory.settings(plan, dependencies.realm());
        ByteBufAllocator allocator = PooledByteBufAllocator.DEFAULT;
        try {
            HostNetwork network = HostNetworkReader.read();
            Placement placement = new Placement(plan, List.copyOf(plan.relayed()));
            PeerRules peers = RelaySettingsFactory.peers(plan, dependencies, ports, placement.own(network));
            return RelayServer.start(
                            RelaySettingsFactory.net(plan, capacity),
                            TurnTls.of(dependencies.keys()),
                            (loop, sockets, neighbours, executor) -> new Relay.Dependencies(
                                    settings,
                                    sockets,
                                    ports,
                                    nonces,
                                    credentials,
                                    peers,
                                    quotas,
                                    dependencies.alternates(),
                                    neighbours,
                                    dependencies.journal(),
                                    clock,
                                    allocator))
                    .thenApply(server -> {
                        logCapacity(capacity);
                        return new EmbeddedTurnRelay(
                                server, dependencies, capacity, quotas, ports, peers, placement, network);
                    })
                    .thenCompose(relay -> relay.applyRoutes().thenApply(applied -> relay));
        } catch (GeneralSecurityException | IOException unusable) {
            return CompletableFuture.failedFuture(unusable);
        }
    }

    private static void logCapacity(RelayCapacity capacity) {
        if (capacity.lacksFiles()) {
            log.warn("{}; {}", capacity.text(), RelayCapacity.REMEDY);
        } else {
            log.info("{}", capacity.text());
        }
    }

    /**
     * Moves the running relay to the addresses of another plan. Addresses in both plans are unaffected. Calls must not
     * overlap.
     *
     * @return the number of allocations that ended because their clients send datagrams to an address that was closed
     */
    public CompletionStage<Integer> move(RelayAddressPlan next) {
        Placement before = placement;
        if (next.hasSameAddresses(before.plan())) {
            placement = new Placement(next, before.relayed());
            return CompletableFuture.completedFuture(0);
        }
        Placement after = new Placement(
                next,
                Stream.concat(next.relayed().stream(), before.relayed().stream())
                        .distinct()
                        .limit(MAX_RELAYED_ADDRESSES)
                        .toList());
        // Update the peer address filter before opening the new ports, so that clients can never reach them through the
        // relay, even briefly.
        peers.setHostAddresses(after.own(network));
        peers.setRelayEndpoints(Set.copyOf(after.relayed()), RelaySettingsFactory.listening(next, dependencies));
        return server.move(
                        RelaySettingsFactory.listeners(next),
                        RelaySettingsFactory.addresses(next),
                        "the relay no longer listens on that address")
                .whenComplete((ended, failure) -> {
                    if (failure == null) {
                        placement = after;
                    }
                })
                .thenCompose(ended -> applyRoutes().thenApply(applied -> ended));
    }

    /** Makes the relay treat the host's current addresses as its own. Must not overlap with {@link #move}. */
    void setHostNetwork(HostNetwork current) {
        network = current;
        peers.setHostAddresses(placement.own(current));
    }

    /** Sets the routes on which this relay reaches the cluster's other relays without crossing a NAT. */
    public void setRoutesToOthers(List<NatBypassRoute> routes) {
        if (!routes.equals(routesToOthers)) {
            routesToOthers = List.copyOf(routes);
            applyRoutes();
        }
    }

    /**
     * Installs the current NAT-bypassing routes on every event loop. Each event loop reads the latest routes itself, so
     * the order of concurrent calls does not matter.
     */
    private CompletionStage<Void> applyRoutes() {
        return server.onEachRelay(relay -> {
            List<NatBypassRoute> routes = new ArrayList<>(NatBypassRoutePlanner.own(plan()));
            routes.addAll(routesToOthers);
            relay.setDirectRoutes(new NatBypassRoutes(routes));
        });
    }

    public RelayAddressPlan plan() {
        return placement.plan();
    }

    public String realm() {
        return dependencies.realm();
    }

    public AccountQuotas quotas() {
        return quotas;
    }

    /**
     * Returns the load in percent: the utilization of the allocation quota, the relay ports or the open files, whichever is highest.
     */
    public int load() {
        return Math.max(
                load(quotas.total(), quotas.maxAllocations(), ports.inUse(), ports.size()), capacity.load(openFiles()));
    }

    public static int load(int allocations, int maxAllocations, int ports, int maxPorts) {
        long used = Math.max(100L * allocations / Math.max(1, maxAllocations), 100L * ports / Math.max(1, maxPorts));
        return (int) Math.min(100, used);
    }

    public List<RelayCounters> counters() {
        return server.relayCounters();
    }

    public List<NetCounters> netCounters() {
        return server.netCounters();
    }

    /** Returns the number of open client connections over TCP, TLS and DTLS. */
    public int connections() {
        return server.connections();
    }

    public RelayCapacity capacity() {
        return capacity;
    }

    /** Returns the number of files that are open for clients and peers. */
    public int openFiles() {
        return server.openFiles();
    }

    public long bufferedBytes() {
        return server.bufferedBytes();
    }

    /** Returns a snapshot of all allocations. */
    public CompletionStage<List<AllocationView>> allocations() {
        ConcurrentLinkedQueue<AllocationView> views = new ConcurrentLinkedQueue<>();
        return server.onEachRelay(relay -> relay.forEach(views::add)).thenApply(all -> List.copyOf(views));
    }

    public CompletionStage<RelayUsage> usage() {
        return allocations().thenApply(views -> RelayUsage.of(counters(), views));
    }

    /**
     * Takes over a connection that a shared port has accepted; see {@link RelayServer#adopt(Channel,
     * RelayServer.Adopted)}.
     */
    public CompletionStage<Void> adopt(Channel channel, RelayServer.AdoptedConnection info) {
        return server.adopt(channel, info);
    }

    /** Ends all allocations. The relay keeps running. */
    public CompletionStage<Void> endAllocations(String reason) {
        return server.onEachRelay(relay -> {
            List<AllocationView> all = new ArrayList<>();
            relay.forEach(all::add);
            all.forEach(allocation -> relay.end(allocation.id(), reason));
        });
    }

    public CompletionStage<Void> stop(String reason) {
        int calls = quotas().total();
        if (calls > 0) {
            log.warn("stopping the TURN relay ends {}: {}", Plurals.count(calls, "relayed call"), reason);
        }
        return server.stop(reason);
    }
}
