package org.trestle.operations.dns;

import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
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
import org.xbill.DNS.lookup.NoSuchDomainException;
import org.xbill.DNS.lookup.NoSuchRRSetException;

/**
 * Looks up the hosts that this node's links can name, so that {@link HttpsOrigin} can choose one that leads to the cluster. The XMPP
 * domain, for example, leads to the nodes in some deployments, and to a company's web server in others. This class only queries the
 * node's resolvers, and never connects to a host. Thread-safe.
 */
public final class LinkHostResolver implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(LinkHostResolver.class);

    /** The first intervals are short, because the network may not be ready when the node starts. */
    private static final Backoff LOOKUP_INTERVAL = new Backoff(Duration.ofSeconds(2), Duration.ofMinutes(1));

    /** The address that Debian's {@code /etc/hosts} gives to a machine's own name, which hides the name's record. */
    private static final String OWN_NAME_ADDRESS = "127.0.1.1";

    private final Dependencies dependencies;
    private final HttpsOrigin origin;
    private final Object lock = new Object();
    private volatile Map<String, Destination> destinations = Map.of();
    private Timers.@Nullable Timer timer;
    private Duration interval = LOOKUP_INTERVAL.first();
    private boolean closed;

    /**
     * @param isProxied whether this node is configured for a proxy, whose addresses it does not know
     * @param hasOperatorUrl whether an operator has set the URL of the links, which has its own check
     * @param executor runs the blocking work
     */
    public record Dependencies(
            ClusterDnsTopologyProvider topologySource,
            DnsResolver resolver,
            BooleanSupplier isProxied,
            BooleanSupplier hasOperatorUrl,
            Timers timers,
            Executor executor) {}

    /**
     * The host that this node's links name.
     *
     * @param isForeign whether it leads to no node, although neither a proxy nor the name itself is configured
     * @param ownName the name of this node, which differs from the host if the certificate lacks it or the domain is preferred
     */
    record LinkHost(String host, boolean isForeign, String ownName) {}

    /** @param isComplete whether the resolvers have answered, so that a lack of addresses is a fact */
    private record Lookup(List<InetAddress> addresses, boolean isComplete) {
        Lookup and(Lookup other) {
            return new Lookup(
                    Stream.concat(addresses.stream(), other.addresses.stream()).toList(),
                    isComplete && other.isComplete);
        }
    }

    /** @param unresolved this node's origins, without knowledge of where their hosts lead */
    public LinkHostResolver(HttpsOrigin unresolved, Dependencies dependencies) {
        this.dependencies = dependencies;
        this.origin = unresolved.withDestinations(() -> destinations);
    }

    /** Returns this node's origins, which follow the results of the lookups without waiting for them. */
    public HttpsOrigin origin() {
        return origin;
    }

    /** Looks the hosts up now, and then regularly. Call it again when the certificate or the domain changes. */
    public void refresh() {
        synchronized (lock) {
            interval = LOOKUP_INTERVAL.first();
            schedule(Duration.ZERO);
        }
    }

    private void schedule(Duration delay) {
        synchronized (lock) {
            if (timer != null) {
                timer.cancel();
            }
            timer = closed ? null : dependencies.timers().after(delay, this::tick);
        }
    }

    private void tick() {
        synchronized (lock) {
            schedule(interval);
            interval = LOOKUP_INTERVAL.after(interval);
        }
        try {
            CompletableFuture.supplyAsync(this::resolveAlternatives, dependencies.executor())
                    .thenCompose(resolved -> resolved)
                    .exceptionally(failure -> {
                        log.warn("cannot look up the hosts for links; will retry: {}", failure.toString());
                        return null;
                    });
        } catch (RejectedExecutionException busy) {
            log.debug("the lookup of the hosts for links waits for the next interval");
        }
    }

    private CompletionStage<Void> resolveAlternatives() {
        ClusterTopology topology = dependencies.topologySource().now();
        return topology != null && candidates(topology).size() > 1
                ? resolve(topology)
                : CompletableFuture.completedFuture(null);
    }

    /** Returns the names among which this node chooses for its links. */
    List<String> candidates(ClusterTopology topology) {
        return origin.linkHosts(topology.domains().get(0)).stream()
                .filter(host -> !HostName.isAddress(host))
                .toList();
    }

    /**
     * Looks the hosts up again, and returns the chosen one. The list is empty if the links do not contain a name that this node chooses.
     * Blocks while the nodes' addresses are resolved.
     */
    CompletionStage<List<LinkHost>> verify(ClusterTopology topology) {
        if (dependencies.hasOperatorUrl().getAsBoolean() || origin.edges().get() != null) {
            return CompletableFuture.completedFuture(List.of());
        }
        String domain = topology.domains().get(0);
        return resolve(topology)
                .thenApply(resolved -> Stream.ofNullable(origin.linkHost(domain))
                        .filter(host -> !HostName.isAddress(host))
                        .map(host -> new LinkHost(
                                host,
                                destinations.get(host) == Destination.ELSEWHERE
                                        && !host.equals(origin.node().publicName()),
                                origin.node().hostName(domain)))
                        .toList());
    }

    private CompletionStage<Void> resolve(ClusterTopology topology) {
        Set<InetAddress> nodes =
                ClusterDnsTopologyProvider.addresses(topology, dependencies.resolver()).values().stream()
                        .flatMap(Set::stream)
                        .collect(Collectors.toSet());
        Map<String, CompletableFuture<Lookup>> lookups = candidates(topology).stream()
                .collect(Collectors.toMap(
                        host -> host, host -> lookUp(host, Type.A).thenCombine(lookUp(host, Type.AAAA), Lookup::and)));
        return CompletableFuture.allOf(lookups.values().toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    Map<String, Destination> found = new HashMap<>();
                    lookups.forEach((host, lookup) -> {
                        Destination destination = destination(host, lookup.join(), nodes);
                        if (destination != null) {
                            found.put(host, destination);
                        }
                    });
                    destinations = Map.copyOf(found);
                });
    }

    /** Returns null for a host without an address. While the resolvers do not answer, the earlier result stays. */
    private @Nullable Destination destination(String host, Lookup lookup, Set<InetAddress> nodes) {
        if (lookup.addresses().isEmpty()) {
            return lookup.isComplete() ? null : destinations.get(host);
        }
        boolean isNode = lookup.addresses().stream()
                .anyMatch(address ->
                        nodes.contains(address) || address.getHostAddress().equals(OWN_NAME_ADDRESS));
        return isNode || dependencies.isProxied().getAsBoolean() ? Destination.CLUSTER : Destination.ELSEWHERE;
    }

    private CompletableFuture<Lookup> lookUp(String host, int type) {
        return dependencies
                .resolver()
                .lookup(DnsReply.name(host), type)
                .thenApply(records ->
                        new Lookup(records.stream().map(DnsResolver::address).toList(), true))
                .exceptionally(failure -> new Lookup(List.of(), isNegativeAnswer(failure)))
                .toCompletableFuture();
    }

    private static boolean isNegativeAnswer(@Nullable Throwable failure) {
        return failure instanceof NoSuchDomainException
                || failure instanceof NoSuchRRSetException
                || (failure != null && isNegativeAnswer(failure.getCause()));
    }

    @Override
    public void close() {
        synchronized (lock) {
            closed = true;
            schedule(Duration.ZERO);
        }
    }
}
