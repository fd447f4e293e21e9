package org.trestle.operations.dns;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.trestle.admin.dns.DnsReply;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.operations.dns.ExpectedRecords.SrvService;
import org.xbill.DNS.Name;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Type;

/**
 * The replies of each of this node's resolvers for the cluster's SRV services and their target hosts.
 *
 * @param services for each service, the replies of each resolver, which is queried several times
 * @param hosts for each target host, the resolvers' replies to address queries
 */
record SrvRepliesByResolver(Map<SrvService, List<List<DnsReply>>> services, Map<Name, List<DnsReply>> hosts) {
    /** The number of queries per resolver. Repeating a query reveals intermittent failures. */
    private static final int QUERIES_PER_RESOLVER = 4;

    /** @param otherHosts the hosts to resolve besides the targets and the domains */
    static CompletionStage<SrvRepliesByResolver> of(
            DnsResolver resolver, List<SrvService> wanted, List<Name> otherHosts) {
        Map<SrvService, CompletionStage<List<List<DnsReply>>>> pendingReplies = new LinkedHashMap<>();
        for (SrvService service : wanted) {
            Name name = DnsReply.name(service.owner());
            List<CompletionStage<List<DnsReply>>> servers = new ArrayList<>();
            for (InetSocketAddress server : resolver.servers(name)) {
                List<CompletionStage<DnsReply>> tries = new ArrayList<>();
                for (int i = 0; i < QUERIES_PER_RESOLVER; i++) {
                    tries.add(resolver.query(server, name, Type.SRV));
                }
                servers.add(all(tries));
            }
            pendingReplies.put(service, all(servers));
        }
        return all(pendingReplies)
                .thenCompose(services -> all(hosts(resolver, services, otherHosts))
                        .thenApply(hosts -> new SrvRepliesByResolver(services, hosts)));
    }

    private static Map<Name, CompletionStage<List<DnsReply>>> hosts(
            DnsResolver resolver, Map<SrvService, List<List<DnsReply>>> services, List<Name> otherHosts) {
        Set<Name> targets = new LinkedHashSet<>(otherHosts);
        services.values()
                .forEach(servers ->
                        servers.forEach(tries -> records(tries).forEach(record -> targets.add(record.getTarget()))));
        targets.remove(Name.root); // Do not resolve the SRV target ".", which means that the service is not available.
        services.keySet().forEach(wanted -> targets.add(DnsReply.name(wanted.domain())));
        Map<Name, CompletionStage<List<DnsReply>>> pendingReplies = new LinkedHashMap<>();
        for (Name target : targets) {
            List<CompletionStage<DnsReply>> replies = new ArrayList<>();
            for (InetSocketAddress server : resolver.servers(target)) {
                replies.add(resolver.query(server, target, Type.A));
                replies.add(resolver.query(server, target, Type.AAAA));
            }
            pendingReplies.put(target, all(replies));
        }
        return pendingReplies;
    }

    /** Returns the distinct records from several replies of one resolver. */
    static Set<SRVRecord> records(List<DnsReply> tries) {
        return tries.stream()
                .flatMap(reply -> reply.records().stream())
                .map(SRVRecord.class::cast)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Returns all addresses of a host that any resolver knows. */
    Set<InetAddress> addresses(Name host) {
        return hosts.getOrDefault(host, List.of()).stream()
                .flatMap(reply -> reply.records().stream())
                .map(DnsResolver::address)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private static <T> CompletionStage<List<T>> all(List<CompletionStage<T>> stages) {
        CompletionStage<List<T>> all = CompletableFuture.completedFuture(new ArrayList<>());
        for (CompletionStage<T> stage : stages) {
            all = all.thenCombine(stage, (some, one) -> {
                some.add(one);
                return some;
            });
        }
        return all;
    }

    private static <K, T> CompletionStage<Map<K, T>> all(Map<K, CompletionStage<T>> stages) {
        CompletionStage<Map<K, T>> all = CompletableFuture.completedFuture(new LinkedHashMap<>());
        for (Map.Entry<K, CompletionStage<T>> stage : stages.entrySet()) {
            all = all.thenCombine(stage.getValue(), (some, one) -> {
                some.put(stage.getKey(), one);
                return some;
            });
        }
        return all;
    }
}
