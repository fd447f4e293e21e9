package org.trestle.feature.edge.admin;

import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.feature.edge.EdgePublicHostname;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The DNS records that outside clients need, as lines of a zone file. {@code dns expected} lists the records for the
 * internal network.
 *
 * @param silent the edges whose addresses are unknown, because this node has not reached them since it started
 */
record PublicDnsRecords(List<String> records, List<String> silent) {
    static final OutputFields<PublicDnsRecords> FIELDS = OutputFields.of(
            fields -> fields.with("records", OutputSchema.list(OutputSchema.TEXT), PublicDnsRecords::records)
                    .with("missingEdges", OutputSchema.list(OutputSchema.TEXT), PublicDnsRecords::silent)
                    .withText(PublicDnsRecords::text));

    /**
     * Returns the DNS records that outside clients and servers need in order to reach the edge proxies.
     *
     * @param domains the XMPP domains; their SRV records point to the first host name in {@code published}
     * @param federated the domains that other XMPP servers look up
     */
    static PublicDnsRecords of(
            List<LinkState> links, List<EdgePublicHostname> published, List<String> domains, List<String> federated) {
        List<AdvertisedEdgeConfig> edges = links.stream()
                .flatMap(link -> Stream.ofNullable(link.profile()))
                .toList();
        List<String> names = published.stream()
                .filter(name -> !name.isAddress())
                .map(EdgePublicHostname::name)
                .toList();
        Set<String> records = new LinkedHashSet<>();
        names.forEach(name -> edges.forEach(edge -> records.add(address(name, edge))));
        edges.stream()
                .filter(edge -> !edge.turnName().isEmpty())
                .forEach(edge -> records.add(address(edge.turnName(), edge)));
        for (String domain : names.isEmpty() ? List.<String>of() : domains) {
            for (AdvertisedEdgeConfig edge : edges) {
                if (edge.clientPort() != 0) {
                    records.add("_xmpp-client._tcp." + SubjectAltNames.ascii(domain) + ". IN SRV 10 1 "
                            + edge.clientPort() + " " + names.get(0) + ".");
                }
                if (edge.httpsPort() != 0) {
                    records.add("_xmpps-client._tcp." + SubjectAltNames.ascii(domain) + ". IN SRV 10 1 "
                            + edge.httpsPort() + " " + names.get(0) + ".");
                }
            }
        }
        for (String domain : names.isEmpty() ? List.<String>of() : federated) {
            edges.stream()
                    .filter(edge -> edge.serverPort() != 0)
                    .forEach(edge -> records.add("_xmpp-server._tcp." + SubjectAltNames.ascii(domain) + ". IN SRV 10 1 "
                            + edge.serverPort() + " " + names.get(0) + "."));
        }
        return new PublicDnsRecords(
                List.copyOf(records),
                links.stream()
                        .filter(link -> link.profile() == null)
                        .map(link -> link.edge().name())
                        .toList());
    }

    private static String address(String name, AdvertisedEdgeConfig edge) {
        return name + ". IN " + (edge.publicAddress() instanceof Inet4Address ? "A " : "AAAA ") + edge.publicHost();
    }

    private String text() {
        List<String> lines = new ArrayList<>();
        lines.add(
                records.isEmpty()
                        ? "; No records are needed until an edge is enrolled and a host name is published."
                        : "; For the outside DNS only. A domain's SRV records are needed only if its users run XMPP clients outside.");
        lines.addAll(records);
        silent.forEach(edge ->
                lines.add("; The records of edge " + edge + " are missing, because this node has not reached it."));
        return lines.stream().map(line -> line + "\n").collect(Collectors.joining());
    }
}
