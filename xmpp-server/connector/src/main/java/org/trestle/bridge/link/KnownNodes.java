package org.trestle.bridge.link;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.protocol.connector.NodeList;

/**
 * The addresses and certificates of the nodes: those in the configuration, followed by those that the cluster has
 * reported and those in DNS. All links of a process share one instance, on their thread.
 *
 * <p>A refusal from a server that has not proved its membership is reported only if most addresses agree.
 */
public final class KnownNodes {
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(5);

    /**
     * The nodes in the configuration.
     *
     * @param components the addresses of the component ports, in order of preference
     * @param clients the addresses of the client ports, in order of preference
     * @param fingerprints the fingerprints of the trusted certificates
     * @param clusterCa the fingerprint of the cluster's CA; see {@link NodeTrustPolicy}
     * @param srvDomain the domain whose SRV records list further nodes
     */
    public record Configured(
            List<NodeAddress> components,
            List<NodeAddress> clients,
            List<String> fingerprints,
            @Nullable String clusterCa,
            @Nullable String srvDomain) {}

    private Configured configured;
    private Consumer<NodeList> onChange;

    /** The node that has answered at each address. One node can have several addresses. */
    private final Map<NodeAddress, String> nodeIds = new HashMap<>();

    private final IsolationDetector isolation = new IsolationDetector();

    private NodeList learned;
    private List<NodeAddress> discovered = List.of();
    private @Nullable String presentedFingerprint;
    private @Nullable Long refreshedNanos;

    /**
     * @param learned the list that an earlier run has saved
     * @param onChange saves a new list; must not block
     */
    public KnownNodes(Configured configured, NodeList learned, Consumer<NodeList> onChange) {
        this.configured = configured;
        this.learned = learned;
        this.onChange = onChange;
    }

    /** Continues with the nodes of a changed configuration. Open connections are not affected. */
    public void replaceWith(KnownNodes reloaded) {
        configured = reloaded.configured;
        learned = reloaded.learned;
        onChange = reloaded.onChange;
        discovered = List.of();
        refreshedNanos = null;
    }

    IsolationDetector isolation() {
        return isolation;
    }

    /** Returns the addresses in order of preference. */
    List<NodeAddress> addresses(NodeDialer.Port port) {
        // The SRV records for clients may lead to edges, so a client uses the hosts of the records for components.
        Stream<NodeAddress> fromDns = port == NodeDialer.Port.COMPONENT
                ? discovered.stream()
                : discovered.stream()
                        .flatMap(node ->
                                configured.clients().stream().map(own -> new NodeAddress(node.host(), own.port())));
        return Stream.concat(trustedAddresses(port).stream(), fromDns)
                .distinct()
                .toList();
    }

    @Nullable
    String srvDomain() {
        return configured.srvDomain();
    }

    void discovered(List<NodeAddress> components) {
        discovered = components;
    }

    /** Returns the addresses from the configuration and from the cluster. Unlike these, an answer from DNS can be forged. */
    List<NodeAddress> trustedAddresses(NodeDialer.Port port) {
        List<NodeAddress> own = port == NodeDialer.Port.COMPONENT ? configured.components() : configured.clients();
        // A loopback address that the cluster reports is useful only on the cluster's own host.
        boolean onNodeHost = own.stream().anyMatch(address -> isLoopback(address.host()));
        return Stream.concat(
                        own.stream(),
                        learned.nodes().stream()
                                .filter(node -> onNodeHost || !isLoopback(node.host()))
                                .map(node -> address(node, port)))
                .distinct()
                .toList();
    }

    private static NodeAddress address(NodeList.Node node, NodeDialer.Port port) {
        return new NodeAddress(
                node.host(), port == NodeDialer.Port.COMPONENT ? node.componentPort() : node.clientPort());
    }

    private static boolean isLoopback(String host) {
        return host.startsWith("127.") || host.equals("::1") || host.equals("localhost");
    }

    /** Returns the fingerprint of the newest known CA of the cluster, or null. */
    @Nullable
    String clusterCa() {
        return learned.clusterCa() == null ? configured.clusterCa() : learned.clusterCa();
    }

    /** Returns the nodes' certificates for clients. A report with a CA supersedes the configured ones, which may be stolen. */
    List<String> fingerprints() {
        return learned.clusterCa() == null
                ? Stream.concat(configured.fingerprints().stream(), fingerprints(learned))
                        .distinct()
                        .toList()
                : fingerprints(learned).toList();
    }

    private static Stream<String> fingerprints(NodeList list) {
        return list.nodes().stream().flatMap(node -> node.fingerprints().stream());
    }

    /** Records the certificate of the latest successful handshake. */
    void presented(String fingerprint) {
        presentedFingerprint = fingerprint;
    }

    /** Records which node has answered at an address. */
    void identify(NodeAddress address, String nodeId) {
        nodeIds.put(address, nodeId);
    }

    /** Returns whether two addresses are known to lead to one node. */
    boolean isSameNode(NodeAddress one, NodeAddress other) {
        String id = nodeId(one);
        return one.equals(other) || (id != null && id.equals(nodeId(other)));
    }

    private @Nullable String nodeId(NodeAddress address) {
        return learned.nodes().stream()
                .filter(node -> address(node, NodeDialer.Port.COMPONENT).equals(address))
                .map(NodeList.Node::id)
                .findFirst()
                .orElse(nodeIds.get(address));
    }

    /** Returns whether the caller should ask the cluster for its nodes now. It is true for one caller per interval. */
    boolean startRefresh(long nowNanos) {
        boolean due = refreshedNanos == null || nowNanos - refreshedNanos >= REFRESH_INTERVAL.toNanos();
        if (due) {
            refreshedNanos = nowNanos;
        }
        return due;
    }

    /** Adopts the cluster's list. A member that did not answer the cluster keeps what was known about it. */
    void learn(NodeList reported) {
        List<NodeList.Node> merged = new ArrayList<>();
        for (NodeList.Node node : reported.nodes()) {
            merged.add(learned.nodes().stream()
                    .filter(known -> node.fingerprints().isEmpty() && known.id().equals(node.id()))
                    .findFirst()
                    .orElse(node));
        }
        // A proxy that terminates TLS with a certificate of its own could never prove that it is a member.
        boolean isBehindProxy = clusterCa() == null
                && presentedFingerprint != null
                && fingerprints(reported).noneMatch(presentedFingerprint::equals);
        NodeList next = new NodeList(
                merged, isBehindProxy || reported.clusterCa() == null ? learned.clusterCa() : reported.clusterCa());
        if (!next.equals(learned)) {
            learned = next;
            nodeIds.keySet().retainAll(addresses(NodeDialer.Port.COMPONENT));
            onChange.accept(next);
        }
    }
}
