package org.trestle.admin.dns;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.runtime.settings.LocalDnsSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.Cache;
import org.xbill.DNS.DClass;
import org.xbill.DNS.ExtendedResolver;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;
import org.xbill.DNS.config.ResolvConfResolverConfigProvider;
import org.xbill.DNS.lookup.LookupResult;
import org.xbill.DNS.lookup.LookupSession;

/**
 * Resolves names as configured on the console: first from the node's local records, then through the forward zone with
 * the longest match, and otherwise through the host's resolvers. Answers are cached for at most a minute. Thread-safe;
 * only {@link #addresses} blocks.
 */
public final class DnsResolver {
    /** Handles replies and timeouts. The library would otherwise use the common pool. */
    private static final Executor REPLIES = BoundedExecutors.create("dns-replies", 2, 65_536);

    private static final Logger log = LoggerFactory.getLogger(DnsResolver.class);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration LOOKUP_TIMEOUT = Duration.ofMillis(2500);
    private static final int MAX_CACHE_SECONDS = 60;

    private final Supplier<LocalDnsSettings> state;
    private final Supplier<List<InetSocketAddress>> hostResolvers;
    private final Function<InetSocketAddress, org.xbill.DNS.Resolver> clientFactory;
    private final Cache cache = new Cache(DClass.IN);

    /**
     * @param state supplies the current DNS settings
     * @param hostResolvers supplies the host's resolvers; see {@link #readSystemResolvers}
     */
    public DnsResolver(Supplier<LocalDnsSettings> state, Supplier<List<InetSocketAddress>> hostResolvers) {
        this(state, hostResolvers, DnsResolver::over);
    }

    /** @param clientFactory creates the client that queries a server */
    public DnsResolver(
            Supplier<LocalDnsSettings> state,
            Supplier<List<InetSocketAddress>> hostResolvers,
            Function<InetSocketAddress, org.xbill.DNS.Resolver> clientFactory) {
        this.state = state;
        this.hostResolvers = hostResolvers;
        this.clientFactory = clientFactory;
        cache.setMaxCache(MAX_CACHE_SECONDS);
        cache.setMaxNCache(MAX_CACHE_SECONDS);
    }

    /**
     * Returns a resolver for a program that runs without a node.
     *
     * @param server the address of the only server to query; null for the resolvers of this host
     */
    public static DnsResolver withoutNode(@Nullable String server) throws ConsoleException {
        LocalDnsSettings state = server == null
                ? LocalDnsSettings.SYSTEM_DEFAULT
                : LocalDnsSettings.SYSTEM_DEFAULT.with(
                        new LocalDnsSettings.Zone(".", ResolverAddress.format(ResolverAddress.of(server))));
        return new DnsResolver(() -> state, DnsResolver::readSystemResolvers);
    }

    private static org.xbill.DNS.Resolver over(InetSocketAddress server) {
        SimpleResolver resolver = new SimpleResolver(server);
        resolver.setTimeout(QUERY_TIMEOUT);
        return resolver;
    }

