package org.trestle.operations.diagnostics.probe;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.query.StringRowJsonCodec;

/**
 * Checks that the client and component ports are reachable. A node cannot see the firewall in front of it, so each node
 * probes the ports of the others. Thread-safe.
 */
public final class PortProbe {
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("probe.doors", RpcCodec.NONE, StringRowJsonCodec.ROWS);

    /**
     * The value of {@link NodePort#purpose} for the port that HTTPS, XMPP and TURN share.
     */
    private static final String SHARED = "shared";

    private final Parts parts;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;
    private final Function<Set<InetSocketAddress>, Map<InetSocketAddress, String>> connect;

    /**
     * The dependencies of the probe.
     *
     * @param componentPort this node's component port; the other nodes are assumed to use the same number
     * @param sharedPort the port that HTTPS, XMPP and TURN share, also assumed to be the same on all nodes; 0 if there
     *     is none
     * @param open whether this node accepts clients; a draining or fenced node closes its ports on purpose
     * @param bridgesConnected whether call bridges are configured and all of them are connected
     * @param threads runs blocking work
     */
    public record Parts(
            Cluster cluster,

            DnsResolver resolver,
            int componentPort,
            int sharedPort,
            BooleanSupplier open,
            BooleanSupplier bridgesConnected,
            Executor threads) {}

    /**
     * A port of a node. {@code purpose} says what the port is for: it is the JSON name of a {@link HealthCheckCategory},
     * or {@link #SHARED}.
     */
    private record NodePort(String node, String purpose, String port) {}

    public PortProbe(Parts parts) {
        this(parts, TcpConnectProbe::at);
    }

    /**
     * Creates a probe that uses {@code connect} to try the addresses and obtain the error for each unreachable one; see
     * {@link TcpConnectProbe#at}.
     */
    PortProbe(Parts parts, Function<Set<InetSocketAddress>, Map<InetSocketAddress, String>> connect) {
        this.parts = parts;
        this.connect = connect;
        this.query = new RpcEndpoint<>(parts.cluster(), RPC);
        query.serve(question -> CompletableFuture.supplyAsync(this::probePorts, parts.threads()));
    }

    /**
     * Tries to connect to the other nodes' ports. Returns one row per port, with the connection error or an empty
     * string on success.
     *
     * <p>While this node accepts clients, the result also lists its own ports, although they are not probed.
     */
    private List<List<String>> probePorts() {
        Map<NodePort, Set<InetSocketAddress>> ports = new LinkedHashMap<>();
        for (Peer peer : parts.cluster().status().servers()) {
            boolean isHere = peer.id().equals(parts.cluster().self());
            if (isHere ? parts.open().getAsBoolean() : peer.up()) {
                Set<InetAddress> addresses = isHere ? Set.of() : addresses(peer);
                port(
                        ports,
                        peer,
                        HealthCheckCategory.LOGINS.jsonName(),
                        peer.client().port(),
                        addresses);
                port(ports, peer, HealthCheckCategory.BRIDGES.jsonName(), parts.componentPort(), addresses);
                if (parts.sharedPort() != 0) {
                    port(ports, peer, SHARED, parts.sharedPort(), addresses);
                }
            }
        }
        Map<InetSocketAddress, String> unreachable =
                connect.apply(ports.values().stream().flatMap(Set::stream).collect(Collectors.toSet()));
        List<List<String>> rows = new ArrayList<>();
        ports.forEach((port, places) -> {
            List<String> errors = places.stream()
                    .map(place -> unreachable.getOrDefault(place, ""))
                    .toList();
            String category = errors.isEmpty() || errors.contains("") ? "" : errors.get(0);
            rows.add(List.of(port.node(), port.purpose(), port.port(), category));
        });
        return rows;
    }

    private static void port(
            Map<NodePort, Set<InetSocketAddress>> ports,
            Peer peer,
            String purpose,
            int port,
            Set<InetAddress> addresses) {
        ports.put(
                new NodePort(peer.name(), purpose, Integer.toString(port)),
                addresses.stream()
                        .map(address -> new InetSocketAddress(address, port))
                        .collect(Collectors.toCollection(LinkedHashSet::new)));
    }

