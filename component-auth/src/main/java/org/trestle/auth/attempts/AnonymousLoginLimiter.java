package org.trestle.auth.attempts;

import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rate-limits anonymous logins on one node. They require no password, yet each one is written to the log of every node.
 * Thread-safe.
 */
public final class AnonymousLoginLimiter {
    private static final String NODE_KEY = "";
    /** Maximum number of tracked addresses. The oldest are evicted beyond it. */
    private static final int MAX_TRACKED_ADDRESSES = 50_000;

    private final Limits limits;
    private final LongSupplier nanoTime;
    private final LoginFailureCounter addresses;
    private final LoginFailureCounter all;
    private final LoginFailureCounter edges;
    private final LongAdder refusedAddresses = new LongAdder();
    private final LongAdder refusedByNodeLimit = new LongAdder();

    /**
     * The burst sizes and refill rates.
     *
     * @param perAddress for one IPv4 address or one IPv6 /64 network
     * @param perNode for all addresses together
     */
    public record Limits(LoginFailureRateLimit perAddress, LoginFailureRateLimit perNode) {
        public static final Limits DEFAULT = new Limits(
                new LoginFailureRateLimit(500, Duration.ofMillis(100)),
                new LoginFailureRateLimit(5000, Duration.ofMillis(5)));
    }

    /** Creates a limiter. {@code nanoTime} is a monotonic clock like {@link System#nanoTime}. */
    public AnonymousLoginLimiter(Limits limits, LongSupplier nanoTime) {
        this.limits = limits;
        this.nanoTime = nanoTime;
        this.addresses = new LoginFailureCounter(limits.perAddress(), MAX_TRACKED_ADDRESSES);
        this.edges = new LoginFailureCounter(
                new LoginFailureRateLimit(
                        limits.perNode().failures(), limits.perNode().recovery().multipliedBy(2)),
                MAX_TRACKED_ADDRESSES);
        this.all = new LoginFailureCounter(limits.perNode(), MAX_TRACKED_ADDRESSES);
    }

    /** Counts one login. Returns false and counts nothing if a limit is exceeded. */
    public boolean tryAcquire(@Nullable InetAddress peer) {
        return tryAcquire(peer, null);
    }

    /**
     * Counts one anonymous login, or returns false if a limit is exceeded. {@code edge} names the edge proxy through
     * which the client connected, or is null. An edge can report any client address, so all its clients together may
     * use only half of the node's burst size and rate.
     */
    public boolean tryAcquire(@Nullable InetAddress peer, @Nullable String edge) {
        long now = nanoTime.getAsLong();
        String address = IpRateLimitKey.of(peer, edge);
        if (!addresses.add(address, limits.perAddress().failures(), now)) {
            refusedAddresses.increment();
            return false;
        }
        if (edge != null && !edges.add(edge, Math.max(1, limits.perNode().failures() / 2), now)) {
            addresses.remove(address, now);
            refusedByNodeLimit.increment();
            return false;
        }
        if (!all.add(NODE_KEY, limits.perNode().failures(), now)) {
            if (edge != null) {
                edges.remove(edge, now);
            }
            addresses.remove(address, now);
            refusedByNodeLimit.increment();
            return false;
        }
        return true;
    }

    /** Returns the number of logins refused by the per-address limit. */
    public long refusedAddresses() {
        return refusedAddresses.sum();
    }

    /** Returns the number of logins refused by the per-node limit. */
    public long refusedByNodeLimit() {
        return refusedByNodeLimit.sum();
    }
}
