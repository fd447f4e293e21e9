package org.trestle.feature.reachability;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.crypto.Digests;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.feature.turn.ClusterRelayRegistry.KnownRelay;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Stores the reachability reports that this node has received, and the tokens that authorize a probe to submit them. It
 * also collects the reports and observed traffic of all nodes. Thread-safe.
 */
public final class ReachabilityReportStore {
    public static final Duration TICKET_LIFETIME = Duration.ofHours(1);

    private static final RpcMethod<RpcCodec.None, List<List<String>>> EVIDENCE =
            new RpcMethod<>("reachability.evidence", RpcCodec.NONE, StringRowJsonCodec.ROWS);
    private static final RpcMethod<String, List<List<String>>> TOKEN =
            new RpcMethod<>("reachability.token", RpcCodec.TEXT, StringRowJsonCodec.ROWS);
    public static final Duration QUERY_TIMEOUT = Duration.ofSeconds(4);
    private static final int MAX_TOKENS = 32;

    private final Dependencies parts;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> evidenceQuery;
    private final RpcEndpoint<String, List<List<String>>> tokenAnnouncement;
    private final Map<ReceivedProbeReport.Reporter, StoredReport> reports = new ConcurrentHashMap<>();

    /**
     * The tokens that currently authorize a probe to submit a report. Maps each token's hash to its time of issue,
     * oldest first. Guarded by its own monitor.
     */
    private final Map<String, Long> tokens = BoundedMap.fifo(MAX_TOKENS);

    private record StoredReport(OutsideReport report, long finishedNanos) {}

    /** The reachability evidence of all nodes that answered. {@code silent} names the nodes that did not answer. */
    public record ClusterEvidence(List<NodeReachabilityObservations> nodes, List<String> silent) {}

    /**
     * The dependencies of the reachability checks.
     *
     * @param publicName the name at which outside clients reach this node; null if none is configured
     * @param certificate supplies this node's certificate chain
     * @param relays supplies the cluster's relays
     * @param domains supplies the XMPP domains, with the primary one first
     * @param joinNames supplies the names, with optional ports, at which guests open the join page
     * @param nanos a monotonic clock
     */
    public record Dependencies(
            Cluster cluster,
            NodeConfig node,
            @Nullable String publicName,
            ReachabilityConfig config,
            ExternalTrafficTracker traffic,
            Supplier<List<X509Certificate>> certificate,
            Supplier<List<KnownRelay>> relays,
            Supplier<List<String>> domains,
            Supplier<List<String>> joinNames,
            LongSupplier nanos,
            Supplier<Instant> clock) {}

    public ReachabilityReportStore(Dependencies parts) {
        this.parts = parts;
        this.evidenceQuery = new RpcEndpoint<>(parts.cluster(), EVIDENCE);
        this.tokenAnnouncement = new RpcEndpoint<>(parts.cluster(), TOKEN);
        evidenceQuery.serve(() -> local().rows());
        tokenAnnouncement.serve(hash -> {
            addToken(hash);
            return CompletableFuture.completedFuture(List.of());
        });
    }

    public Dependencies parts() {
        return parts;
    }

    /** Returns the token by which a probe verifies that a DNS name reaches this node. The token reveals nothing about the node. */
    public static String identity(NodeId node) {
        return Digests.sha256Hex("trestle identity " + node.value()).substring(0, 24);
    }

    private NodeReachabilityObservations local() {
        String relayHost = parts.relays().get().stream()
                .filter(known -> known.relay().node().equals(parts.cluster().self()))
                .map(known -> known.relay().host())
                .findFirst()
                .orElse("");
        NodeAddress client = parts.node().node().client();
        boolean isBehindNat = parts.config().inside().contains(client.host()) && !relayHost.isEmpty();
        String host = Objects.requireNonNullElse(parts.publicName(), isBehindNat ? relayHost : client.host());
        NodeConfig.Listen listen = parts.node().advertised();
        long now = parts.nanos().getAsLong();
        List<ReceivedProbeReport> recent = new ArrayList<>();
        reports.forEach((reporter, stored) -> recent.add(
                new ReceivedProbeReport(reporter, stored.report(), Duration.ofNanos(now - stored.finishedNanos()))));
        recent.removeIf(received -> received.age().compareTo(parts.config().lifetime()) > 0);
        return new NodeReachabilityObservations(
                "",
                new ProbeTargetsAndCredentials.NodeEndpoints(
                        host,
                        client.port(),
                        Stream.of(listen.shared(), listen.web())
                                .filter(port -> port != 0)
                                .toList(),
                        identity(parts.cluster().self()),
                        Certificates.fingerprint(parts.certificate().get().get(0))),
                relayHost,
                parts.traffic().recent(),
                recent);
    }

    /**
     * Collects the observed traffic and the probe reports from all nodes. Blocks until every node has answered or timed
     * out.
     */
    public ClusterEvidence collect() throws ConsoleException {
        List<String> silent = new ArrayList<>();
        Map<String, List<List<String>>> replies = Await.done(
                        evidenceQuery.askServers(RpcCodec.None.VALUE), QUERY_TIMEOUT)
                .byName(silent::add);
        List<NodeReachabilityObservations> nodes = new ArrayList<>();
        for (Map.Entry<String, List<List<String>>> reply : replies.entrySet()) {
            nodes.add(NodeReachabilityObservations.of(reply.getKey(), reply.getValue()));
        }
        return new ClusterEvidence(nodes, silent);
    }

    /**
     * Stores the report of a reachability test.
     *
     * @param age the time since the test ended
     * @throws ConsoleException if the test was not run from outside the firewall, or is too old
     */
    public void accept(ReceivedProbeReport.Reporter reporter, OutsideReport report, Duration age)
            throws ConsoleException {
        InetAddress from = NetUtil.createInetAddressFromIpAddressString(report.from());
        if (from != null && !parts.traffic().isOutside(from)) {
            throw new ConsoleException("the check ran at " + report.from() + ", which is inside the site "
                    + "(trestle.doctor.inside-networks); run it on a machine outside the firewall");
        }
        if (age.compareTo(parts.config().lifetime()) > 0) {
            throw new ConsoleException("the report is " + DurationText.format(age)
                    + " old (trestle.doctor.evidence-lifetime); run the probe again");
        }
        reports.put(reporter, new StoredReport(report, parts.nanos().getAsLong() - age.toNanos()));
    }

    /**
     * Tells all reachable nodes to accept probe reports that carry this token. Blocks until every node has answered or
     * timed out.
     */
    public void announceToken(String token) throws ConsoleException {
        Await.done(tokenAnnouncement.askServers(Digests.sha256Hex(token)), QUERY_TIMEOUT);
    }

    private void addToken(String hash) {
        synchronized (tokens) {
            tokens.put(hash, parts.nanos().getAsLong());
        }
    }

    public boolean isValidToken(String token) {
        String hash = Digests.sha256Hex(token);
        synchronized (tokens) {
            Long issued = tokens.get(hash);
            return issued != null && parts.nanos().getAsLong() - issued < TICKET_LIFETIME.toNanos();
        }
    }
}
