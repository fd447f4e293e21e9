package org.trestle.runtime.relay;

import java.net.InetAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.budget.BoundedExecutors;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Polls the addresses of this host, so that the TURN relay also refuses to relay to an address that the host acquires
 * later, for example through IP failover. Thread-safe.
 */
final class HostAddressWatcher {
    private static final Executor POLLER = BoundedExecutors.create("host-addresses", 1, 1_024);

    private static final Logger log = LoggerFactory.getLogger(HostAddressWatcher.class);
    private static final long POLL_INTERVAL_SECONDS = 10;

    private final RelayAddressPlan plan;
    private final Consumer<Set<InetAddress>> changed;
    private Set<InetAddress> last;
    private volatile boolean stopped;

    private HostAddressWatcher(RelayAddressPlan plan, Consumer<Set<InetAddress>> changed, Set<InetAddress> last) {
        this.plan = plan;
        this.changed = changed;
        this.last = last;
    }

    /**
     * Returns the addresses that currently belong to this host, including the relay's public address. The relay
     * restricts relaying to these addresses.
     */
    static Set<InetAddress> of(RelayAddressPlan plan) throws ConsoleException {
        Set<InetAddress> own = new HashSet<>(plan.listen());
        RelayAddressPlanner.hostAddresses().stream()
                .filter(address -> !address.isLoopbackAddress())
                .forEach(own::add);
        own.addAll(relayed(plan));
        return own;
    }

    /** Returns the local and public addresses of the relayed ports. */
    static Set<InetAddress> relayed(RelayAddressPlan plan) {
        Set<InetAddress> relayed = new HashSet<>();
        for (InetAddress address : new InetAddress[] {plan.relayIpv4(), plan.relayIpv6(), plan.publicAddress()}) {
            if (address != null) {
                relayed.add(address);
            }
        }
        return relayed;
    }

    /**
     * Calls {@code changed} whenever the addresses change, starting from {@code first}, until {@link #stop} is called.
     */
    static HostAddressWatcher watch(RelayAddressPlan plan, Set<InetAddress> first, Consumer<Set<InetAddress>> changed) {
        HostAddressWatcher watch = new HostAddressWatcher(plan, changed, first);
        watch.scheduleNext();
        return watch;
    }

    private void scheduleNext() {
        CompletableFuture.delayedExecutor(POLL_INTERVAL_SECONDS, TimeUnit.SECONDS, POLLER)
                .execute(() -> {
                    if (!stopped) {
                        poll();
                        scheduleNext();
                    }
                });
    }

    /** Polls once. Each poll schedules the next, so polls never overlap. */
    private void poll() {
        try {
            Set<InetAddress> now = of(plan);
            if (!now.equals(last)) {
                last = now;
                changed.accept(now);
                log.info("this host's addresses have changed; the relay now treats these as local: {}", now);
            }
        } catch (ConsoleException unusable) {
            log.debug("the relay keeps its previous list of local addresses: {}", unusable.getMessage());
        }
    }

    void stop() {
        stopped = true;
    }
}
