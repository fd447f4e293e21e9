package org.trestle.feature.reachability;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpNetwork;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.probe.ProbeLogin;

/**
 * The instructions for a probe that runs outside the firewall. They list what to test, and authorize the probe to
 * create TURN allocations and to submit its report.
 *
 * @param token authorizes the report; empty if the probe was given only a domain
 * @param joinNames the host names, with optional ports, of the web page for joining calls
 * @param inside the networks behind the firewall
 */
public record ProbeTargetsAndCredentials(
        String token,
        Instant expires,
        List<String> domains,
        List<String> joinNames,
        InternalNetworkRanges inside,
        List<NodeEndpoints> nodes,
        List<RelayEndpoints> relays,
        List<EdgeEndpoint> edges) {
    public static final String PREFIX = "ticket-";

    /**
     * The public ports of a node.
     *
     * @param host the name or address at which outside clients are expected to reach the node
     * @param identity the identifying token that the node serves at {@link CallJoinPageHostCheck#IDENTITY_PATH}
     * @param fingerprint the fingerprint of the node's certificate, which the probe verifies before it submits its
     *     report
     */
    public record NodeEndpoints(
            String host, int clientPort, List<Integer> httpsPorts, String identity, String fingerprint) {}

    /**
     * The HTTPS port of an edge, through which the probe can submit its report.
     *
     * @param name a name that the edge publishes
     * @param fingerprint the fingerprint of the certificate for that name
     */
    public record EdgeEndpoint(String host, int port, String name, String fingerprint) {}

    /**
     * The public ports of a TURN relay.
     *
     * @param host the relay's advertised address
     * @param tlsHost the host name that the relay advertises to TLS clients, or else its address
     * @param range the port range for relayed addresses, such as {@code 24000-29999}
     * @param login the TURN credentials for the test; null if the cluster cannot issue any
     */
    public record RelayEndpoints(
            String host,
            int port,
            String tlsHost,
            List<Integer> tlsPorts,
            String range,
            @Nullable ProbeLogin login) {}

    /**
     * Returns the probe instructions for a run that was given only a domain. Such a probe finds its targets in public
     * DNS and has no credentials.
     */
    public static ProbeTargetsAndCredentials ofDomain(String domain) {
        return new ProbeTargetsAndCredentials(
                "",
                Instant.MAX,
                List.of(domain),
                List.of(),
                InternalNetworkRanges.PRIVATE,
                List.of(),
                List.of(),
                List.of());
    }

    public String encode() {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of(token, Long.toString(expires.toEpochMilli())));
        rows.add(domains);
        rows.add(joinNames);
        rows.add(inside.networks().stream().map(IpNetwork::text).toList());
        nodes.forEach(node -> rows.add(List.of(
                "node",
                node.host(),
                Integer.toString(node.clientPort()),
                join(node.httpsPorts()),
                node.identity(),
                node.fingerprint())));
        relays.forEach(relay -> rows.add(List.of(
                "relay",
                relay.host(),
                Integer.toString(relay.port()),
                relay.tlsHost(),
                join(relay.tlsPorts()),
                relay.range(),
                relay.login() == null ? "" : relay.login().username(),
                relay.login() == null ? "" : relay.login().password())));
        edges.forEach(edge ->
                rows.add(List.of("edge", edge.host(), Integer.toString(edge.port()), edge.name(), edge.fingerprint())));
        return CopyPasteTokenCodec.encode(PREFIX, rows);
    }

    public static ProbeTargetsAndCredentials decode(String text) throws ConsoleException {
        return CopyPasteTokenCodec.decode(PREFIX, text, "probe ticket", ProbeTargetsAndCredentials::of);
    }

    private static ProbeTargetsAndCredentials of(List<List<String>> rows) {
        return new ProbeTargetsAndCredentials(
                rows.get(0).get(0),
                Instant.ofEpochMilli(Long.parseLong(rows.get(0).get(1))),
                rows.get(1),
                rows.get(2),
                new InternalNetworkRanges(
                        rows.get(3).stream().map(IpNetwork::of).toList()),
                tagged(rows, "node")
                        .map(row -> new NodeEndpoints(
                                row.get(1), Integer.parseInt(row.get(2)), ports(row.get(3)), row.get(4), row.get(5)))
                        .toList(),
                tagged(rows, "relay")
                        .map(row -> new RelayEndpoints(
                                row.get(1),
                                Integer.parseInt(row.get(2)),
                                row.get(3),
                                ports(row.get(4)),
                                row.get(5),
                                row.get(6).isEmpty() ? null : new ProbeLogin(row.get(6), row.get(7))))
                        .toList(),
                tagged(rows, "edge")
                        .map(row -> new EdgeEndpoint(row.get(1), Integer.parseInt(row.get(2)), row.get(3), row.get(4)))
                        .toList());
    }

    private static Stream<List<String>> tagged(List<List<String>> rows, String tag) {
        return rows.stream().skip(4).filter(row -> row.get(0).equals(tag));
    }

    private static String join(List<Integer> ports) {
        return ports.stream().map(String::valueOf).collect(Collectors.joining(" "));
    }

    private static List<Integer> ports(String text) {
        return text.isEmpty()
                ? List.of()
                : Stream.of(text.split(" ")).map(Integer::valueOf).toList();
    }

    @Override
    public String toString() {
        return "ProbeTargetsAndCredentials" + domains;
    }
}
