package org.trestle.node.dns;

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
import org.trestle.node.console.Ages;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Finding.Layer;
import org.trestle.node.console.Purpose;
import org.trestle.node.dns.Publication.Line;
import org.trestle.node.dns.Publication.Wanted;
import org.xbill.DNS.Name;
import org.xbill.DNS.SRVRecord;

/** Analyzes a {@link Survey} for common DNS configuration mistakes. */
final class Lint {
    private static final int CLIENTS = 5222;
    private static final Duration LONGEST = Duration.ofHours(1);
    private static final String FLUSH = "wait until the cached answer expires, or flush the cache of that resolver";

    private final Survey survey;
    private final List<Line> lines;
    private final Map<String, Set<InetAddress>> nodes;
    private Set<InetSocketAddress> dead = Set.of();
    private final List<Finding> found = new ArrayList<>();

    /** Findings about records that are correct now but would delay a future change. */
    private final List<Finding> later = new ArrayList<>();

    /** The faulty hosts in the records of the current service, and all hosts that have already been reported. */
    private final Set<Name> astray = new HashSet<>();

    private final Set<Name> told = new HashSet<>();

    private Lint(Survey survey, List<Line> lines, Map<String, Set<InetAddress>> nodes) {
        this.survey = survey;
        this.lines = lines;
        this.nodes = nodes;
    }

    /**
     * @param lines the records that should be published
     * @param nodes the addresses of each node
     */
    static List<Finding> findings(Survey survey, List<Line> lines, Map<String, Set<InetAddress>> nodes) {
        Lint lint = new Lint(survey, lines, nodes);
        lint.dead = lint.dead();
        survey.services().forEach(lint::service);
        lint.found.addAll(lint.later);
        return List.copyOf(lint.found);
    }

    private void service(Wanted wanted, List<List<Reply>> servers) {
        servers.forEach(tries -> unreliable(wanted, tries));
        List<List<Reply>> answering = servers.stream()
                .filter(tries -> tries.stream().anyMatch(Reply::answered))
                .toList();
        List<List<Reply>> knowing = answering.stream()
                .filter(tries -> !Survey.records(tries).isEmpty())
                .toList();
        if (answering.isEmpty()) {
            return;
        }
        if (knowing.isEmpty()) {
            missing(wanted, answering);
            return;
        }
        disagreement(wanted, answering);
        Map<String, SRVRecord> all = new LinkedHashMap<>();
        knowing.forEach(tries -> Survey.records(tries).forEach(record -> all.putIfAbsent(key(record), record)));
        astray.clear();
        boolean allWrong = all.values().stream().noneMatch(record -> isRight(wanted, record));
        all.values().forEach(record -> record(wanted, record, allWrong));
        left(wanted, all.values());
        long kept = knowing.stream()
                .flatMap(List::stream)
                .mapToLong(Reply::seconds)
                .max()
                .orElse(0);
        if (kept > LONGEST.toSeconds()) {
            later.add(new Finding(
                    Layer.NAMES,
                    Set.of(),
                    Reply.words(wanted.owner()) + " may be cached for " + Ages.words(Duration.ofSeconds(kept))
                            + " (TTL " + kept + "): after a change, clients may use the old records for that long",
                    "publish it with a TTL of " + Publication.SECONDS));
        }
    }

    /**
     * Reports nodes that no record points to, because clients cannot fail over to them. A faulty host explains one
     * missing node and has already been reported.
     */
    private void left(Wanted wanted, Collection<SRVRecord> records) {
        Set<InetAddress> named = new HashSet<>();
        records.forEach(record -> named.addAll(survey.addresses(record.getTarget())));
        List<String> left = nodes.entrySet().stream()
                .filter(node -> Collections.disjoint(node.getValue(), named))
                .map(Map.Entry::getKey)
                .toList();
        if (wanted.isNeeded() && left.size() > astray.size() && left.size() < nodes.size()) {
            add(
                    Set.of(),
                    "no record of " + Reply.words(wanted.owner()) + " leads to " + String.join(" and ", left)
                            + ": clients cannot fail over there when another node fails",
                    publish(wanted));
        }
    }

    private boolean isRight(Wanted wanted, SRVRecord record) {
        return wanted.ports().contains(record.getPort())
                && !survey.addresses(record.getTarget()).isEmpty();
    }

