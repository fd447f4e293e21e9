package org.trestle.node.dns;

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
 * @param words a description of the answer, or of why there was none
 * @param all the targets, sorted by priority and name
 */
public record Places(String words, List<Place> all) {

    /** @param addresses empty if the host has no address */
    public record Place(String host, int port, List<InetAddress> addresses) {}

    private static final Comparator<SRVRecord> BY_NAME =
            Comparator.comparing(SRVRecord::getPriority).thenComparing(SRVRecord::getTarget);

    /** @param service an SRV name such as {@code _xmpp-component._tcp.example.com}; the returned stage never fails */
    public static CompletionStage<Places> of(Resolver resolver, String service) {
        Name name = Reply.name(service);
        return first(resolver, name, Type.SRV).thenCompose(told -> {
            List<SRVRecord> records =
                    told.records().stream().map(SRVRecord.class::cast).toList();
            if (records.isEmpty()) {
                return CompletableFuture.completedFuture(new Places(service + ": " + told.words(), List.of()));
            }
            CompletionStage<List<Place>> places = CompletableFuture.completedFuture(new ArrayList<>());
            for (SRVRecord record : records.stream().sorted(BY_NAME).toList()) {
                places = places.thenCombine(place(resolver, record), (some, one) -> {
                    some.add(one);
                    return some;
                });
            }
            return places.thenApply(all -> new Places(service + " has " + told.words(), all));
        });
    }

    private static CompletionStage<Place> place(Resolver resolver, SRVRecord record) {
        Name host = record.getTarget();
        return first(resolver, host, Type.A).thenCombine(first(resolver, host, Type.AAAA), (older, newer) -> {
            List<InetAddress> addresses = new ArrayList<>();
            older.records().forEach(each -> addresses.add(Resolver.address(each)));
            newer.records().forEach(each -> addresses.add(Resolver.address(each)));
            return new Place(Reply.words(host), record.getPort(), addresses);
        });
    }

    private record Told(List<Record> records, String words) {}

    /**
     * Returns the reply of the first resolver that has an answer. All resolvers are queried concurrently to save time.
     */
    private static CompletionStage<Told> first(Resolver resolver, Name name, int type) {
        List<Record> own = resolver.own(name, type);
        if (!own.isEmpty()) {
            return CompletableFuture.completedFuture(
                    new Told(own, own.size() + " local records on this node (\"dns\")"));
        }
        CompletionStage<List<Reply>> all = CompletableFuture.completedFuture(new ArrayList<>());
        for (var server : resolver.servers(name)) {
            all = all.thenCombine(resolver.ask(server, name, type), (some, one) -> {
                some.add(one);
                return some;
            });
        }
        return all.thenApply(some -> some.stream()
                .min(Comparator.comparing(Reply::kind))
                .map(reply -> new Told(
                        reply.records(),
                        reply.words() + (reply.answered() ? ", says " : " from ") + "the resolver "
                                + Server.words(reply.server())))
                .orElseGet(() -> new Told(List.of(), "no resolver is set")));
    }
}
