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
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.dns.DnsClient;
import org.trestle.net.dns.ResolvConf;
import org.trestle.runtime.settings.LocalDnsSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/**
 * Resolves names as configured on the console: first from the node's local records, then through the forward zone with
 * the longest match, and otherwise through the host's resolvers. Answers are cached for at most a minute. Thread-safe;
 * only {@link #addresses} blocks.
 */
public final class DnsResolver {
    private static final Logger log = LoggerFactory.getLogger(DnsResolver.class);
    private static final Duration ADDRESSES_TIMEOUT = Duration.ofSeconds(5);

    private final Supplier<LocalDnsSettings> state;
    private final Supplier<ResolvConf> host;
    private final DnsClient client;

    /** @param state supplies the current DNS settings */
    public DnsResolver(Supplier<LocalDnsSettings> state) {
        this(state, ResolvConf::read, new DnsClient());
    }

    /** @param host supplies the host's current configuration */
    public DnsResolver(Supplier<LocalDnsSettings> state, Supplier<ResolvConf> host, DnsClient client) {
        this.state = state;
        this.host = host;
        this.client = client;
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
        return new DnsResolver(() -> state);
    }

    /** Returns a resolver that knows no DNS server. {@link #addresses} still uses the name service of the process. */
    public static DnsResolver withoutServers() {
        return new DnsResolver(() -> LocalDnsSettings.SYSTEM_DEFAULT, () -> ResolvConf.of(List.of()), new DnsClient());
    }

    public List<InetSocketAddress> systemResolvers() {
        return host.get().servers();
    }

    /** Returns whether the operator has given this node a forward zone or a record. */
    public boolean hasLocalSettings() {
        LocalDnsSettings settings = state.get();
        return !settings.zones().isEmpty() || !settings.records().isEmpty();
    }

    /** Returns the servers to query for this name. */
    public List<InetSocketAddress> servers(Name name) {
        return configFor(name).servers();
    }

    private ResolvConf configFor(Name name) {
        List<LocalDnsSettings.Zone> around = state.get().zones().stream()
                .filter(zone -> name.subdomain(DnsReply.name(zone.domain())))
                .sorted(Comparator.comparingInt((LocalDnsSettings.Zone zone) ->
                        -DnsReply.name(zone.domain()).labels()))
                .toList();
        if (around.isEmpty()) {
            return host.get();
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
        return ResolvConf.of(servers);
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
        return client.query(configFor(name), server, name, type)
                .thenApply(answer -> DnsReply.of(server, type, answer))
                .exceptionally(nothing -> DnsReply.silent(server));
    }

    /**
     * Resolves a name. Fails as {@link DnsClient#lookup} does.
     */
    public CompletionStage<List<Record>> lookup(Name name, int type) {
        List<Record> localRecords = localRecords(name, type);
        if (!localRecords.isEmpty()) {
            return CompletableFuture.completedFuture(localRecords);
        }
        return client.lookup(configFor(name), name, type);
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

    /** Like {@link #addresses}, but returns an empty list for a name that does not resolve, which "dns check" reports. */
    public List<InetAddress> addressesOrNone(String host) {
        try {
            return List.of(addresses(host));
        } catch (UnknownHostException unknown) {
            return List.of();
        }
    }

    private static InetAddress[] found(CompletionStage<List<Record>> ipv4, CompletionStage<List<Record>> ipv6) {
        // Each family has its own timeout. Behind a dead resolver, the denial of one takes longer than the other's
        // addresses.
        CompletableFuture<InetAddress[]> both = orNone(ipv4)
                .thenCombine(
                        orNone(ipv6),
                        (some, more) -> Stream.concat(some.stream(), more.stream())
                                .map(DnsResolver::address)
                                .toArray(InetAddress[]::new));
        try {
            return both.get();
        } catch (ExecutionException unknown) {
            return new InetAddress[0];
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return new InetAddress[0];
        }
    }

    private static CompletableFuture<List<Record>> orNone(CompletionStage<List<Record>> lookup) {
        return lookup.exceptionally(none -> List.of())
                .toCompletableFuture()
                .completeOnTimeout(List.of(), ADDRESSES_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    public static InetAddress address(Record record) {
        return record instanceof ARecord ipv4 ? ipv4.getAddress() : ((AAAARecord) record).getAddress();
    }

    /** Clears the cache. */
    public void flush() {
        client.flush();
    }
}
