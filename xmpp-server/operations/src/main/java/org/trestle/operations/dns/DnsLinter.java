package org.trestle.operations.dns;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.trestle.admin.dns.DnsReply;
import org.trestle.admin.dns.ResolverAddress;
import org.trestle.admin.dns.SrvTargets;
import org.trestle.operations.dns.ExpectedRecords.SrvService;
import org.trestle.operations.dns.ExpectedRecords.ZoneRecord;
import org.trestle.operations.dns.LinkHostResolver.LinkHost;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.HealthCheckCategory;
import org.xbill.DNS.Name;
import org.xbill.DNS.SRVRecord;

/** Analyzes a {@link SrvRepliesByResolver} for common DNS configuration mistakes. */
final class DnsLinter {
    private static final int DEFAULT_CLIENT_PORT = 5222;
    private static final Duration MAX_TTL = Duration.ofHours(1);
    private static final String FLUSH = "wait until the cached answer expires, or flush the cache of that resolver";

    private final SrvRepliesByResolver survey;
    private final List<ZoneRecord> lines;
    private final Map<String, Set<InetAddress>> nodes;
    private Set<InetSocketAddress> dead = Set.of();
    private final List<DiagnosticFinding> found = new ArrayList<>();

    /**
     * Low-priority findings, which are appended after all others: unanswered queries, and records whose long TTL would
     * delay a future DNS change.
     */
    private final List<DiagnosticFinding> later = new ArrayList<>();

    /** The faulty target hosts in the SRV records of the service that is being checked. */
    private final Set<Name> faultyHosts = new HashSet<>();

    private final Set<Name> reported = new HashSet<>();

    private DnsLinter(SrvRepliesByResolver survey, List<ZoneRecord> lines, Map<String, Set<InetAddress>> nodes) {
        this.survey = survey;
        this.lines = lines;
        this.nodes = nodes;
    }

    /**
     * Returns the DNS configuration problems that the resolvers' replies in {@code survey} reveal.
     *
     * @param lines the records that should be published
     * @param nodes the addresses of each node
     * @param links the hosts of this node's links, which the survey includes
     */
    static List<DiagnosticFinding> findings(
            SrvRepliesByResolver survey,
            List<ZoneRecord> lines,
            Map<String, Set<InetAddress>> nodes,
            List<LinkHost> links) {
        DnsLinter lint = new DnsLinter(survey, lines, nodes);
        lint.dead = lint.dead();
        survey.services().forEach(lint::service);
        links.forEach(lint::link);
        lint.found.addAll(lint.later);
        return lint.found.stream().distinct().toList();
    }

    private void link(LinkHost link) {
        Name host = DnsReply.name(link.host());
        List<DnsReply> replies = survey.hosts().getOrDefault(host, List.of());
        if (reported.contains(host) || replies.stream().allMatch(reply -> dead.contains(reply.server()))) {
            return;
        }
        String subject = "the links for invitations, uploads and calls name " + link.host();
        String alternative = link.host().equals(link.ownName())
                ? ""
                : "install a certificate that includes " + link.ownName()
                        + " and publish that name (\"dns expected\"), or ";
        Set<InetAddress> addresses = survey.addresses(host);
        if (replies.stream().noneMatch(DnsReply::answered)) {
            unanswered(Set.of(), link.host());
        } else if (addresses.isEmpty()) {
            add(Set.of(), subject + ", which has no address", alternative + address(host));
        } else if (link.isForeign()) {
            add(
                    Set.of(),
                    subject + ", whose address " + describe(addresses)
                            + " is not a known address of any node of this cluster",
                    alternative + "correct the address of " + link.host()
                            + "; if it is a load balancer's, set trestle.node.public-name = " + link.host()
                            + " on all nodes");
        }
    }

