package org.trestle.operations.dns;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.dns.DnsReply;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.operations.dns.ExpectedRecords.ClusterTopology;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.xbill.DNS.Name;

/** Checks the DNS records of this service from every node, because each host's resolvers may give different answers. */
public final class DnsCheck {
    private static final Logger log = LoggerFactory.getLogger(DnsCheck.class);
    static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("dns.check", RpcCodec.NONE, StringRowJsonCodec.ROWS);
    private static final DiagnosticFinding NO_DOMAIN = DiagnosticFinding.notVerified(
            Layer.NAMES,
            Set.of(),
            "there is no domain whose records could be checked",
            "run \"xmpp domain <domain-name>\"");

    private static final DiagnosticFinding NO_QUORUM = DiagnosticFinding.notVerified(
            Layer.NAMES, Set.of(), "the domain is not known without a quorum", "run \"xmpp cluster status\"");

    private final ClusterDnsTopologyProvider topologySource;
    private final DnsResolver resolver;
    private final LinkHostResolver links;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;
    private final Executor executor;

    /**
     * A finding and where it was observed.
     *
     * @param nodes the nodes that reported it
     */
    record ObservedFinding(DiagnosticFinding finding, List<String> nodes) {}

    /**
     * The findings of all nodes.
     *
     * @param answered the names of the nodes that answered
     * @param unreachable the names of the nodes that did not answer
     */
    record Report(List<ObservedFinding> seen, List<String> answered, List<String> unreachable) {
        CheckOutcome outcome() {
            CheckOutcome coverage =
                    unreachable.isEmpty() && !answered.isEmpty() ? CheckOutcome.VERIFIED : CheckOutcome.NOT_VERIFIED;
            return CheckOutcome.worst(Stream.concat(
                    Stream.of(coverage),
                    seen.stream().map(each -> each.finding().outcome())));
        }

        boolean isOk() {
            return outcome() == CheckOutcome.VERIFIED;
        }
    }

    /** @param executor runs the blocking lookups */
    public DnsCheck(
            ClusterDnsTopologyProvider topologySource,
            DnsResolver resolver,
            LinkHostResolver links,
            Cluster cluster,
            Executor executor) {
        this.topologySource = topologySource;
        this.resolver = resolver;
        this.links = links;
        this.query = new RpcEndpoint<>(cluster, RPC);
        this.executor = executor;
        query.serve(request -> checkLocally()
                .thenApply(found -> found.stream().map(DnsCheck::row).toList())
                .whenComplete((rows, failed) -> {
                    if (failed != null) {
                        log.warn("DNS could not be checked: {}", failed.toString());
                    }
                }));
    }

    /** Checks the cluster's DNS records through this node's resolvers. */
    public CompletionStage<List<DiagnosticFinding>> checkLocally() {
        try {
            return CompletableFuture.supplyAsync(topologySource::now, executor)
                    .thenCompose(topology -> topology == null
                            ? CompletableFuture.completedFuture(
                                    List.of(topologySource.isCurrent() ? NO_DOMAIN : NO_QUORUM))
                            : found(topology));
        } catch (RejectedExecutionException busy) {
            return CompletableFuture.failedFuture(busy);
        }
    }

    private CompletionStage<List<DiagnosticFinding>> found(ClusterTopology topology) {
        if (!topologySource.needsRecords(resolver)) {
            return CompletableFuture.completedFuture(
                    List.of(DiagnosticFinding.verified(Layer.NAMES, Set.of(), LoopbackCluster.NEEDS_NO_RECORDS)));
        }
        List<Name> otherHosts = new ArrayList<>(AddressRecordLinter.relayHosts(topology));
        links.candidates(topology).forEach(host -> otherHosts.add(DnsReply.name(host)));
        return SrvRepliesByResolver.of(resolver, ExpectedRecords.services(topology), otherHosts)
                .thenCombineAsync(
                        CompletableFuture.supplyAsync(() -> links.verify(topology), executor)
                                .thenCompose(chosen -> chosen),
                        (survey, chosen) -> Stream.concat(
                                        DnsLinter.findings(
                                                survey,
                                                ExpectedRecords.lines(topology),
                                                ClusterDnsTopologyProvider.addresses(topology, resolver),
                                                chosen)
                                                .stream(),
                                        AddressRecordLinter.findings(survey, topology).stream())
                                .toList(),
                        executor);
    }

    CompletionStage<Report> checkAllNodes() {
        return query.askServers(RpcCodec.None.VALUE).thenApply(replies -> {
            List<String> silent = new ArrayList<>();
            Map<String, List<List<String>>> answers = replies.byName(silent::add);
            Map<DiagnosticFinding, List<String>> seen = new LinkedHashMap<>();
            answers.forEach((node, rows) -> rows.stream()
                    .map(DnsCheck::finding)
                    .forEach(finding -> seen.computeIfAbsent(finding, first -> new ArrayList<>())
                            .add(node)));
            return new Report(
                    seen.entrySet().stream()
                            .map(entry -> new ObservedFinding(entry.getKey(), entry.getValue()))
                            .toList(),
                    List.copyOf(answers.keySet()),
                    silent);
        });
    }

    private static List<String> row(DiagnosticFinding finding) {
        String stops = String.join(
                " ",
                finding.stops().stream()
                        .sorted()
                        .map(HealthCheckCategory::jsonName)
                        .toList());
        return List.of(
                stops,
                finding.description(),
                finding.remedy(),
                finding.outcome().jsonName());
    }

    /** Decodes a finding from another node. Affected server functions that only a later version knows are ignored. */
    private static DiagnosticFinding finding(List<String> row) {
        Set<String> words = Set.of(row.get(0).split(" "));
        Set<HealthCheckCategory> stops = EnumSet.noneOf(HealthCheckCategory.class);
        Arrays.stream(HealthCheckCategory.values())
                .filter(purpose -> words.contains(purpose.jsonName()))
                .forEach(stops::add);
        CheckOutcome outcome = CheckOutcome.ofJsonName(row.get(3));
        if (outcome == CheckOutcome.FAILED) {
            return new DiagnosticFinding(Layer.NAMES, stops, row.get(1), row.get(2));
        }
        return outcome == CheckOutcome.VERIFIED
                ? DiagnosticFinding.verified(Layer.NAMES, Set.of(), row.get(1))
                : DiagnosticFinding.notVerified(Layer.NAMES, Set.of(), row.get(1), row.get(2));
    }
}
