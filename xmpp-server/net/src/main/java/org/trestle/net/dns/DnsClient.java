package org.trestle.net.dns;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.trestle.base.budget.BoundedExecutors;
import org.xbill.DNS.Cache;
import org.xbill.DNS.DClass;
import org.xbill.DNS.ExtendedResolver;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Resolver;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;
import org.xbill.DNS.hosts.HostsFileParser;
import org.xbill.DNS.lookup.LookupResult;
import org.xbill.DNS.lookup.LookupSession;
import org.xbill.DNS.lookup.NoSuchRRSetException;

/**
 * Looks up records wherever the C library would get an answer. Answers are cached for at most a minute. Thread-safe.
 *
 * <p>The resolvers are tried in order, in two rounds. The first is brief, so that a dead resolver costs little, and uses EDNS,
 * so that large answers need no TCP. The second asks as the C library does: with the full timeout, and without EDNS.
 * In the first round only the first resolver may deny a name, because a slow one may know names that the later ones do not.
 */
public final class DnsClient {
    /** Handles replies and timeouts. The library would otherwise use the common pool. */
    private static final Executor REPLIES = BoundedExecutors.create("dns-replies", 2, 65_536);

    private static final Duration BRIEF_TIMEOUT = Duration.ofSeconds(1);
    private static final int NO_EDNS = -1;
    private static final int MAX_CACHE_SECONDS = 60;

    private final Function<InetSocketAddress, Resolver> transports;
    private final Supplier<HostsFileParser> hostsFile;
    private final Cache cache = new Cache(DClass.IN);

    public DnsClient() {
        this(SimpleResolver::new);
    }

    /** @param transports creates the object that sends queries to a server */
    public DnsClient(Function<InetSocketAddress, Resolver> transports) {
        this(transports, HostsFileParser::new);
    }

    /** @param hostsFile is called for each lookup, because a parser notices a change only after minutes */
    DnsClient(Function<InetSocketAddress, Resolver> transports, Supplier<HostsFileParser> hostsFile) {
        this.transports = transports;
        this.hostsFile = hostsFile;
        cache.setMaxCache(MAX_CACHE_SECONDS);
        cache.setMaxNCache(MAX_CACHE_SECONDS);
    }

    /**
     * Returns the records of an absolute name. Fails with dnsjava's {@code NoSuchDomainException} or
     * {@code NoSuchRRSetException} for a negative answer, and with another exception if no resolver has an answer.
     */
    public CompletionStage<List<Record>> lookup(ResolvConf config, Name name, int type) {
        if (config.servers().isEmpty()) {
            return CompletableFuture.failedFuture(new IOException("no resolver is set"));
        }
        HostsFileParser hosts = hostsFile.get();
        if (hasOnlyOtherFamily(hosts, name, type)) {
            return CompletableFuture.failedFuture(new NoSuchRRSetException(name, type));
        }
        List<Resolver> attempts = new ArrayList<>();
        config.servers().forEach(server -> attempts.add(transport(config, server, BRIEF_TIMEOUT)));
        config.servers().forEach(server -> attempts.add(withoutEdns(config, server, config.timeout())));
        return LookupSession.builder()
                .resolver(new TwoRounds(attempts))
                .executor(REPLIES)
                .cache(cache)
                .hostsFileParser(hosts)
                .build()
                .lookupAsync(name, type)
                .thenApply(LookupResult::getRecords);
    }

    /** Like the C library, this client asks DNS for no address of a name that the hosts file has. */
    private static boolean hasOnlyOtherFamily(HostsFileParser hosts, Name name, int type) {
        try {
            return (type == Type.A || type == Type.AAAA)
                    && hosts.getAddressForHost(name, type).isEmpty()
                    && hosts.getAddressForHost(name, type == Type.A ? Type.AAAA : Type.A)
                            .isPresent();
        } catch (IOException unreadable) {
            return false;
        }
    }

    /** Sends one brief query to one server, and bypasses the cache. Returns any reply, and fails if there is none. */
    public CompletionStage<Message> query(ResolvConf config, InetSocketAddress server, Name name, int type) {
        Message query = Message.newQuery(Record.newRecord(name, type, DClass.IN));
        return send(withoutEdns(config, server, BRIEF_TIMEOUT), query, REPLIES);
    }

    /** Clears the cache. */
    public void flush() {
        cache.clearCache();
    }

    private Resolver transport(ResolvConf config, InetSocketAddress server, Duration timeout) {
        Resolver transport = transports.apply(server);
        transport.setTimeout(timeout);
        transport.setTCP(config.tcp());
        return transport;
    }

    private Resolver withoutEdns(ResolvConf config, InetSocketAddress server, Duration timeout) {
        Resolver transport = transport(config, server, timeout);
        transport.setEDNS(NO_EDNS);
        return transport;
    }

    /** Turns an exception of the call itself, as for an address family that this host lacks, into a failed stage. */
    private static CompletionStage<Message> send(Resolver transport, Message query, Executor executor) {
        return CompletableFuture.completedFuture(query).thenCompose(same -> transport.sendAsync(same, executor));
    }

    /** Makes the attempts of both rounds in order, until one has an answer. */
    private static final class TwoRounds extends ExtendedResolver {
        private final int attempts;

        /** @param transports those of the first round, followed by as many of the second */
        TwoRounds(List<Resolver> transports) {
            super(transports);
            attempts = transports.size();
        }

        @Override
        public CompletionStage<Message> sendAsync(Message query, Executor executor) {
            return attempt(0, query, executor);
        }

        private CompletionStage<Message> attempt(int index, Message query, Executor executor) {
            int secondRound = attempts / 2;
            return DnsClient.send(getResolver(index), query, executor)
                    .thenCompose(TwoRounds::requireAnswer)
                    .handle((reply, failure) -> {
                        if (failure != null) {
                            return index + 1 < attempts
                                    ? attempt(index + 1, query, executor)
                                    : CompletableFuture.<Message>failedFuture(failure);
                        }
                        return index > 0 && index < secondRound && isNegative(reply)
                                ? attempt(secondRound, query, executor)
                                : CompletableFuture.completedFuture(reply);
                    })
                    .thenCompose(outcome -> outcome);
        }

        /** Fails for a reply that says nothing about the name. */
        private static CompletionStage<Message> requireAnswer(Message reply) {
            int code = reply.getRcode();
            if (code == Rcode.NXDOMAIN || (code == Rcode.NOERROR && !isReferral(reply))) {
                return CompletableFuture.completedFuture(reply);
            }
            return CompletableFuture.failedFuture(new IOException(
                    code == Rcode.NOERROR
                            ? "the resolver offers no recursion"
                            : "the resolver answers " + Rcode.string(code)));
        }

        private static boolean isNegative(Message reply) {
            return reply.getRcode() == Rcode.NXDOMAIN
                    || reply.getSection(Section.ANSWER).isEmpty();
        }

        private static boolean isReferral(Message reply) {
            return reply.getSection(Section.ANSWER).isEmpty()
                    && !reply.getHeader().getFlag(Flags.AA)
                    && !reply.getHeader().getFlag(Flags.RA)
                    && reply.getSection(Section.AUTHORITY).stream().noneMatch(each -> each.getType() == Type.SOA);
        }
    }
}