    private void service(SrvService wanted, List<List<DnsReply>> servers) {
        servers.forEach(tries -> unreliable(wanted, tries));
        List<List<DnsReply>> answering = servers.stream()
                .filter(tries -> tries.stream().anyMatch(DnsReply::answered))
                .toList();
        List<List<DnsReply>> withAnswer = answering.stream()
                .filter(tries -> !SrvRepliesByResolver.records(tries).isEmpty())
                .toList();
        if (answering.isEmpty()) {
            if (wanted.isNeeded()) {
                unanswered(wanted.functions(), DnsReply.describe(wanted.owner()));
            }
            return;
        }
        if (withAnswer.isEmpty()) {
            missing(wanted, answering);
            return;
        }
        disagreement(wanted, answering);
        Map<String, SRVRecord> all = new LinkedHashMap<>();
        withAnswer.forEach(
                tries -> SrvRepliesByResolver.records(tries).forEach(record -> all.putIfAbsent(key(record), record)));
        faultyHosts.clear();
        boolean allWrong = all.values().stream().noneMatch(record -> isCorrect(wanted, record));
        all.values().forEach(record -> record(wanted, record, allWrong));
        unlistedNodes(wanted, all.values());
        long ttl = withAnswer.stream()
                .flatMap(List::stream)
                .mapToLong(DnsReply::seconds)
                .max()
                .orElse(0);
        if (ttl > MAX_TTL.toSeconds()) {
            later.add(new DiagnosticFinding(
                    Layer.NAMES,
                    Set.of(),
                    DnsReply.describe(wanted.owner()) + " may be cached for "
                            + DurationText.format(Duration.ofSeconds(ttl)) + " (TTL " + ttl
                            + "): after a change, clients may use the old records for that long",
                    "publish it with a TTL of " + ExpectedRecords.TTL_SECONDS));
        }
    }

    /**
     * Reports the nodes that no SRV record points to, because clients cannot fail over to them.
     *
     * <p>Nothing is reported if there are at least as many faulty SRV targets as unlisted nodes. Those targets have
     * their own findings, and were probably meant to name these nodes.
     */
    private void unlistedNodes(SrvService wanted, Collection<SRVRecord> records) {
        Set<InetAddress> named = new HashSet<>();
        records.forEach(record -> named.addAll(survey.addresses(record.getTarget())));
        List<String> unlistedNodes = nodes.entrySet().stream()
                .filter(node -> Collections.disjoint(node.getValue(), named))
                .map(Map.Entry::getKey)
                .toList();
        if (wanted.isNeeded() && unlistedNodes.size() > faultyHosts.size() && unlistedNodes.size() < nodes.size()) {
            add(
                    Set.of(),
                    "no record of " + DnsReply.describe(wanted.owner()) + " leads to "
                            + String.join(" and ", unlistedNodes)
                            + (wanted.purpose() == null ? ": other servers" : ": clients")
                            + " cannot fail over there when another node fails",
                    publish(wanted));
        }
    }

    private void unanswered(Set<HealthCheckCategory> functions, String name) {
        later.add(DiagnosticFinding.notVerified(
                Layer.NAMES,
                functions,
                "no resolver answered the queries for " + name,
                "\"dns\" shows the resolvers of this node"));
    }

    private boolean isCorrect(SrvService wanted, SRVRecord record) {
        return wanted.ports().contains(record.getPort())
                && !survey.addresses(record.getTarget()).isEmpty();
    }

    private void unreliable(SrvService wanted, List<DnsReply> tries) {
        long failed = tries.stream().filter(Predicate.not(DnsReply::answered)).count();
        if (failed == 0) {
            return;
        }
        DnsReply failure = tries.stream()
                .filter(Predicate.not(DnsReply::answered))
                .findFirst()
                .orElseThrow();
        String subject = "the resolver " + ResolverAddress.format(failure.server());
        if (!dead.contains(failure.server())) {
            add(
                    Set.of(),
                    subject + " fails intermittently: " + failed + " of " + tries.size() + " queries for "
                            + DnsReply.describe(wanted.owner()) + " (" + failure.describe() + ")",
                    "find out why it fails: a client whose query fails cannot connect");
        }
    }

    /** Returns the resolvers that answered none of the queries, and adds one finding for each of them. */
    private Set<InetSocketAddress> dead() {
        Map<InetSocketAddress, Boolean> answers = new LinkedHashMap<>();
        Map<InetSocketAddress, String> failures = new HashMap<>();
        survey.services()
                .values()
                .forEach(servers -> servers.forEach(tries -> tries.forEach(reply -> {
                    answers.merge(reply.server(), reply.answered(), Boolean::logicalOr);
                    if (reply.kind() == DnsReply.Kind.FAILED) {
                        failures.put(reply.server(), reply.describe());
                    }
                })));
        answers.values().removeIf(answered -> answered);
        for (InetSocketAddress server : answers.keySet()) {
            String failure = failures.get(server);
            add(
                    Set.of(),
                    "the resolver " + ResolverAddress.format(server)
                            + (failure == null ? " does not answer" : " answers every query with " + failure),
                    (failure == null ? "check that it is running" : "allow this host to query it for these names")
                            + ", or remove it from /etc/resolv.conf, or with \"dns del forwardzone\" if it was set "
                            + "on the console");
        }
        return answers.keySet();
    }