    private void unreliable(Wanted wanted, List<Reply> tries) {
        long failed = tries.stream().filter(Predicate.not(Reply::answered)).count();
        if (failed == 0) {
            return;
        }
        Reply failure = tries.stream()
                .filter(Predicate.not(Reply::answered))
                .findFirst()
                .orElseThrow();
        String who = "the resolver " + Server.words(failure.server());
        if (!dead.contains(failure.server())) {
            add(
                    Set.of(),
                    who + " fails intermittently: " + failed + " of " + tries.size() + " queries for "
                            + Reply.words(wanted.owner()) + " (" + failure.words() + ")",
                    "find out why it fails: a client whose query fails cannot connect");
        }
    }

    /** Reports, once each, and returns the resolvers that answered no query. */
    private Set<InetSocketAddress> dead() {
        Map<InetSocketAddress, Boolean> answers = new LinkedHashMap<>();
        Map<InetSocketAddress, String> failures = new HashMap<>();
        survey.services()
                .values()
                .forEach(servers -> servers.forEach(tries -> tries.forEach(reply -> {
                    answers.merge(reply.server(), reply.answered(), Boolean::logicalOr);
                    if (reply.kind() == Reply.Kind.FAILED) {
                        failures.put(reply.server(), reply.words());
                    }
                })));
        answers.values().removeIf(answered -> answered);
        for (InetSocketAddress server : answers.keySet()) {
            String failure = failures.get(server);
            add(
                    Set.of(),
                    "the resolver " + Server.words(server)
                            + (failure == null ? " does not answer" : " answers every query with " + failure),
                    (failure == null ? "check that it is running" : "allow this host to query it for these names")
                            + ", or remove it from /etc/resolv.conf, or with \"dns del forwardzone\" if it was set "
                            + "on the console");
        }
        return answers.keySet();
    }

    private void missing(Wanted wanted, List<List<Reply>> answering) {
        if (!wanted.isNeeded()) {
            return;
        }
        Reply reply =
                answering.get(0).stream().filter(Reply::answered).findFirst().orElseThrow();
        String kept = reply.seconds() == 0
                ? ""
                : ", and may be cached for " + Ages.words(Duration.ofSeconds(reply.seconds()));
        // Without an SRV record, clients fall back to the domain's own address (RFC 6120 section 3.2.2); call bridges
        // do not.
        Set<InetAddress> itself = survey.addresses(Reply.name(wanted.domain()));
        boolean isFound = wanted.purpose() == Purpose.LOGINS
                && wanted.ports().contains(CLIENTS)
                && nodes.values().stream().anyMatch(node -> !Collections.disjoint(node, itself));
        boolean isDirect = !isFound && hasOtherRecord(wanted);
        add(
                isFound || isDirect ? Set.of() : Set.of(wanted.purpose()),
                Reply.words(wanted.owner()) + " has no SRV record: the resolver " + Server.words(reply.server())
                        + " says "
                        + reply.words() + kept + (isDirect ? "; only clients that use direct TLS find the nodes" : "")
                        + (isFound
                                ? "; clients know only " + words(itself) + " and cannot fail over to another node"
                                : ""),
                publish(wanted));
    }

    /** Returns whether another SRV service of the same domain leads the same clients to this cluster (XEP-0368). */
    private boolean hasOtherRecord(Wanted missing) {
        return survey.services().entrySet().stream()
                .filter(other -> other.getKey().purpose() == missing.purpose()
                        && other.getKey().domain().equals(missing.domain()))
                .anyMatch(other -> other.getValue().stream()
                        .flatMap(tries -> Survey.records(tries).stream())
                        .anyMatch(record -> isRight(other.getKey(), record)));
    }

    /** Returns a remedy that contains the records in a form that can be copied. */
    private String publish(Wanted wanted) {
        return "publish:\n"
                + lines.stream()
                        .filter(line -> line.owner().equals(wanted.owner()))
                        .map(Line::toString)
                        .collect(Collectors.joining("\n"));
    }

