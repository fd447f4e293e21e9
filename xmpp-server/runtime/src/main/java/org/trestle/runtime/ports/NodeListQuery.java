package org.trestle.runtime.ports;

import com.typesafe.config.ConfigUtil;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.protocol.connector.NodeList;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;

/** Collects the ports and certificates of all nodes, for packaged call bridges and connectors. Thread-safe. */
public final class NodeListQuery {
    /**
     * A node's first row has its component port, followed by the fingerprints of its certificates. An optional second row has
     * the fingerprint of the cluster's CA.
     */
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("component-port", RpcCodec.NONE, StringRowJsonCodec.ROWS);

    private static final int DEFAULT_COMPONENT_PORT = 5223;
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(15);

    private final Cluster cluster;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;
    private volatile boolean listensOnAll;

    /**
     * The options that name the nodes.
     *
     * @param componentNodes a HOCON list, like {@code clientNodes}
     * @param sharedLines the lines that are the same for a call bridge and a connector
     */
    public record OptionValues(String componentNodes, String clientNodes, String sharedLines) {}

    public NodeListQuery(Cluster cluster) {
        this.cluster = cluster;
        this.query = new RpcEndpoint<>(cluster, RPC);
    }

    /**
     * Starts to answer for this node. Called once per node.
     *
     * @param listen the address on which this node listens, and its advertised component port
     * @param fingerprints supplies the fingerprints of this node's certificates, the default one first, once the node has
     *     applied its pending settings. A new domain replaces the self-signed certificate
     * @param clusterCa supplies the fingerprint of the CA that has certified this node, or null
     */
    public NodeListQuery serve(
            NodeAddress listen,
            Supplier<CompletionStage<List<String>>> fingerprints,
            Supplier<@Nullable String> clusterCa) {
        listensOnAll = List.of("0.0.0.0", "::").contains(listen.host());
        query.serve(parameter -> fingerprints.get().thenApply(values -> {
            List<String> first = Stream.concat(Stream.of(String.valueOf(listen.port())), values.stream())
                    .toList();
            String authority = clusterCa.get();
            return authority == null ? List.of(first) : List.of(first, List.of(authority));
        }));
        return this;
    }

    /** Asks all nodes. One that does not answer is listed without fingerprints, and with this node's component port. */
    public CompletionStage<NodeList> query() {
        ClusterStatus status = cluster.status();
        return query(status, status.servers());
    }

    private CompletionStage<NodeList> query(ClusterStatus status, List<ClusterStatus.Peer> members) {
        return query.askServers(RpcCodec.None.VALUE).thenApply(all -> {
            Map<String, List<List<String>>> replies = all.byName(listedWithoutFingerprints -> {});
            List<List<String>> own = members.stream()
                    .filter(peer -> peer.id().equals(status.self()))
                    .flatMap(peer -> rows(replies, peer, status).stream())
                    .toList();
            int ownPort = own.isEmpty()
                    ? DEFAULT_COMPONENT_PORT
                    : Integer.parseInt(own.get(0).get(0));
            List<NodeList.Node> nodes = new ArrayList<>();
            for (ClusterStatus.Peer peer : members) {
                List<String> row =
                        rows(replies, peer, status).stream().findFirst().orElse(List.of());
                nodes.add(new NodeList.Node(
                        peer.id().value(),
                        peer.cluster().host(),
                        row.isEmpty() ? ownPort : Integer.parseInt(row.get(0)),
                        peer.client().port(),
                        row.stream().skip(1).toList()));
            }
            return new NodeList(nodes, own.size() > 1 ? own.get(1).get(0) : null);
        });
    }

    private static List<List<String>> rows(
            Map<String, List<List<String>>> replies, ClusterStatus.Peer peer, ClusterStatus status) {
        return replies.getOrDefault(peer.uniqueName(status.servers()), List.of());
    }

    /**
     * Returns the nodes for the configuration of a program. It blocks, and reports the nodes that did not answer.
     *
     * @param domain the primary domain
     * @param site the program's site label, or an empty string. The nodes of that site are listed first
     * @param onThisHost whether the program runs on this host and can reach this node over loopback
     */
    public OptionValues optionValues(String domain, String site, boolean onThisHost, ConsoleRequest request)
            throws ConsoleException {
        ClusterStatus status = cluster.status();
        List<ClusterStatus.Peer> preferred = status.servers().stream()
                .sorted(Comparator.comparing(
                                ClusterStatus.Peer::id, cluster.sites().nearestTo(site))
                        .thenComparing(peer -> !peer.id().equals(status.self())))
                .toList();
        NodeList reported = Await.done(query(status, preferred), QUERY_TIMEOUT);
        List<NodeList.Node> nodes = reported.nodes();
        for (int i = 0; i < nodes.size(); i++) {
            if (nodes.get(i).fingerprints().isEmpty()) {
                request.progress(preferred.get(i).name() + " did not answer, so its certificate is not listed; the"
                        + " program will learn it from another node");
            }
        }
        String overLoopback = onThisHost && listensOnAll ? status.self().value() : "";
        return new OptionValues(
                addresses(nodes, overLoopback, NodeList.Node::componentPort),
                addresses(nodes, overLoopback, NodeList.Node::clientPort),
                sharedLines(reported, domain));
    }

    private static String sharedLines(NodeList reported, String domain) {
        String lines = "  fingerprints = "
                + list(reported.nodes().stream().flatMap(node -> node.fingerprints().stream())) + "\n";
        String clusterCa = reported.clusterCa();
        if (clusterCa == null) {
            return lines; // The program may still be of a release without the other options.
        }
        boolean isOnLoopback =
                reported.nodes().stream().allMatch(node -> node.host().startsWith("127."));
        return lines + "  cluster-ca = " + ConfigUtil.quoteString(clusterCa) + "\n"
                + (isOnLoopback ? "" : "  srv-domain = " + ConfigUtil.quoteString(domain) + "\n");
    }

    private static String addresses(List<NodeList.Node> nodes, String overLoopback, ToIntFunction<NodeList.Node> port) {
        return list(nodes.stream()
                .map(node -> new NodeAddress(
                                node.id().equals(overLoopback) ? "127.0.0.1" : node.host(), port.applyAsInt(node))
                        .toString()));
    }

    /** Formats the distinct values as a HOCON list. */
    public static String list(Stream<String> values) {
        return values.distinct().map(ConfigUtil::quoteString).collect(Collectors.joining(", ", "[", "]"));
    }
}
