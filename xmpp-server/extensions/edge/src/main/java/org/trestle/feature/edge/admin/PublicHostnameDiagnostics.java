package org.trestle.feature.edge.admin;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.net.ServerIdentity;
import org.trestle.net.peer.AddressScope;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.pki.CertificateChain;
import org.trestle.runtime.pki.CertificateChecks;

/**
 * Builds the {@code xmpp doctor} findings about the public host names that the edge proxies serve, and about their
 * certificates and DNS records.
 *
 * @param published the certificate that is presented for each public name
 * @param innerNames the internal host names at which nodes and call bridges reach the nodes
 * @param domains the XMPP domains
 * @param resolved the addresses of the names that this node could resolve in time
 */
record PublicHostnameDiagnostics(
        List<EdgeStatusSnapshot> edges,
        Map<String, ServerIdentity> published,
        List<String> innerNames,
        List<String> domains,
        Map<String, List<InetAddress>> resolved,
        Instant now) {

    List<DiagnosticFinding> all() {
        List<DiagnosticFinding> found = new ArrayList<>();
        innerNames.forEach(
                name -> edgeAt(name)
                        .ifPresent(
                                edge -> found.add(
                                        new DiagnosticFinding(
                                                Layer.NAMES,
                                                Set.of(HealthCheckCategory.BRIDGES),
                                                "the inner name " + name + " resolves to edge "
                                                        + edge.edge().name()
                                                        + ", which does not forward the ports for call bridges and nodes",
                                                "make the inside DNS answer with the node's own address; only the outside DNS may point to an edge (\"edge dns\" and \"dns expected\" list the records)"))));
        for (EdgeStatusSnapshot edge : edges) {
            EdgeStatusReport report = edge.report();
            AdvertisedEdgeConfig profile = edge.link().profile();
            if (report != null && profile != null && !edge.edge().draining()) {
                report.unpublished().stream()
                        .filter(name -> EdgeDiagnostics.isRecent(name) && !published.containsKey(name.label()))
                        .map(name -> unpublished(edge, name))
                        .min(Comparator.comparing(DiagnosticFinding::layer))
                        .ifPresent(found::add);
                publicAddress(edge, profile, report).ifPresent(found::add);
                ports(edge, profile, report, found);
            }
        }
        if (published.isEmpty()) {
            found.add(new DiagnosticFinding(
                    Layer.SERVICE,
                    Set.of(),
                    "no name is published, so the edges refuse browsers that ask for a host name",
                    "run \"edge publish <host-name>\""));
        }
        published.forEach((name, identity) -> certificate(name, identity).ifPresent(found::add));
        return found;
    }

    private Optional<EdgeStatusSnapshot> edgeAt(String name) {
        List<InetAddress> addresses = resolved.getOrDefault(name, List.of());
        return edges.stream()
                .filter(edge -> {
                    AdvertisedEdgeConfig profile = edge.link().profile();
                    return addresses.contains(edge.edge().address().getAddress())
                            || (profile != null && addresses.contains(profile.publicAddress()));
                })
                .findFirst();
    }

    /**
     * Returns the warning that a client asked an edge proxy for a host name that the edge is not configured to serve.
     * If the name is unrelated to this installation, the client was probably a scanner, so the warning gets a lower
     * priority.
     */
    private DiagnosticFinding unpublished(EdgeStatusSnapshot edge, Activity name) {
        boolean related = published.isEmpty()
                || edgeAt(name.label()).isPresent()
                || Stream.concat(published.keySet().stream(), domains.stream())
                        .anyMatch(own -> parentDomain(own).equals(parentDomain(name.label())));
        return new DiagnosticFinding(
                related ? Layer.SERVICE : Layer.NETWORK,
                Set.of(),
                "edge " + edge.edge().name() + " has refused the unpublished name "
                        + TerminalEscaper.quoted(name.label(), 100) + ", " + EdgeStatusView.latest(name),
                "if guests use this name, run \"edge publish "
                        + (HostName.problem(name.label()) == null ? name.label() : "<host-name>")
                        + "\"; a name that is not yours comes from a scanner");
    }

    /** Returns the last two labels of a DNS name, such as {@code example.com} for {@code meet.example.com}. */
    private static String parentDomain(String name) {
        return name.substring(name.lastIndexOf('.', name.lastIndexOf('.') - 1) + 1);
    }

    /**
     * Returns a finding if a public DNS name does not resolve to the edge proxy's public address. Private addresses in
     * DNS answers are ignored, because the internal DNS may differ from the public one.
     *
     * <p>The name of the edge's TURN relay is always checked. The names for web clients are checked only until a client
     * has reached the relay. After that the address is known to work, and those names may legitimately point to a load
     * balancer.
     */
    private Optional<DiagnosticFinding> publicAddress(
            EdgeStatusSnapshot edge, AdvertisedEdgeConfig profile, EdgeStatusReport report) {
        boolean reached = !report.relay().sightings().isEmpty();
        for (String name : Stream.concat(
                        Stream.of(profile.turnName()), reached ? Stream.empty() : published.keySet().stream())
                .toList()) {
            List<InetAddress> addresses = resolved.getOrDefault(name, List.of()).stream()
                    .filter(address -> !AddressScope.isInternal(NetUtil.toAddressString(address))
                            && address.getClass() == profile.publicAddress().getClass())
                    .toList();
            boolean isTurnName = name.equals(profile.turnName());
            boolean matches = isTurnName
                    ? addresses.contains(profile.publicAddress())
                    : edgeAt(name).isPresent();
            if (!addresses.isEmpty() && !matches) {
                return Optional.of(new DiagnosticFinding(
                        Layer.NAMES,
                        isTurnName && !reached ? Set.of(HealthCheckCategory.MEDIA) : Set.of(),
                        "edge " + edge.edge().name() + " may have the wrong public address: it advertises "
                                + profile.publicHost() + ", but " + name + " resolves to "
                                + addresses.stream()
                                        .map(NetUtil::toAddressString)
                                        .collect(Collectors.joining(", ")),
                        "correct the DNS record (\"edge dns\"), or " + EdgeDiagnostics.SET_PUBLIC_ADDRESS));
            }
        }
        return Optional.empty();
    }

    /**
     * Adds a finding for each of the edge proxy's public HTTPS and XMPP ports. A node cannot test the outer firewall,
     * so a port counts as verified only if an outside client has connected to it.
     */
    private static void ports(
            EdgeStatusSnapshot edge,
            AdvertisedEdgeConfig profile,
            EdgeStatusReport report,
            List<DiagnosticFinding> found) {
        for (PublicPort port : List.of(PublicPort.HTTPS, PublicPort.CLIENT)) {
            String subject =
                    "port " + profile.port(port) + " of edge " + edge.edge().name();
            if (profile.port(port) != 0) {
                found.add(report.arrivals().stream()
                        .filter(arrival -> arrival.label().equals(port.label()))
                        .findFirst()
                        .map(arrival -> DiagnosticFinding.verified(
                                Layer.NETWORK,
                                Set.of(),
                                "clients reach " + subject + ", " + EdgeStatusView.latest(arrival)))
                        .orElseGet(() -> DiagnosticFinding.notVerified(
                                Layer.NETWORK,
                                report.arrivals().isEmpty() ? Set.of(HealthCheckCategory.LOGINS) : Set.of(),
                                "no outside client has reached " + subject + " at " + profile.publicHost(),
                                EdgeDiagnostics.HOW_TO_VERIFY)));
            }
        }
    }

    private Optional<DiagnosticFinding> certificate(String name, ServerIdentity identity) {
        List<String> problems = CertificateChain.isRoot(identity.certificate()) && identity.covers(name)
                ? List.of("it is self-signed")
                : CertificateChecks.problems(identity, name, now);
        return problems.isEmpty()
                ? Optional.empty()
                : Optional.of(new DiagnosticFinding(
                        Layer.CERTIFICATE,
                        Set.of(),
                        "browsers warn of an insecure connection to " + name + ", because they refuse its certificate: "
                                + String.join("; ", problems),
                        "enable ACME (trestle.acme), or run \"edge publish " + name + " <key> <crt>\""));
    }
}
