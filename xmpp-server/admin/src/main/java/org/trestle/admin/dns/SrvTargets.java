package org.trestle.admin.dns;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Type;

/**
 * The targets of an SRV service, resolved as its clients would resolve them.
 *
 * @param description a description of the answer, or of why there was none
 * @param all the targets, sorted by priority and name
 * @param answered whether a resolver has answered, so that an empty list means that there are no records
 */
public record SrvTargets(String description, List<Target> all, boolean answered) {
    /** The port to which other servers connect if a domain has no SRV record (RFC 6120, section 3.2.2). */
    public static final int DEFAULT_SERVER_PORT = 5269;

    /**
     * One target of an SRV record.
     *
     * @param addresses empty if the host has no address
     */
    public record Target(String host, int port, List<InetAddress> addresses) {}

    private static final Comparator<SRVRecord> BY_NAME =
            Comparator.comparingInt(SRVRecord::getPriority).thenComparing(SRVRecord::getTarget);

    /**
     * Resolves the targets of a service.
     *
     * @param service an SRV name such as {@code _xmpp-component._tcp.example.com}; the returned stage never fails
     */
    public static CompletionStage<SrvTargets> of(DnsResolver resolver, String service) {
        Name name = DnsReply.name(service);
        return first(resolver, name, Type.SRV).thenCompose(result -> {
            List<SRVRecord> records =
                    result.records().stream().map(SRVRecord.class::cast).toList();
            if (records.isEmpty()) {
                return CompletableFuture.completedFuture(
                        new SrvTargets(service + ": " + result.description(), List.of(), result.answered()));
            }
            CompletionStage<List<Target>> places = CompletableFuture.completedFuture(new ArrayList<>());
            for (SRVRecord record : records.stream().sorted(BY_NAME).toList()) {
                places = places.thenCombine(target(resolver, record), (some, one) -> {
                    some.add(one);
                    return some;
                });
            }
            return places.thenApply(all -> new SrvTargets(service + " has " + result.description(), all, true));
        });
    }

    private static CompletionStage<Target> target(DnsResolver resolver, SRVRecord record) {
        Name host = record.getTarget();
        return first(resolver, host, Type.A).thenCombine(first(resolver, host, Type.AAAA), (ipv4, ipv6) -> {
            List<InetAddress> addresses = new ArrayList<>();
            ipv4.records().forEach(each -> addresses.add(DnsResolver.address(each)));
            ipv6.records().forEach(each -> addresses.add(DnsResolver.address(each)));
            return new Target(DnsReply.describe(host), record.getPort(), addresses);
        });
    }

    private record LookupResult(List<Record> records, String description, boolean answered) {}

    /**
     * Returns the reply of the first resolver that has an answer. All resolvers are queried concurrently to save time.
     */
    private static CompletionStage<LookupResult> first(DnsResolver resolver, Name name, int type) {
        List<Record> own = resolver.localRecords(name, type);
        if (!own.isEmpty()) {
            return CompletableFuture.completedFuture(
                    new LookupResult(own, own.size() + " local records on this node (\"dns\")", true));
        }
        CompletionStage<List<DnsReply>> all = CompletableFuture.completedFuture(new ArrayList<>());
        for (var server : resolver.servers(name)) {
            all = all.thenCombine(resolver.query(server, name, type), (some, one) -> {
                some.add(one);
                return some;
            });
        }
        return all.thenApply(some -> some.stream()
                .min(Comparator.comparing(DnsReply::kind))
                .map(reply -> new LookupResult(
                        reply.records(),
                        reply.describe() + (reply.answered() ? ", says " : " from ") + "the resolver "
                                + ResolverAddress.format(reply.server()),
                        reply.answered()))
                .orElseGet(() -> new LookupResult(List.of(), "no resolver is set", false)));
    }
}
