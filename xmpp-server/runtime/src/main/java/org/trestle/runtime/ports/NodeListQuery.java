package org.trestle.runtime.ports;

import com.typesafe.config.ConfigUtil;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.protocol.connector.NodeList;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.query.ClusterQuery;
import org.trestle.runtime.shell.ConsoleException;

/** Collects the ports and certificates of all nodes, for packaged call bridges and connectors. Thread-safe. */
public final class NodeListQuery {
    /** A node answers with one row: its component port, followed by the fingerprints of its certificates. */
    private static final String SUBJECT = "component-port";

    private static final int DEFAULT_COMPONENT_PORT = 5223;
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(15);

    private final Cluster cluster;
    private final ClusterQuery query;
    private volatile boolean listensOnAll;

    /** The values of the options that name the nodes, as HOCON lists. */
    public record OptionValues(String componentNodes, String clientNodes, String fingerprints) {}

    public NodeListQuery(Cluster cluster) {
        this.cluster = cluster;
        this.query = new ClusterQuery(cluster);
    }

    /**
     * Starts to answer for this node. Called once per node.
     *
     * @param listen the address and the component port on which this node listens
     * @param fingerprints supplies the fingerprints of this node's certificates, the default one first, once the node has
     *     applied its pending settings. A new domain replaces the self-signed certificate
     */
    public NodeListQuery serve(NodeAddress listen, Supplier<CompletionStage<List<String>>> fingerprints) {
        listensOnAll = List.of("0.0.0.0", "::").contains(listen.host());
        query.register(
                SUBJECT,
                parameter -> fingerprints
                        .get()
                        .thenApply(values ->
                                List.of(Stream.concat(Stream.of(String.valueOf(listen.port())), values.stream())
                                        .toList())));
        return this;
    }

    /** Asks all nodes. One that does not answer is listed without fingerprints, and with this node's component port. */
    public CompletionStage<NodeList> query() {
        ClusterStatus status = cluster.status();
        return query(status, status.servers());
    }

    private CompletionStage<NodeList> query(ClusterStatus status, List<ClusterStatus.Peer> members) {
        return query.query(SUBJECT).thenApply(replies -> {
            int ownPort = members.stream()
                    .filter(peer -> peer.id().equals(status.self()))
                    .flatMap(peer -> row(replies, peer, status).stream().limit(1))
                    .mapToInt(Integer::parseInt)
                    .findFirst()
                    .orElse(DEFAULT_COMPONENT_PORT);
            List<NodeList.Node> nodes = new ArrayList<>();
            for (ClusterStatus.Peer peer : members) {
                List<String> row = row(replies, peer, status);
                nodes.add(new NodeList.Node(
                        peer.id().value(),
                        peer.cluster().host(),
                        row.isEmpty() ? ownPort : Integer.parseInt(row.get(0)),
                        peer.client().port(),
                        row.stream().skip(1).toList()));
            }
            return new NodeList(nodes);
        });
    }

    private static List<String> row(ClusterQuery.Replies replies, ClusterStatus.Peer peer, ClusterStatus status) {
        List<List<String>> rows = replies.rows().getOrDefault(ClusterQuery.name(peer, status.peers()), List.of());
        return rows.isEmpty() ? List.of() : rows.get(0);
    }

    /**
     * Returns the nodes for the configuration of a program. It blocks, and reports the nodes that did not answer.
     *
     * @param site the program's site label, or an empty string. The nodes of that site are listed first
     * @param onThisHost whether the program runs on this host and can reach this node over loopback
     */
    public OptionValues optionValues(String site, boolean onThisHost, ConsoleRequest request) throws ConsoleException {
        ClusterStatus status = cluster.status();
        List<ClusterStatus.Peer> preferred = status.servers().stream()
                .sorted(Comparator.comparing(
                                ClusterStatus.Peer::id, cluster.sites().nearestTo(site))
                        .thenComparing(peer -> !peer.id().equals(status.self())))
                .toList();
        List<NodeList.Node> nodes =
                Await.done(query(status, preferred), QUERY_TIMEOUT).nodes();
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
                list(nodes.stream().flatMap(node -> node.fingerprints().stream())));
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
