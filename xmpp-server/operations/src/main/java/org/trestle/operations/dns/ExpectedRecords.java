package org.trestle.operations.dns;

import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.console.HealthCheckCategory;

/**
 * Computes the DNS records that must be published so that clients find this service, and the requirements that they
 * must meet.
 */
final class ExpectedRecords {
    /**
     * The TTL for the suggested records. Five minutes is short enough for clients to find a node soon after it moves,
     * and long enough to avoid a DNS query for each call.
     */
    static final int TTL_SECONDS = 300;

    private static final int REMOTE_PRIORITY = 10;
    private static final List<String> SERVER_SERVICES = List.of("_xmpp-server._tcp.", "_xmpps-server._tcp.");

    private final Map<String, List<ZoneRecord>> byOwner = new LinkedHashMap<>();
    private final Set<ZoneRecord> addresses = new LinkedHashSet<>();

    /**
     * The properties of a cluster that matter for DNS.
     *
     * @param domains the domains, with the primary one first
     * @param componentPort the port for call bridges
     * @param sharedPort the port for clients behind restrictive firewalls; 0 if there is none
     * @param webPort the HTTPS port; 0 if there is none
     * @param federated the domains that other servers look up; empty if the nodes accept no other servers
     * @param serverPort the port for other servers
     */
    record ClusterTopology(
            List<String> domains,
            List<Node> nodes,
            int componentPort,
            int sharedPort,
            int webPort,
            List<String> federated,
            int serverPort) {}

    /**
     * A node of the cluster, as it should appear in DNS.
     *
     * @param host the name or address at which clients reach the node
     * @param relay the node's TURN relay, or null while it runs none
     * @param isRemote whether it is outside the site whose clients read the records
     * @param publicName the node's public name, or null if it has none or the name is a load balancer's
     * @param fixed the addresses of its host that do not move, the best first; empty if they are unknown
     */
    record Node(
            String name,
            String host,
            int clientPort,
            @Nullable Relay relay,
            boolean isRemote,
            @Nullable String publicName,
            List<String> fixed,
            Floating floating) {
        Node(
                String name,
                String host,
                int clientPort,
                @Nullable Relay relay,
                boolean isRemote,
                @Nullable String publicName) {
            this(name, host, clientPort, relay, isRemote, publicName, List.of(), Floating.NONE);
        }

        Node withAddresses(List<String> ofHost, Floating moving) {
            return new Node(name, host, clientPort, relay, isRemote, publicName, ofHost, moving);
        }

        /** A host name that is also the node's cluster address must not move, so it stays unless the node has another public name. */
        boolean isPublishedAsFloating() {
            return !floating.own().isEmpty()
                    && (HostName.isAddress(host) || (publicName != null && !publicName.equalsIgnoreCase(host)));
        }

        /** Returns the SRV priority of the node's main ports. Clients try lower values first. */
        int priority() {
            return isRemote ? REMOTE_PRIORITY : 0;
        }
    }

    /**
     * The floating addresses at which records may lead to a node.
     *
     * @param own those for the node's name, at most one of each IP version
     * @param shared those that are assigned to no node
     */
    record Floating(List<String> own, List<String> shared) {
        static final Floating NONE = new Floating(List.of(), List.of());

        Stream<String> all() {
            return Stream.concat(own.stream(), shared.stream());
        }
    }

    /**
     * The TURN relay of a node.
     *
     * @param tlsPort 0 if the relay has no TLS port
     * @param ipv6Host its further address, or an empty string
     * @param tlsHost the name that is offered to TLS clients, or an empty string
     */
    record Relay(String host, int port, int tlsPort, String ipv6Host, String tlsHost) {
        List<String> addresses() {
            return ipv6Host.isEmpty() ? List.of(host) : List.of(host, ipv6Host);
        }
    }

