package org.trestle.runtime.relay;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkMonitor;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.relay.RelayAddressPlanner.Request;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Keeps the relay of a node, an edge or {@code trestle turn} on the current addresses of its host and of its public
 * name. It leaves out addresses that cannot be used, and reports them. Only {@link #problems} and {@link #preview} are
 * thread-safe; the other methods block.
 */
public final class RelayAddressTracker {
    private static final Logger log = LoggerFactory.getLogger(RelayAddressTracker.class);

    /** The interval of lookups and retries. The resolvers' caches limit how often a DNS server is asked. */
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

    private static final Duration MOVE_TIMEOUT = Duration.ofSeconds(10);

    private final Resolver resolver;
    private final LongSupplier nanos;
    private final Map<InetAddress, Long> missingSinceNanos = new HashMap<>();
    private volatile Records records = new Records("", List.of());
    private volatile List<String> problems = List.of();
    private @Nullable Attempt latest;

    /** Resolves a name. May block. */
    @FunctionalInterface
    public interface Resolver {
        InetAddress[] addresses(String name) throws UnknownHostException;
    }

    /** The latest usable answer for the public name. */
    private record Records(String name, List<InetAddress> addresses) {
        List<InetAddress> of(String wanted) {
            return name.equals(wanted) ? addresses : List.of();
        }
    }

    private record Attempt(Request request, HostNetwork network, long nanos) {}

    public RelayAddressTracker(Resolver resolver, LongSupplier nanos) {
        this.resolver = resolver;
        this.nanos = nanos;
    }

    /** Returns what keeps the relay from using all of the addresses that it should use. */
    public List<String> problems() {
        return problems;
    }

    /** Returns the plan for a request without looking up the public name or checking ports. */
    public RelayAddressPlan preview(Request request, HostNetwork network) throws ConsoleException {
        return RelayAddressPlanner.plan(request, network, records::of);
    }

    /** Like {@link #preview}, but looks up the public name, and fails if it has no address for the relay. */
    public RelayAddressPlan verify(Request request, HostNetwork network) throws ConsoleException {
        String name = request.publicName();
        List<InetAddress> found = name == null ? List.of() : lookUp(name);
        RelayAddressPlan plan = RelayAddressPlanner.plan(request, network, any -> found);
        if (name != null && plan.publicAddress() == null) {
            throw new ConsoleException(unresolved(name));
        }
        return plan;
    }

    /** Like {@link #preview}, but looks up the public name, whose latest usable answer stays in effect. */
    public RelayAddressPlan resolve(Request request, HostNetwork network) throws ConsoleException {
        updateRecords(request);
        return preview(request, network);
    }

    private boolean updateRecords(Request request) {
        String name = request.publicName();
        List<InetAddress> answer = name == null ? List.of() : lookUp(name);
        if (name != null && !answer.isEmpty()) {
            records = new Records(name, answer);
        }
        return !answer.isEmpty();
    }

    /**
     * Returns the plan with which a relay can start or move now. It fails only if the relay's main address is unusable.
     *
     * @param running the plan of the running relay, or null
     */
    public RelayAddressPlan plan(Request request, HostNetwork network, @Nullable RelayAddressPlan running)
            throws ConsoleException {
        latest = new Attempt(request, network, nanos.getAsLong());
        boolean resolved = updateRecords(request);
        RelayAddressPlan plan = preview(request, network);
        List<String> found = new ArrayList<>(
                ListenAddresses.available(request.listenSpecs(), network).skipped());
        String name = request.publicName();
        if (name != null && (!resolved || plan.publicAddress() == null)) {
            found.add(
                    unresolved(name) + ", so clients are offered " + NetUtil.toAddressString(plan.advertisedAddress()));
        }
        try {
            RelayAddressPlanner.checkPublicAddress(plan, network);
        } catch (ConsoleException mismatch) {
            found.add(String.valueOf(mismatch.getMessage()));
        }
        List<InetAddress> listen = new ArrayList<>();
        for (InetAddress address : plan.listen()) {
            try {
                RelayPortCheck.check(plan.withListen(List.of(address)), running);
                listen.add(address);
            } catch (ConsoleException unusable) {
                if (address.equals(plan.localAddress())) {
                    throw unusable;
                }
                found.add(String.valueOf(unusable.getMessage()));
            }
        }
        listen.addAll(awaited(plan, network, running));
        report(found);
        return plan.withListen(listen);
    }

    /** Returns the addresses that the host has just lost. Their sockets stay open, so that calls survive a short gap. */
    private List<InetAddress> awaited(RelayAddressPlan plan, HostNetwork network, @Nullable RelayAddressPlan running) {
        List<InetAddress> missing = running == null
                        || !running.listenSpecs().equals(plan.listenSpecs())
                        || running.tlsPort() != plan.tlsPort()
                ? List.of()
                : running.listen().stream()
                        .filter(address ->
                                !network.canBind(address) && !plan.listen().contains(address))
                        .toList();
        long now = nanos.getAsLong();
        missingSinceNanos.keySet().retainAll(missing);
        return missing.stream()
                .filter(address -> now - missingSinceNanos.computeIfAbsent(address, first -> now)
                        < HostNetworkMonitor.GRACE_PERIOD.toNanos())
                .toList();
    }

    /** Returns whether the request or the host has changed since the latest plan. */
    public boolean hasChanged(Request request, HostNetwork network) {
        return latest == null
                || !latest.request().equals(request)
                || !latest.network().equals(network);
    }

    /**
     * Moves a running relay if its addresses have changed. If that fails, the relay stays where it is, and a later call
     * tries again.
     *
     * @param complete adds to a plan what the planner does not know
     * @return the number of allocations that ended
     */
    public int follow(
            EmbeddedTurnRelay relay, Request request, HostNetwork network, UnaryOperator<RelayAddressPlan> complete) {
        if (!hasChanged(request, network)
                && nanos.getAsLong() - Objects.requireNonNull(latest).nanos() < RETRY_INTERVAL.toNanos()) {
            return 0;
        }
        relay.setHostNetwork(network);
        RelayAddressPlan before = relay.plan();
        try {
            RelayAddressPlan next = complete.apply(plan(request, network, before));
            if (next.equals(before)) {
                return 0;
            }
            int ended = Await.local(relay.move(next), MOVE_TIMEOUT, "the relay did not open its ports in time");
            log.info(
                    "TURN relay is offered at {} and listens on {}; closed {} allocations",
                    NetUtil.toAddressString(next.advertisedAddress()),
                    next.listen().stream().map(NetUtil::toAddressString).toList(),
                    ended);
            return ended;
        } catch (ConsoleException unusable) {
            report(List.of(String.valueOf(unusable.getMessage())));
            return 0;
        }
    }

    /** Returns the addresses of a name that other networks can reach, in an order that does not depend on the answer's. */
    private List<InetAddress> lookUp(String name) {
        try {
            // Debian maps the host's own name to a loopback address.
            return Arrays.stream(resolver.addresses(name))
                    .filter(address -> !address.isLoopbackAddress()
                            && !address.isLinkLocalAddress()
                            && !address.isAnyLocalAddress()
                            && !address.isMulticastAddress())
                    .sorted(Comparator.comparing(InetAddress::getHostAddress))
                    .toList();
        } catch (UnknownHostException unknown) {
            return List.of();
        }
    }

    private static String unresolved(String name) {
        return name + " does not resolve to an address that can be the relay's public address";
    }

    private void report(List<String> found) {
        found.stream()
                .filter(problem -> !problems.contains(problem))
                .forEach(problem -> log.warn("TURN relay: {}; will retry", problem));
        problems = List.copyOf(found);
    }
}
