package org.trestle.feature.turn;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressTracker.Resolver;

/**
 * Finds the name in the relay's certificate that resolves to this node's relay. TLS clients need a name, and several
 * nodes may share a certificate that lists all of their names. The lookup is repeated periodically on a dedicated
 * thread.
 */
public final class RelayTlsHostnameFinder implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(RelayTlsHostnameFinder.class);
    private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(5);

    /**
     * The maximum number of names to try, which exceeds that of typical server certificates. Each name costs a DNS
     * query.
     */
    private static final int MAX_NAMES = 32;

    private final Supplier<List<String>> names;
    private final Supplier<@Nullable RelayAddressPlan> plan;
    private final Supplier<Set<String>> floating;
    private final Resolver resolver;
    private final Timers timers;
    private final ExecutorService thread = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("turn-name").daemon().factory());
    private volatile String found = "";
    private volatile Set<String> lastFloating = Set.of();

    /**
     * @param names supplies the current names of the certificate
     * @param plan supplies the plan of the running relay, or null while none is running
     * @param floating supplies the cluster's floating addresses
     */
    public RelayTlsHostnameFinder(
            Supplier<List<String>> names,
            Supplier<@Nullable RelayAddressPlan> plan,
            Supplier<Set<String>> floating,
            Resolver resolver,
            Timers timers) {
        this.names = names;
        this.plan = plan;
        this.floating = floating;
        this.resolver = resolver;
        this.timers = timers;
    }

    /** Starts a lookup now and repeats it periodically. */
    public void begin() {
        refresh();
        timers.after(REFRESH_INTERVAL, () -> {
            if (!thread.isShutdown()) {
                begin();
            }
        });
    }

    /** Starts a lookup now, because the certificate or the relay's address has changed. */
    public void refresh() {
        try {
            thread.execute(this::search);
        } catch (RejectedExecutionException stopping) {
            log.debug("the relay's name is not looked up while the node stops");
        }
    }

    /** Starts a lookup if the floating addresses have changed since the last one. */
    public void followFloatingAddresses() {
        if (!floating.get().equals(lastFloating)) {
            refresh();
        }
    }

    /** Returns a name in the certificate that resolves to this relay, or an empty string if none is known. */
    public String found() {
        return found;
    }

    private void search() {
        lastFloating = floating.get();
        RelayAddressPlan where = plan.get();
        if (where == null) {
            return;
        }
        String now = search(where, names.get(), lastFloating, resolver);
        if (!now.equals(found)) {
            log.info("advertising {} to clients for TURN over TLS", now.isEmpty() ? "the relay's address" : now);
            found = now;
        }
    }

    /**
     * Returns the first of {@code names} that resolves to one of the relay's listen addresses or to its advertised address, or an empty
     * string. A name that leads to a floating address is unsuitable, because it may lead to another relay at any time.
     */
    static String search(RelayAddressPlan where, List<String> names, Set<String> floating, Resolver resolver) {
        Set<InetAddress> relayAddresses = new HashSet<>(where.listen());
        relayAddresses.add(where.advertisedAddress());
        Predicate<InetAddress> moves = address ->
                floating.contains(NetUtil.toAddressString(address)) && !address.equals(where.advertisedAddress());
        // Hosts often map their own name to a loopback address in /etc/hosts. That hides whether the name is a floating
        // one.
        Predicate<InetAddress> isRelay =
                address -> address.isLoopbackAddress() ? floating.isEmpty() : relayAddresses.contains(address);
        return names.stream()
                .limit(MAX_NAMES)
                .map(name -> name.toLowerCase(Locale.ROOT))
                .filter(name -> HostName.problem(name) == null)
                .filter(name -> where.advertisedAddress().isLoopbackAddress() || !name.equals("localhost"))
                .filter(name -> {
                    List<InetAddress> addresses = resolve(name, resolver);
                    return addresses.stream().anyMatch(isRelay)
                            && addresses.stream().noneMatch(moves);
                })
                .findFirst()
                .orElse("");
    }

    private static List<InetAddress> resolve(String name, Resolver resolver) {
        try {
            return List.of(resolver.addresses(name));
        } catch (UnknownHostException failure) {
            log.debug("{} does not resolve", name);
            return List.of();
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