    private void missing(SrvService wanted, List<List<DnsReply>> answering) {
        if (!wanted.isNeeded()) {
            return;
        }
        DnsReply reply =
                answering.get(0).stream().filter(DnsReply::answered).findFirst().orElseThrow();
        String ttl = reply.seconds() == 0
                ? ""
                : ", and may be cached for " + DurationText.format(Duration.ofSeconds(reply.seconds()));
        // Check whether the domain's own address belongs to a node. Clients fall back to that address if there is no
        // SRV record (RFC 6120 section 3.2.2), but call bridges do not.
        Set<InetAddress> itself = survey.addresses(DnsReply.name(wanted.domain()));
        String peers = wanted.purpose() == null ? "other servers" : "clients";
        boolean isFound = wanted.purpose() != HealthCheckCategory.BRIDGES
                && wanted.ports()
                        .contains(wanted.purpose() == null ? SrvTargets.DEFAULT_SERVER_PORT : DEFAULT_CLIENT_PORT)
                && nodes.values().stream().anyMatch(node -> !Collections.disjoint(node, itself));
        boolean isDirect = !isFound && hasOtherRecord(wanted);
        add(
                isFound || isDirect ? Set.of() : wanted.functions(),
                DnsReply.describe(wanted.owner()) + " has no SRV record: the resolver "
                        + ResolverAddress.format(reply.server())
                        + " says "
                        + reply.describe() + ttl
                        + (isDirect ? "; only " + peers + " that use direct TLS find the nodes" : "")
                        + (isFound
                                ? "; " + peers + " know only " + describe(itself)
                                        + " and cannot fail over to another node"
                                : ""),
                publish(wanted));
    }

    /**
     * Returns whether clients can find this cluster despite a missing SRV service, because the same domain has a
     * correct record for an alternative service, such as direct TLS (XEP-0368).
     */
    private boolean hasOtherRecord(SrvService missing) {
        return survey.services().entrySet().stream()
                .filter(other -> other.getKey().purpose() == missing.purpose()
                        && other.getKey().domain().equals(missing.domain()))
                .anyMatch(other -> other.getValue().stream()
                        .flatMap(tries -> SrvRepliesByResolver.records(tries).stream())
                        .anyMatch(record -> isCorrect(other.getKey(), record)));
    }

    /**
     * Returns advice that lists the DNS records to publish for this SRV service, ready to be copied into a zone file.
     */
    private String publish(SrvService wanted) {
        return "publish:\n"
                + lines.stream()
                        .filter(line -> line.owner().equals(wanted.owner()))
                        .map(ZoneRecord::toString)
                        .collect(Collectors.joining("\n"));
    }

    private void disagreement(SrvService wanted, List<List<DnsReply>> answering) {
        List<DnsReply> first = answering.get(0);
        for (List<DnsReply> other : answering.subList(1, answering.size())) {
            if (!reported(first).equals(reported(other))) {
                boolean isFirstRight = isComplete(wanted, first);
                boolean isKnown = isFirstRight != isComplete(wanted, other);
                List<DnsReply> old = isFirstRight ? other : first;
                long ttl = isKnown ? seconds(old) : Math.max(seconds(first), seconds(other));
                String subject = isKnown ? ResolverAddress.format(old.get(0).server()) : "one of them";
                add(
                        Set.of(),
                        "resolvers disagree about " + DnsReply.describe(wanted.owner()) + ": "
                                + ResolverAddress.format(first.get(0).server()) + " says " + reported(first) + ", "
                                + ResolverAddress.format(other.get(0).server()) + " says " + reported(other) + "; "
                                + subject
                                + " has a stale answer, and caches it for up to "
                                + DurationText.format(Duration.ofSeconds(ttl)),
                        FLUSH);
            }
        }
    }