    private void disagreement(Wanted wanted, List<List<Reply>> answering) {
        List<Reply> first = answering.get(0);
        for (List<Reply> other : answering.subList(1, answering.size())) {
            if (!told(first).equals(told(other))) {
                boolean isFirstRight = isWhole(wanted, first);
                boolean isKnown = isFirstRight != isWhole(wanted, other);
                List<Reply> old = isFirstRight ? other : first;
                long kept = isKnown ? seconds(old) : Math.max(seconds(first), seconds(other));
                String who = isKnown ? Server.words(old.get(0).server()) : "one of them";
                add(
                        Set.of(),
                        "resolvers disagree about " + Reply.words(wanted.owner()) + ": "
                                + Server.words(first.get(0).server()) + " says " + told(first) + ", "
                                + Server.words(other.get(0).server()) + " says " + told(other) + "; " + who
                                + " has a stale answer, and caches it for up to "
                                + Ages.words(Duration.ofSeconds(kept)),
                        FLUSH);
            }
        }
    }

    /** Returns whether all returned records are correct and together cover every node. */
    private boolean isWhole(Wanted wanted, List<Reply> tries) {
        Set<SRVRecord> records = Survey.records(tries);
        Set<InetAddress> named = new HashSet<>();
        records.forEach(record -> named.addAll(survey.addresses(record.getTarget())));
        return records.stream()
                        .allMatch(record -> isRight(wanted, record)
                                && nodes.values().stream()
                                        .anyMatch(node ->
                                                !Collections.disjoint(node, survey.addresses(record.getTarget()))))
                && nodes.values().stream().noneMatch(node -> Collections.disjoint(node, named));
    }

    private static long seconds(List<Reply> tries) {
        return tries.stream().mapToLong(Reply::seconds).max().orElse(0);
    }

    private static List<String> told(List<Reply> tries) {
        List<String> told = Survey.records(tries).stream()
                .map(Lint::key)
                .sorted()
                .distinct()
                .toList();
        return told.isEmpty() ? List.of("nothing") : told;
    }

    private static String key(SRVRecord record) {
        return record.getPriority() + " " + record.getWeight() + " " + record.getPort() + " "
                + Reply.words(record.getTarget());
    }

    private void record(Wanted wanted, SRVRecord record, boolean allWrong) {
        Set<Purpose> stops = allWrong && wanted.isNeeded() ? Set.of(wanted.purpose()) : Set.of();
        Name target = record.getTarget();
        String who = "a record of " + Reply.words(wanted.owner()) + " (" + key(record) + ")";
        if (target.equals(Name.root)) {
            add(stops, who + " says that there is no such service here", publish(wanted));
            return;
        }
        if (!wanted.ports().contains(record.getPort())) {
            String right = wanted.ports().stream().map(String::valueOf).collect(Collectors.joining(" or "));
            add(stops, who + " names port " + record.getPort() + ", which should be " + right, publish(wanted));
        }
        Set<InetAddress> addresses = survey.addresses(target);
        List<Reply> replies = survey.hosts().getOrDefault(target, List.of());
        if (replies.stream().anyMatch(Reply::aliased)) {
            host(
                    target,
                    Set.of(),
                    who + " names an alias (CNAME): some clients do not follow it (RFC 2782)",
                    "name the host itself, or give " + Reply.words(target) + " an address of its own");
        }
        if (addresses.isEmpty() && replies.stream().anyMatch(Reply::answered)) {
            host(target, stops, who + " names a host that has no address: " + Reply.words(target), address(target));
        } else if (!addresses.isEmpty()
                && nodes.values().stream().allMatch(each -> Collections.disjoint(each, addresses))) {
            host(
                    target,
                    Set.of(),
                    who + " leads to " + words(addresses)
                            + ", which is not a known address of any node of this cluster",
                    "unless that is the external address of a NAT, correct the address of " + Reply.words(target)
                            + ", or configure the node's address (trestle.node.address)");
        }
    }

    /**
     * Reports a faulty host. Several services name the same host, so it is reported only once unless it breaks another
     * function.
     */
    private void host(Name target, Set<Purpose> stops, String words, String cure) {
        astray.add(target);
        if (told.add(target) || !stops.isEmpty()) {
            add(stops, words, cure);
        }
    }

    private String address(Name target) {
        return lines.stream()
                .filter(line -> !line.type().equals("SRV") && line.owner().equalsIgnoreCase(target.toString()))
                .findFirst()
                .map(line -> "publish:\n" + line)
                .orElse("publish its address: " + target + " IN A <address>");
    }

    private static String words(Set<InetAddress> addresses) {
        return addresses.stream().map(InetAddress::getHostAddress).collect(Collectors.joining(", "));
    }

    private void add(Set<Purpose> stops, String words, String cure) {
        found.add(new Finding(Layer.NAMES, stops, words, cure));
    }
}
