package org.trestle.feature.calls.admin;

import com.typesafe.config.ConfigUtil;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.query.ClusterQuery;
import org.trestle.runtime.shell.ConsoleException;

/** Writes the configuration of a packaged call bridge, with the component port and the certificate of every node. */
public final class BridgeConfigWriter {
    private static final String SUBJECT = "component-port";
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(15);

    private final Cluster cluster;
    private final ClusterQuery query;
    private final NodeAddress listen;

    /**
     * @param listen the address and the component port on which this node listens
     * @param fingerprint supplies the fingerprint of this node's certificate, once the node has applied its pending
     *     settings. A new domain replaces the self-signed certificate
     */
    public BridgeConfigWriter(Cluster cluster, NodeAddress listen, Supplier<CompletionStage<String>> fingerprint) {
        this.cluster = cluster;
        this.listen = listen;
        this.query = new ClusterQuery(cluster);
        query.register(
                SUBJECT,
                parameter ->
                        fingerprint.get().thenApply(value -> List.of(List.of(String.valueOf(listen.port()), value))));
    }

    /**
     * Returns the text of the bridge's configuration file.
     *
     * @param site the bridge's site label, or an empty string. The nodes of that site are listed first
     * @param onThisHost whether the bridge runs on this host and can reach this node over loopback, where it needs no
     *     certificate
     */
    String text(CallBridge bridge, String domain, String site, boolean onThisHost, ConsoleRequest request)
            throws ConsoleException {
        ClusterStatus status = cluster.status();
        ClusterQuery.Replies replies = Await.done(query.query(SUBJECT), QUERY_TIMEOUT);
        boolean listensOnAll = List.of("0.0.0.0", "::").contains(listen.host());
        List<String> nodes = new ArrayList<>();
        List<String> fingerprints = new ArrayList<>();
        List<ClusterStatus.Peer> preferred = status.servers().stream()
                .sorted(Comparator.comparing(
                                ClusterStatus.Peer::id, cluster.sites().nearestTo(site))
                        .thenComparing(peer -> !peer.id().equals(status.self())))
                .toList();
        for (ClusterStatus.Peer peer : preferred) {
            List<List<String>> rows = replies.rows().getOrDefault(ClusterQuery.name(peer, status.peers()), List.of());
            boolean self = peer.id().equals(status.self());
            String host = self && onThisHost && listensOnAll
                    ? "127.0.0.1"
                    : peer.cluster().host();
            int port = rows.isEmpty()
                    ? listen.port()
                    : Integer.parseInt(rows.get(0).get(0));
            nodes.add(new NodeAddress(host, port).toString());
            if (rows.isEmpty()) {
                request.progress(peer.name() + " did not answer, so the bridge will accept its certificate only if the "
                        + "host's trust store does; repeat this command when that node is up");
            } else {
                fingerprints.add(rows.get(0).get(1));
            }
        }
        return "# Written by \"trestle bridge init\". Run it again after you add a node or replace a certificate.\n"
                + (site.isEmpty() ? "" : "trestle.site = " + ConfigUtil.quoteString(site) + "\n")
                + "trestle.bridge {\n"
                + "  domain = " + ConfigUtil.quoteString(bridge.name() + "." + domain) + "\n"
                + "  secret = " + ConfigUtil.quoteString(bridge.secret().reveal()) + "\n"
                + "  nodes = " + list(nodes) + "\n"
                + "  fingerprints = " + list(fingerprints) + "\n"
                + "}\n";
    }

    private static String list(List<String> values) {
        return values.stream().distinct().map(ConfigUtil::quoteString).collect(Collectors.joining(", ", "[", "]"));
    }
}