    /** Returns whether all returned records are correct and together cover every node. */
    private boolean isComplete(SrvService wanted, List<DnsReply> tries) {
        Set<SRVRecord> records = SrvRepliesByResolver.records(tries);
        Set<InetAddress> named = new HashSet<>();
        records.forEach(record -> named.addAll(survey.addresses(record.getTarget())));
        return records.stream()
                        .allMatch(record -> isCorrect(wanted, record)
                                && nodes.values().stream()
                                        .anyMatch(node ->
                                                !Collections.disjoint(node, survey.addresses(record.getTarget()))))
                && nodes.values().stream().noneMatch(node -> Collections.disjoint(node, named));
    }

    private static long seconds(List<DnsReply> tries) {
        return tries.stream().mapToLong(DnsReply::seconds).max().orElse(0);
    }

    private static List<String> reported(List<DnsReply> tries) {
        List<String> reported = SrvRepliesByResolver.records(tries).stream()
                .map(DnsLinter::key)
                .sorted()
                .distinct()
                .toList();
        return reported.isEmpty() ? List.of("nothing") : reported;
    }

    private static String key(SRVRecord record) {
        return record.getPriority() + " " + record.getWeight() + " " + record.getPort() + " "
                + DnsReply.describe(record.getTarget());
    }

    private void record(SrvService wanted, SRVRecord record, boolean allWrong) {
        Set<HealthCheckCategory> stops = allWrong && wanted.isNeeded() ? wanted.functions() : Set.of();
        Name target = record.getTarget();
        String subject = "a record of " + DnsReply.describe(wanted.owner()) + " (" + key(record) + ")";
        if (target.equals(Name.root)) {
            add(stops, subject + " declares that the service is not available", publish(wanted));
            return;
        }
        if (!wanted.ports().contains(record.getPort())) {
            String right = wanted.ports().stream().map(String::valueOf).collect(Collectors.joining(" or "));
            add(stops, subject + " names port " + record.getPort() + ", which should be " + right, publish(wanted));
        }
        Set<InetAddress> addresses = survey.addresses(target);
        List<DnsReply> replies = survey.hosts().getOrDefault(target, List.of());
        if (replies.stream().anyMatch(DnsReply::aliased)) {
            host(
                    target,
                    Set.of(),
                    subject + " names an alias (CNAME): some clients do not follow it (RFC 2782)",
                    "name the host itself, or give " + DnsReply.describe(target) + " an address of its own");
        }
        if (replies.stream().noneMatch(DnsReply::answered)) {
            unanswered(wanted.functions(), DnsReply.describe(target));
        } else if (addresses.isEmpty()) {
            host(
                    target,
                    stops,
                    subject + " names a host that has no address: " + DnsReply.describe(target),
                    address(target));
        } else if (!addresses.isEmpty()
                && nodes.values().stream().allMatch(each -> Collections.disjoint(each, addresses))) {
            host(
                    target,
                    Set.of(),
                    subject + " leads to " + describe(addresses)
                            + ", which is not a known address of any node of this cluster",
                    "unless that is the external address of a NAT, correct the address of " + DnsReply.describe(target)
                            + ", or configure the node's address (trestle.node.address)");
        }
    }

    /**
     * Adds a finding for a faulty SRV target host. Several services can name the same host, so a warning is added only
     * once per host. An outage ({@code stops} is not empty) is always added.
     */
    private void host(Name target, Set<HealthCheckCategory> stops, String describe, String remedy) {
        faultyHosts.add(target);
        if (reported.add(target) || !stops.isEmpty()) {
            add(stops, describe, remedy);
        }
    }

    private String address(Name target) {
        String records = lines.stream()
                .filter(line -> !line.type().equals("SRV") && line.owner().equalsIgnoreCase(target.toString()))
                .map(ZoneRecord::toString)
                .collect(Collectors.joining("\n"));
        return records.isEmpty() ? "publish its address: " + target + " IN A <address>" : "publish:\n" + records;
    }

    private static String describe(Set<InetAddress> addresses) {
        return addresses.stream().map(InetAddress::getHostAddress).collect(Collectors.joining(", "));
    }

    private void add(Set<HealthCheckCategory> stops, String describe, String remedy) {
        found.add(new DiagnosticFinding(Layer.NAMES, stops, describe, remedy));
    }
}
