package org.trestle.operations.dns;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability.ServerDomains;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.address.IdnConverter;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.turn.ClusterRelayRegistry.KnownRelay;
import org.trestle.operations.dns.ExpectedRecords.ClusterTopology;
import org.trestle.operations.dns.ExpectedRecords.Floating;
import org.trestle.operations.dns.ExpectedRecords.Node;
import org.trestle.operations.dns.ExpectedRecords.Relay;
import org.trestle.operations.floating.FloatingAddresses;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.ports.NodePublicHostnameStore;
import org.trestle.runtime.shell.ConsoleException;

/** Provides the current properties of the cluster that matter for DNS. */
public final class ClusterDnsTopologyProvider {
    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;
    private final ServerDomains serverDomains;
    private final NodeConfig.Listen listen;
    private final Supplier<List<KnownRelay>> relays;
    private final BooleanSupplier isProxied;
    private final Supplier<CompletionStage<FloatingAddresses>> floatingAddresses;

    /**
     * @param listen this node's ports; other nodes are assumed to use the same ones unless they announce theirs
     * @param isProxied whether this node's clients arrive through a proxy or an edge
     */
    public ClusterDnsTopologyProvider(
            Cluster cluster,
            ClusterWideSettingsStore settings,
            ServerDomains serverDomains,
            NodeConfig.Listen listen,
            Supplier<List<KnownRelay>> relays,
            BooleanSupplier isProxied,
            Supplier<CompletionStage<FloatingAddresses>> floatingAddresses) {
        this.cluster = cluster;
        this.settings = settings;
        this.serverDomains = serverDomains;
        this.listen = listen;
        this.relays = relays;
        this.isProxied = isProxied;
        this.floatingAddresses = floatingAddresses;
    }

    /** Returns the cluster's current domains, nodes and ports, or null while no domain is configured. Blocks while it asks the nodes. */
    @Nullable
    ClusterTopology now() {
        return seenFrom("");
    }

    /** Like {@link #now}, but marks the nodes outside {@code site} as remote, unless the label is empty. */
    @Nullable
    ClusterTopology seenFrom(String site) {
        String primary = settings.domain();
        if (primary == null) {
            return null;
        }
        Set<String> domains = new LinkedHashSet<>(List.of(ascii(primary)));
        settings.domainNames().forEach(domain -> domains.add(ascii(domain)));
        List<Node> nodes = new ArrayList<>();
        NodePublicHostnameStore publicNames = new NodePublicHostnameStore(cluster);
        List<Peer> servers = cluster.status().servers();
        // A single node shares its name with no other node, even if that name is its proxy's.
        boolean isNamedAfterProxy = servers.size() == 1 && isProxied.getAsBoolean();
        FloatingAddresses floating =
                floatingAddresses.get().toCompletableFuture().join();
        Map<NodeId, List<String>> assigned =
                floating.oneForEach(servers.stream().map(Peer::id).toList());
        List<String> shared = new ArrayList<>(floating.all());
        assigned.values().forEach(shared::removeAll);
        for (Peer peer : servers) {
            nodes.add(new Node(
                            peer.name(),
                            peer.client().host(),
                            peer.client().port(),
                            relay(peer),
                            !site.isEmpty() && !site.equals(peer.placement().site()),
                            isNamedAfterProxy ? null : publicNames.unshared(peer.id()))
                    .withAddresses(
                            isListeningEverywhere() ? floating.fixedOf(peer.id()) : List.of(),
                            new Floating(assigned.getOrDefault(peer.id(), List.of()), shared)));
        }
        List<String> federated = listen.server() == 0
                ? List.of()
                : serverDomains.of(cluster.tables(), settings.domainNames(), settings.reservedDomains()).stream()
                        .map(ClusterDnsTopologyProvider::ascii)
                        .toList();
        return new ClusterTopology(
                List.copyOf(domains),
                nodes,
                listen.component(),
                listen.shared(),
                listen.web(),
                federated,
                listen.server());
    }

    private boolean isListeningEverywhere() {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(listen.address());
        return address != null && address.isAnyLocalAddress();
    }

    private static String ascii(String domain) {
        return IdnConverter.host(domain);
    }

    private @Nullable Relay relay(Peer peer) {
        return relays.get().stream()
                .filter(known -> known.relay().node().equals(peer.id()))
                .map(known -> new Relay(
                        known.relay().host(),
                        known.relay().port(),
                        known.relay().tlsPort(),
                        known.relay().ipv6Host(),
                        known.relay().tlsHost()))
                .findFirst()
                .orElse(null);
    }

    /** Returns the addresses of each node. Blocks while names are resolved. */
    static Map<String, Set<InetAddress>> addresses(ClusterTopology topology, DnsResolver resolver) {
        Map<String, Set<InetAddress>> addresses = new LinkedHashMap<>();
        for (Node node : topology.nodes()) {
            Set<InetAddress> own = addresses.computeIfAbsent(node.name(), name -> new HashSet<>());
            Relay relay = node.relay();
            for (String host :
                    relay == null ? Set.of(node.host()) : new HashSet<>(List.of(node.host(), relay.host()))) {
                own.addAll(resolver.addressesOrNone(host));
            }
            node.floating().all().forEach(host -> own.addAll(resolver.addressesOrNone(host)));
        }
        return addresses;
    }

    boolean needsRecords(DnsResolver resolver) {
        return LoopbackCluster.addresses(cluster, resolver).isEmpty();
    }

    /** Returns the error that explains why there is no topology. */
    ConsoleException missingDomain() {
        return ReadBarrier.missingDomain(cluster);
    }

    /** Returns whether this node has the current settings of the cluster. */
    boolean isCurrent() {
        return cluster.serving();
    }
}
