package org.trestle.feature.federation.admin;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.trestle.admin.dns.DnsReply;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.dns.SrvOrder;
import org.trestle.admin.dns.SrvTargets;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.federation.connect.RemoteServerDialer.Target;
import org.trestle.net.SubjectAltNames;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;
import org.xbill.DNS.lookup.NoSuchDomainException;
import org.xbill.DNS.lookup.NoSuchRRSetException;

/** Looks up the servers of remote XMPP domains (RFC 6120 3.2, XEP-0368). Thread-safe. */
public final class RemoteXmppServerResolver {

    private final DnsResolver resolver;
    private final Executor executor;

    /** @param executor starts the lookups, which read the host's resolver configuration from files */
    public RemoteXmppServerResolver(DnsResolver resolver, Executor executor) {
        this.resolver = resolver;
        this.executor = executor;
    }

    /**
     * Returns the hosts and ports of a remote domain's servers, in the order in which to try them. See
     * {@link RemoteServerDialer#targets}.
     */
    public CompletionStage<List<Target>> targets(String domain) {
        String host = SubjectAltNames.ascii(domain);
        List<Target> fallback = List.of(new Target(host, SrvTargets.DEFAULT_SERVER_PORT, false));
        if (NetUtil.createInetAddressFromIpAddressString(host) != null) {
            return CompletableFuture.completedFuture(fallback);
        }
        // Treat a failed SRV query like an empty answer, so that the domain itself is tried (RFC 6120 3.2.1, step 9).
        // Some name servers fail on SRV queries.
        return records("_xmpps-server._tcp." + host, Type.SRV)
                .exceptionally(failed -> List.of())
                .thenCombine(
                        records("_xmpp-server._tcp." + host, Type.SRV).exceptionally(failed -> List.of()),
                        (direct, plain) -> {
                            List<SRVRecord> usable = Stream.concat(direct.stream(), plain.stream())
                                    .map(SRVRecord.class::cast)
                                    .filter(record -> !record.getTarget().equals(Name.root))
                                    .toList();
                            if (usable.isEmpty() && plain.isEmpty()) {
                                return fallback;
                            }
                            return SrvOrder.of(usable, ThreadLocalRandom.current()).stream()
                                    .map(record -> new Target(
                                            DnsReply.describe(record.getTarget()),
                                            record.getPort(),
                                            direct.contains(record)))
                                    .toList();
                        });
    }

    /** Returns the addresses of a host with alternating families, starting with IPv6 (RFC 8305 4). */
    public CompletionStage<List<InetAddress>> addresses(String host) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        if (literal != null) {
            return CompletableFuture.completedFuture(List.of(literal));
        }
        CompletionStage<List<Record>> ipv4 = records(host, Type.A);
        return records(host, Type.AAAA)
                .exceptionally(failed -> List.of())
                .thenCompose(ipv6 -> (ipv6.isEmpty() ? ipv4 : ipv4.exceptionally(failed -> List.of()))
                        .thenApply(found -> alternate(ipv6, found)));
    }

    private static List<InetAddress> alternate(List<Record> first, List<Record> second) {
        List<InetAddress> all = new ArrayList<>();
        for (int i = 0; i < Math.max(first.size(), second.size()); i++) {
            for (List<Record> family : List.of(first, second)) {
                if (i < family.size()) {
                    all.add(DnsResolver.address(family.get(i)));
                }
            }
        }
        return all;
    }

    /** Returns the records of a name, or an empty list if there are none. Fails if no resolver answers. */
    private CompletionStage<List<Record>> records(String host, int type) {
        try {
            Name name = Name.fromString(host, Name.root);
            return CompletableFuture.supplyAsync(() -> resolver.lookup(name, type), executor)
                    .thenCompose(lookup -> lookup)
                    .exceptionallyCompose(failed -> {
                        Throwable cause = FailureCauses.cause(failed);
                        return cause instanceof NoSuchDomainException || cause instanceof NoSuchRRSetException
                                ? CompletableFuture.completedFuture(List.of())
                                : CompletableFuture.failedFuture(
                                        new IOException("no resolver gave a usable answer", cause));
                    });
        } catch (TextParseException notInDns) {
            return CompletableFuture.completedFuture(List.of());
        } catch (RejectedExecutionException overloaded) {
            return CompletableFuture.failedFuture(new IOException("too many lookups are in progress", overloaded));
        }
    }
}
