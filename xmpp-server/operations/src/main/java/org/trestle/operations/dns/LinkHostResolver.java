package org.trestle.operations.dns;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.capability.HttpsOrigin;
import org.trestle.admin.capability.HttpsOrigin.Destination;
import org.trestle.admin.dns.DnsReply;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.base.time.Backoff;
import org.trestle.base.time.Timers;
import org.trestle.operations.dns.ExpectedRecords.ClusterTopology;
import org.trestle.runtime.config.HostName;
import org.xbill.DNS.Type;

/**
 * Finds out where the hosts lead that this node's links can name, so that {@link HttpsOrigin} can choose one that works. The XMPP
 * domain, for example, leads to the nodes in some deployments, and to a company's web server in others. Thread-safe.
 */
public final class LinkHostResolver implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(LinkHostResolver.class);

    /** The first intervals are short, because the network or a load balancer may not be ready when the node starts. */
    private static final Backoff LOOKUP_INTERVAL = new Backoff(Duration.ofSeconds(2), Duration.ofMinutes(1));

    private static final Backoff PROBE_INTERVAL = new Backoff(Duration.ofSeconds(2), Duration.ofHours(1));
    private static final int MAX_PROBED_ADDRESSES = 2;

    /** The address that Debian's {@code /etc/hosts} gives to a machine's own name, which hides the name's record. */
    private static final String OWN_NAME_ADDRESS = "127.0.1.1";

    private final Dependencies dependencies;
    private final HttpsOrigin origin;
    private final Map<String, Probe> probes = new ConcurrentHashMap<>();
    private volatile Map<String, Destination> destinations = Map.of();
    private Timers.@Nullable Timer timer;
    private Duration interval = LOOKUP_INTERVAL.first();
    private boolean closed;

    /**
     * @param probe tests whether this cluster answers HTTPS requests for a host at an address, such as a load balancer's; blocks
     * @param hasOperatorUrl whether an operator has set the URL of the links, which has its own check
     * @param executor runs the blocking work
     */
    public record Dependencies(
            ClusterDnsTopologyProvider topologySource,
            DnsResolver resolver,
            BiPredicate<String, InetAddress> probe,
            BooleanSupplier hasOperatorUrl,
            Timers timers,
            Executor executor) {}

    /** The result of the latest probe of a host, and the pause before a failed one is repeated. */
    private record Probe(Set<InetAddress> addresses, boolean succeeded, long nanos, Duration pause) {}

    /**
     * The host that this node's links name.
     *
     * @param ownName the name of this node, which differs from the host if the certificate lacks it or the domain is preferred
     */
    record LinkHost(String host, int port, boolean leadsToCluster, String ownName) {}

    /** @param unresolved this node's origins, without knowledge of where their hosts lead */
    public LinkHostResolver(HttpsOrigin unresolved, Dependencies dependencies) {
        this.dependencies = dependencies;
        this.origin = unresolved.withDestinations(() -> destinations);
    }

    /** Returns this node's origins, which follow the results of the lookups. */
    public HttpsOrigin origin() {
        return origin;
    }

    /** Looks the hosts up now, and then regularly. Call it again when the certificate or the domain changes. */
    public synchronized void refresh() {
        interval = LOOKUP_INTERVAL.first();
        schedule(Duration.ZERO);
    }

    private synchronized void schedule(Duration delay) {
        if (timer != null) {
            timer.cancel();
        }
        timer = closed ? null : dependencies.timers().after(delay, this::tick);
    }

    private void tick() {
        synchronized (this) {
            schedule(interval);
            interval = LOOKUP_INTERVAL.after(interval);
        }
        try {
            CompletableFuture.runAsync(this::resolveAlternatives, dependencies.executor())
                    .exceptionally(failure -> {
                        log.warn("cannot look up the hosts for links; will retry: {}", failure.toString());
                        return null;
                    });
        } catch (RejectedExecutionException busy) {
            log.debug("the lookup of the hosts for links waits for the next interval");
        }
    }

    private void resolveAlternatives() {
        ClusterTopology topology = dependencies.topologySource().now();
        if (topology != null && candidates(topology).size() > 1) {
            resolve(topology, false);
        }
    }

    /** Returns the hosts among which this node chooses for its links. */
    List<String> candidates(ClusterTopology topology) {
        return origin.linkHosts(topology.domains().get(0));
    }

    /** Resolves and probes the hosts again. Returns null if the links do not contain a name that this node chooses. Blocks. */
    @Nullable
    LinkHost verify(ClusterTopology topology) {
        if (dependencies.hasOperatorUrl().getAsBoolean()
                || origin.edges().get() != null
                || candidates(topology).isEmpty()) {
            return null;
        }
        Map<String, Set<InetAddress>> addresses = resolve(topology, true);
        String domain = topology.domains().get(0);
        String host = origin.linkHost(domain);
        if (host == null || HostName.isAddress(host)) {
            return null;
        }
        Set<InetAddress> own = addresses.get(host);
        boolean leadsToCluster = own != null
                && (destinations.get(host) == Destination.CLUSTER
                        || (!host.equals(addresses.keySet().iterator().next()) && isForwarded(host, own, true)));
        return new LinkHost(
                host, origin.node().webPort(), leadsToCluster, origin.node().hostName(domain));
    }

    /** Updates the destinations, and returns the addresses of the hosts. */
    private Map<String, Set<InetAddress>> resolve(ClusterTopology topology, boolean isRequested) {
        List<String> candidates = candidates(topology);
        Map<String, Set<InetAddress>> addresses = lookUp(candidates);
        probes.keySet().retainAll(candidates);
        if (addresses.isEmpty()) {
            return addresses; // The resolvers may be down, which says nothing against the earlier results.
        }
        Set<InetAddress> nodes = new HashSet<>();
        nodes.add(InetAddress.getLoopbackAddress());
        ClusterDnsTopologyProvider.addresses(topology, dependencies.resolver())
                .values()
                .forEach(nodes::addAll);
        Map<String, Destination> found = new HashMap<>();
        addresses.forEach((host, own) -> {
            boolean isNode = !Collections.disjoint(own, nodes)
                    || own.stream().anyMatch(address -> address.getHostAddress().equals(OWN_NAME_ADDRESS));
            found.put(host, isNode ? Destination.CLUSTER : Destination.ELSEWHERE);
        });
        // Only the preferred host is probed, and unasked only if the result can change the choice.
        String preferred = addresses.keySet().iterator().next();
        if (found.get(preferred) == Destination.ELSEWHERE
                && !HostName.isAddress(preferred)
                && (isRequested || addresses.size() > 1)
                && isForwarded(preferred, addresses.getOrDefault(preferred, Set.of()), isRequested)) {
            found.put(preferred, Destination.CLUSTER);
        }
        destinations = Map.copyOf(found);
        return addresses;
    }

    /** Returns whether a proxy or a NAT at these addresses forwards the host. A success holds until the addresses change. */
    private boolean isForwarded(String host, Set<InetAddress> addresses, boolean isRequested) {
        Probe last = probes.get(host);
        Duration pause = PROBE_INTERVAL.first();
        if (last != null && !isRequested && last.addresses().equals(addresses)) {
            if (last.succeeded()
                    || dependencies.timers().nanos() - last.nanos()
                            < last.pause().toNanos()) {
                return last.succeeded();
            }
            pause = PROBE_INTERVAL.after(last.pause());
        }
        boolean succeeded = addresses.stream()
                .limit(MAX_PROBED_ADDRESSES)
                .anyMatch(address -> dependencies.probe().test(host, address));
        probes.put(host, new Probe(addresses, succeeded, dependencies.timers().nanos(), pause));
        return succeeded;
    }

    /** Returns the addresses of those hosts that have any, in the order of the hosts. */
    private Map<String, Set<InetAddress>> lookUp(List<String> hosts) {
        Map<String, CompletableFuture<Set<InetAddress>>> pending = new LinkedHashMap<>();
        hosts.forEach(host -> pending.put(host, lookUp(host)));
        Map<String, Set<InetAddress>> found = new LinkedHashMap<>();
        pending.forEach((host, addresses) -> found.put(host, addresses.join()));
        found.values().removeIf(Set::isEmpty);
        return found;
    }

    private CompletableFuture<Set<InetAddress>> lookUp(String host) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        if (literal != null) {
            return CompletableFuture.completedFuture(Set.of(literal));
        }
        return lookUp(host, Type.A)
                .thenCombine(
                        lookUp(host, Type.AAAA),
                        (ipv4, ipv6) -> Stream.concat(ipv4.stream(), ipv6.stream())
                                .collect(Collectors.toCollection(LinkedHashSet::new)));
    }

    private CompletableFuture<List<InetAddress>> lookUp(String host, int type) {
        return dependencies
                .resolver()
                .lookup(DnsReply.name(host), type)
                .thenApply(records -> records.stream().map(DnsResolver::address).toList())
                .exceptionally(unresolved -> List.of())
                .toCompletableFuture();
    }

    @Override
    public synchronized void close() {
        closed = true;
        schedule(Duration.ZERO);
    }
}
