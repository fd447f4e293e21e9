package org.trestle.operations.dns;

import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.admin.dns.DnsReply;
import org.trestle.operations.dns.ExpectedRecords.ClusterTopology;
import org.trestle.operations.dns.ExpectedRecords.Node;
import org.trestle.operations.dns.ExpectedRecords.Relay;
import org.trestle.operations.dns.ExpectedRecords.ZoneRecord;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.xbill.DNS.Name;
import org.xbill.DNS.SRVRecord;

/**
 * Compares the published A and AAAA records with the {@link ExpectedRecords}. The operator may choose other names, and assign the floating
 * addresses to them in any order. {@link DnsLinter} reports the names that lead to no node at all.
 */
final class AddressRecordLinter {
    private final SrvRepliesByResolver survey;
    private final ClusterTopology topology;
    private final List<ZoneRecord> expected;
    private final List<DiagnosticFinding> found = new ArrayList<>();

    private AddressRecordLinter(SrvRepliesByResolver survey, ClusterTopology topology) {
        this.survey = survey;
        this.topology = topology;
        this.expected = ExpectedRecords.lines(topology).stream()
                .filter(line -> !line.type().equals("SRV"))
                .toList();
    }

    /** @param survey must include the {@link #relayHosts} */
    static List<DiagnosticFinding> findings(SrvRepliesByResolver survey, ClusterTopology topology) {
        AddressRecordLinter lint = new AddressRecordLinter(survey, topology);
        lint.targets();
        topology.nodes().forEach(lint::relay);
        return lint.found.stream().distinct().toList();
    }

    /** Returns the names of relays that must be resolved for {@link #findings}. */
    static List<Name> relayHosts(ClusterTopology topology) {
        return topology.nodes().stream()
                .flatMap(node -> Stream.concat(
                        Stream.ofNullable(ExpectedRecords.separateRelayName(topology, node)),
                        Stream.ofNullable(node.relay()).map(Relay::tlsHost).filter(name -> !name.isEmpty())))
                .map(DnsReply::name)
                .toList();
    }

    private void targets() {
        Set<String> bypassing = ofNodes(node -> node.isPublishedAsFloating() ? fixed(node) : Stream.empty());
        Set<String> known =
                ofNodes(node -> Stream.concat(fixed(node), node.floating().all()));
        topology.nodes()
                .forEach(node -> known.addAll(
                        node.relay() == null ? List.of() : node.relay().addresses()));
        boolean areAllKnown = topology.nodes().stream()
                .allMatch(
                        node -> HostName.isAddress(node.host()) && !node.fixed().isEmpty());
        Set<String> reached = new LinkedHashSet<>();
        for (Name target : targetNames()) {
            Set<String> addresses = addresses(target);
            reached.addAll(addresses);
            List<String> fixed = addresses.stream().filter(bypassing::contains).toList();
            List<String> foreign =
                    addresses.stream().filter(each -> !known.contains(each)).toList();
            if (!fixed.isEmpty()) {
                add(
                        DnsReply.describe(target) + " leads to the fixed address " + String.join(", ", fixed)
                                + " instead of a floating one: after a power loss, its peers stay cut off for minutes",
                        "remove that record, and " + publishAll());
            } else if (areAllKnown && !foreign.isEmpty() && foreign.size() < addresses.size()) {
                add(
                        DnsReply.describe(target) + " also leads to " + String.join(", ", foreign)
                                + ", which is not a known address of any node of this cluster",
                        "unless that is the external address of a NAT, correct or remove that record");
            }
        }
        if (found.isEmpty() && !reached.isEmpty() && targetNames().stream().allMatch(this::isAnswered)) {
            unusedFloatingAddresses(reached);
        }
    }

    private void unusedFloatingAddresses(Set<String> reached) {
        Set<String> unused = ofNodes(node -> node.floating().own().stream());
        unused.removeAll(reached);
        if (!unused.isEmpty()) {
            add(
                    "no SRV target leads to the floating address " + String.join(", ", unused),
                    topology.nodes().stream().allMatch(Node::isPublishedAsFloating)
                            ? publishAll()
                            : "a node's cluster address must not move, so give each node another trestle.node.public-name,"
                                    + " and publish the records of \"dns expected\"");
        }
    }

    private void relay(Node node) {
        Relay relay = node.relay();
        if (relay == null) {
            return;
        }
        Set<String> floating = ofNodes(each -> each.floating().all());
        floating.removeAll(relay.addresses());
        if (!relay.tlsHost().isEmpty() && !Collections.disjoint(floating, addresses(DnsReply.name(relay.tlsHost())))) {
            add(
                    "the relay of " + node.name() + " is offered as " + relay.tlsHost()
                            + ", which leads to a floating address: its calls end when that address moves",
                    "set trestle.turn.name to a name that leads to " + relay.host() + ", and is in the certificate");
        }
        String name = ExpectedRecords.separateRelayName(topology, node);
        if (name == null || !isAnswered(DnsReply.name(name))) {
            return;
        }
        List<ZoneRecord> records =
                expected.stream().filter(line -> line.owner().equals(name)).toList();
        Set<String> addresses = addresses(DnsReply.name(name));
        // The name is optional unless the node's own name is a floating one, because XMPP clients ask the server for
        // relays.
        boolean isWrong = node.isPublishedAsFloating()
                ? !addresses.containsAll(records.stream().map(ZoneRecord::data).toList())
                        || !Collections.disjoint(floating, addresses)
                : !addresses.isEmpty()
                        && Collections.disjoint(addresses, relay.addresses())
                        && fixed(node).noneMatch(addresses::contains);
        if (isWrong) {
            add(
                    DnsReply.describe(DnsReply.name(name)) + ", the name of the relay of " + node.name()
                            + (addresses.isEmpty() ? ", has no address" : ", leads to " + String.join(", ", addresses)),
                    publish(records));
        }
    }

    private Set<Name> targetNames() {
        return survey.services().values().stream()
                .flatMap(List::stream)
                .flatMap(tries -> SrvRepliesByResolver.records(tries).stream())
                .map(SRVRecord::getTarget)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private boolean isAnswered(Name host) {
        return survey.hosts().getOrDefault(host, List.of()).stream().anyMatch(DnsReply::answered);
    }

    private Set<String> addresses(Name host) {
        return survey.addresses(host).stream()
                .map(NetUtil::toAddressString)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private static Stream<String> fixed(Node node) {
        return Stream.concat(Stream.of(node.host()), node.fixed().stream());
    }

    private Set<String> ofNodes(Function<Node, Stream<String>> addresses) {
        return topology.nodes().stream().flatMap(addresses).collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private String publishAll() {
        Set<String> floating = ofNodes(node -> node.floating().own().stream());
        return "let the SRV records of \"dns expected\" lead to these:\n"
                + text(expected.stream()
                        .filter(line -> floating.contains(line.data()))
                        .toList());
    }

    private static String publish(List<ZoneRecord> records) {
        return "publish:\n" + text(records);
    }

    private static String text(List<ZoneRecord> records) {
        return records.stream().map(ZoneRecord::toString).collect(Collectors.joining("\n"));
    }

    private void add(String description, String remedy) {
        found.add(new DiagnosticFinding(Layer.NAMES, Set.of(), description, remedy));
    }
}