    /** One DNS record that the zone should contain. */
    record ZoneRecord(String owner, String type, String data) {
        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%-40s %d IN %-4s %s", owner, TTL_SECONDS, type, data);
        }
    }

    /**
     * An SRV service that clients look up.
     *
     * @param purpose the server function, such as logins, that depends on the service; null for the federation service,
     *     because logins and calls work without it
     * @param ports the ports that its records may name
     * @param isNeeded whether the service is required because clients have no other way to find the nodes
     */
    record SrvService(String owner, @Nullable HealthCheckCategory purpose, Set<Integer> ports, boolean isNeeded) {
        /** Returns the server functions, such as logins, that fail without this SRV service. */
        Set<HealthCheckCategory> functions() {
            return purpose == null ? Set.of() : Set.of(purpose);
        }
        /** Returns the domain to which the service belongs. */
        String domain() {
            return owner.split("\\.", 3)[2];
        }
    }

    private ExpectedRecords() {}

    static List<ZoneRecord> lines(ClusterTopology topology) {
        ExpectedRecords created = new ExpectedRecords();
        topology.domains().forEach(domain -> created.clients(topology, domain));
        String primary = topology.domains().get(0);
        topology.nodes()
                .forEach(node ->
                        created.service("_xmpp-component._tcp." + primary, topology.componentPort(), node, primary));
        for (String domain : topology.federated()) {
            for (String service : SERVER_SERVICES) {
                topology.nodes()
                        .forEach(node -> created.service(service + domain, topology.serverPort(), node, primary));
            }
        }
        for (Node node : topology.nodes()) {
            Relay relay = node.relay();
            if (relay != null) {
                String target = created.relayTarget(topology, node, relay);
                created.service("_turn._udp." + primary, node.priority(), relay.port(), target);
                created.service("_turn._tcp." + primary, node.priority(), relay.port(), target);
                if (relay.tlsPort() != 0) {
                    created.service("_turns._tcp." + primary, node.priority(), relay.tlsPort(), target);
                }
            }
        }
        return Stream.concat(created.byOwner.values().stream().flatMap(List::stream), created.addresses.stream())
                .toList();
    }

    /**
     * Returns AAAA records for the nodes that are published at a fixed IPv4 address, and have an IPv6 address too. They are optional,
     * because a node cannot know whether its clients reach that address.
     */
    static List<ZoneRecord> optionalLines(ClusterTopology topology) {
        return topology.nodes().stream()
                .filter(node -> !node.isPublishedAsFloating() && NetUtil.isValidIpV4Address(node.host()))
                .flatMap(node -> node.fixed().stream()
                        .filter(NetUtil::isValidIpV6Address)
                        .limit(1)
                        .map(ipv6 -> address(
                                nameOf(node, node.host(), topology.domains().get(0)), ipv6)))
                .toList();
    }

    /**
     * Returns the records for the public DNS zone of nodes behind a 1:1 NAT. They have the same names as in the
     * internal zone, but point to each node's public address, which is the address that its TURN relay advertises. The
     * record for call bridges is omitted, because they are on the internal network.
     */
    static List<ZoneRecord> publicLines(ClusterTopology topology) {
        List<Node> translated = new ArrayList<>();
        List<ZoneRecord> named = new ArrayList<>();
        for (Node node : topology.nodes()) {
            Relay relay = node.relay();
            boolean isNamed = !HostName.isAddress(node.host()) && node.publicName() == null;
            if (relay != null && isNamed) {
                named.add(address(node.host() + ".", relay.host()));
            }
            translated.add(
                    relay == null || isNamed
                            ? node
                            : new Node(
                                    node.name(),
                                    relay.host(),
                                    node.clientPort(),
                                    relay,
                                    node.isRemote(),
                                    node.publicName()));
        }
        ClusterTopology outside = new ClusterTopology(
                topology.domains(),
                translated,
                topology.componentPort(),
                topology.sharedPort(),
                topology.webPort(),
                topology.federated(),
                topology.serverPort());
        return Stream.concat(lines(outside).stream(), named.stream())
                .filter(line -> !line.owner().startsWith("_xmpp-component."))
                .toList();
    }

    private void clients(ClusterTopology topology, String domain) {
        String primary = topology.domains().get(0);
        topology.nodes().forEach(node -> service("_xmpp-client._tcp." + domain, node.clientPort(), node, primary));
        topology.nodes().forEach(node -> service("_xmpps-client._tcp." + domain, node.clientPort(), node, primary));
        if (topology.sharedPort() != 0) {
            for (Node node : topology.nodes()) {
                service(
                        "_xmpps-client._tcp." + domain,
                        node.priority() + 5,
                        topology.sharedPort(),
                        target(node, primary));
            }
        }
    }

    private void service(String owner, int port, Node node, String primary) {
        service(owner, node.priority(), port, target(node, primary));
    }

    private void service(String owner, int priority, int port, String target) {
        byOwner.computeIfAbsent(owner, first -> new ArrayList<>())
                .add(new ZoneRecord(owner + ".", "SRV", priority + " 1 " + port + " " + target));
    }

    /**
     * Returns the SRV target for a node, and adds its address record. A node whose address is a host name has a record already, which
     * also serves the internal network.
     */
    private String target(Node node, String domain) {
        List<String> hosts = node.isPublishedAsFloating() ? node.floating().own() : List.of(node.host());
        if (!HostName.isAddress(hosts.get(0))) {
            return node.host() + ".";
        }
        String target = nameOf(node, hosts.get(0), domain);
        hosts.forEach(host -> addresses.add(address(target, host)));
        return target;
    }

    private static String nameOf(Node node, String address, String domain) {
        return HostName.ofNode(node.name(), node.publicName(), address, domain) + ".";
    }

    private String relayTarget(ClusterTopology topology, Node node, Relay relay) {
        String target = separateRelayName(topology, node);
        if (target == null) {
            return HostName.isAddress(relay.host())
                    ? target(node, topology.domains().get(0))
                    : relay.host() + ".";
        }
        boolean hasIpv6 = node.floating().own().stream().anyMatch(NetUtil::isValidIpV6Address);
        (hasIpv6 ? relay.addresses() : List.of(relay.host())).forEach(host -> addresses.add(address(target, host)));
        return target;
    }

    /** Returns the name for the address of a node's relay, or null if it needs none because another name leads there. */
    static @Nullable String separateRelayName(ClusterTopology topology, Node node) {
        Relay relay = node.relay();
        return relay == null
                        || !HostName.isAddress(relay.host())
                        || (relay.host().equals(node.host()) && !node.isPublishedAsFloating())
                ? null
                : HostName.ofRelay(node.name(), topology.domains().get(0)) + ".";
    }

    private static ZoneRecord address(String owner, String address) {
        return new ZoneRecord(owner, address.contains(":") ? "AAAA" : "A", address);
    }

    /** Returns the services that clients look up and the ports that their records may name. */
    static List<SrvService> services(ClusterTopology topology) {
        List<SrvService> services = new ArrayList<>();
        Set<Integer> clients =
                new TreeSet<>(topology.nodes().stream().map(Node::clientPort).toList());
        if (topology.sharedPort() != 0) {
            clients.add(topology.sharedPort());
        }
        for (String domain : topology.domains()) {
            services.add(
                    new SrvService("_xmpp-client._tcp." + domain + ".", HealthCheckCategory.LOGINS, clients, true));
            services.add(
                    new SrvService("_xmpps-client._tcp." + domain + ".", HealthCheckCategory.LOGINS, clients, false));
        }
        services.add(new SrvService(
                "_xmpp-component._tcp." + topology.domains().get(0) + ".",
                HealthCheckCategory.BRIDGES,
                Set.of(topology.componentPort()),
                true));
        for (String domain : topology.federated()) {
            for (String service : SERVER_SERVICES) {
                services.add(new SrvService(
                        service + domain + ".",
                        null,
                        Set.of(topology.serverPort()),
                        service.equals(SERVER_SERVICES.get(0))));
            }
        }
        return services;
    }
}