    /**
     * Returns the addresses of a member's client host and cluster host. Both are tried because, behind NAT, other nodes
     * may reach it only at its cluster address.
     */
    private Set<InetAddress> addresses(Peer peer) {
        return Stream.of(peer.client().host(), peer.cluster().host())
                .distinct()
                .flatMap(host -> parts.resolver().addressesOrNone(host).stream())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    CompletionStage<List<DiagnosticFinding>> check() {
        return query.askServers(RpcCodec.None.VALUE).thenApply(this::findings);
    }

    private List<DiagnosticFinding> findings(MemberReplies<List<List<String>>> answers) {
        List<String> silent = new ArrayList<>();
        List<NodePort> open = new ArrayList<>();
        Map<NodePort, List<String>> errors = new HashMap<>();
        answers.byName(silent::add)
                .forEach((node, rows) -> rows.forEach(row -> {
                    NodePort port = new NodePort(row.get(0), row.get(1), row.get(2));
                    if (port.node().equals(node)) {
                        open.add(port);
                    } else {
                        errors.computeIfAbsent(port, first -> new ArrayList<>()).add(row.get(3));
                    }
                }));
        Set<String> shared = open.stream()
                .filter(port -> port.purpose().equals(SHARED)
                        && errors.getOrDefault(port, List.of()).contains(""))
                .map(NodePort::node)
                .collect(Collectors.toSet());
        open.removeIf(port -> errors.getOrDefault(port, List.of("")).contains(""));
        List<DiagnosticFinding> found = new ArrayList<>();
        for (HealthCheckCategory purpose : HealthCheckCategory.values()) {
            List<NodePort> unreachable = open.stream()
                    .filter(port -> port.purpose().equals(purpose.jsonName()))
                    .toList();
            if (!unreachable.isEmpty()) {
                found.add(finding(
                        purpose,
                        unreachable,
                        errors.getOrDefault(unreachable.get(0), List.of("")).get(0),
                        purpose == HealthCheckCategory.LOGINS ? shared : Set.of()));
            }
        }
        if (!silent.isEmpty()) {
            found.add(DiagnosticFinding.silentNodes(silent));
        }
        return found;
    }

    /**
     * Builds the finding for unreachable ports. The finding counts as an outage only if this node's own port is
     * unreachable. For a port of another node it is a warning, because clients and call bridges can fail over.
     *
     * @param shared the nodes that clients can still reach through the port shared with HTTPS
     */
    private DiagnosticFinding finding(
            HealthCheckCategory purpose, List<NodePort> unreachable, String category, Set<String> shared) {
        List<String> nodes = unreachable.stream().map(NodePort::node).toList();
        boolean isHere = parts.cluster().status().peers().stream()
                .anyMatch(peer -> peer.id().equals(parts.cluster().self())
                        && nodes.contains(peer.name())
                        && !shared.contains(peer.name()));
        String viaSharedPort = nodes.stream().filter(shared::contains).collect(Collectors.joining(", "));
        boolean isOpenToSome = purpose == HealthCheckCategory.BRIDGES
                && parts.bridgesConnected().getAsBoolean();
        String port = unreachable.stream().map(NodePort::port).distinct().collect(Collectors.joining(" or "));
        return new DiagnosticFinding(
                Layer.NETWORK,
                isHere && !isOpenToSome ? Set.of(purpose) : Set.of(),
                "no other node can reach port " + port + " of " + String.join(", ", nodes) + ": " + category
                        + (isOpenToSome ? "; the call bridges are connected nevertheless" : "")
                        + (viaSharedPort.isEmpty()
                                ? ""
                                : "; users can connect through the shared port of " + viaSharedPort),
                "allow TCP to port " + port + " of " + String.join(", ", nodes) + " in the firewall, from "
                        + (purpose == HealthCheckCategory.LOGINS
                                ? "everybody"
                                : "call bridges and from the other nodes, which probe it"));
    }
}