    /**
     * Returns the resolvers currently in {@code /etc/resolv.conf}, or the local host, the system default, if it lists
     * none.
     */
    public static List<InetSocketAddress> readSystemResolvers() {
        ResolvConfResolverConfigProvider file = new ResolvConfResolverConfigProvider();
        file.initialize();
        return file.servers().isEmpty()
                ? List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), SimpleResolver.DEFAULT_PORT))
                : file.servers();
    }

    public List<InetSocketAddress> systemResolvers() {
        return hostResolvers.get();
    }

    /** Returns whether the operator has given this node a forward zone or a record. */
    public boolean hasLocalSettings() {
        LocalDnsSettings settings = state.get();
        return !settings.zones().isEmpty() || !settings.records().isEmpty();
    }

    /** Returns the servers to query for this name. */
    public List<InetSocketAddress> servers(Name name) {
        List<LocalDnsSettings.Zone> around = state.get().zones().stream()
                .filter(zone -> name.subdomain(DnsReply.name(zone.domain())))
                .sorted(Comparator.comparing((LocalDnsSettings.Zone zone) ->
                        -DnsReply.name(zone.domain()).labels()))
                .toList();
        if (around.isEmpty()) {
            return hostResolvers.get();
        }
        List<InetSocketAddress> servers = new ArrayList<>();
        for (LocalDnsSettings.Zone zone : around) {
            if (zone.domain().equals(around.get(0).domain())) {
                try {
                    servers.add(ResolverAddress.of(zone.server()));
                } catch (ConsoleException damaged) {
                    log.warn("ignoring a resolver: {}", damaged.getMessage());
                }
            }
        }
        return servers;
    }

    /** Returns the records of this name and type that the operator has configured locally on this node. */
    public List<Record> localRecords(Name name, int type) {
        return state.get().records().stream()
                .map(ZoneRecordFormat::parseStored)
                .filter(record -> record.getType() == type && record.getName().equals(name))
                .toList();
    }

    /** Queries one server and bypasses the cache. The stage never fails; a timeout also produces a reply. */
    public CompletionStage<DnsReply> query(InetSocketAddress server, Name name, int type) {
        Message queryMessage = Message.newQuery(Record.newRecord(name, type, DClass.IN));
        return clientFactory
                .apply(server)
                .sendAsync(queryMessage, REPLIES)
                .thenApply(answer -> DnsReply.of(server, type, answer))
                .exceptionally(nothing -> DnsReply.silent(server));
    }

    /**
     * Resolves a name. Fails with a dnsjava {@code LookupFailedException} if there is no record or no usable answer.
     */
    public CompletionStage<List<Record>> lookup(Name name, int type) {
        List<Record> localRecords = localRecords(name, type);
        if (!localRecords.isEmpty()) {
            return CompletableFuture.completedFuture(localRecords);
        }
        ExtendedResolver all =
                new ExtendedResolver(servers(name).stream().map(clientFactory).toList());
        all.setTimeout(LOOKUP_TIMEOUT);
        all.setRetries(2);
        return LookupSession.builder()
                .resolver(all)
                .cache(cache)
                .defaultHostsFileParser()
                .build()
                .lookupAsync(name, type)
                .thenApply(LookupResult::getRecords);
    }

    /**
     * Returns the addresses of a host. If no forward zone or local record applies, the system resolver is used, which
     * may have sources other than DNS. Blocks for at most a few seconds.
     */
    public InetAddress[] addresses(String host) throws UnknownHostException {
        Name name;
        try {
            name = Name.fromString(host.endsWith(".") ? host : host + ".");
        } catch (org.xbill.DNS.TextParseException noName) {
            return InetAddress.getAllByName(host);
        }
        boolean isSet = state.get().zones().stream().anyMatch(zone -> name.subdomain(DnsReply.name(zone.domain())))
                || !localRecords(name, Type.A).isEmpty()
                || !localRecords(name, Type.AAAA).isEmpty();
        if (!isSet || io.netty.util.NetUtil.createByteArrayFromIpAddressString(host) != null) {
            return InetAddress.getAllByName(host);
        }
        InetAddress[] found = found(lookup(name, Type.A), lookup(name, Type.AAAA));
        if (found.length == 0) {
            throw new UnknownHostException(host);
        }
        return found;
    }

    private static InetAddress[] found(CompletionStage<List<Record>> ipv4, CompletionStage<List<Record>> ipv6) {
        CompletionStage<List<Record>> both = ipv4.exceptionally(none -> List.of())
                .thenCombine(ipv6.exceptionally(none -> List.of()), (some, more) -> {
                    List<Record> all = new ArrayList<>(some);
                    all.addAll(more);
                    return all;
                });
        try {
            return both.toCompletableFuture().get(2 * LOOKUP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).stream()
                    .map(DnsResolver::address)
                    .toArray(InetAddress[]::new);
        } catch (ExecutionException | TimeoutException unknown) {
            return new InetAddress[0];
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return new InetAddress[0];
        }
    }

    public static InetAddress address(Record record) {
        return record instanceof ARecord ipv4 ? ipv4.getAddress() : ((AAAARecord) record).getAddress();
    }

    /** Clears the cache. */
    public void flush() {
        cache.clearCache();
    }
}
