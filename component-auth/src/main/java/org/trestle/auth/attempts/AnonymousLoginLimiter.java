package org.trestle.auth.attempts;

import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpRateLimitKey;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;

/**
 * Rate-limits anonymous logins on one node. They require no password, yet each one is written to the log of every node.
 * Thread-safe.
 */
public final class AnonymousLoginLimiter {
    public static final LimitedRate ANONYMOUS_LOGINS_PER_NETWORK = new LimitedRate(
                    "anonymous-logins-per-network",
                    RateLimit.oneEvery(Duration.ofMillis(50), 2000),
                    "Anonymous logins per network",
                    "The login is refused.")
            .setBy("trestle.limits.anonymous-logins.per-address");
    public static final LimitedRate ANONYMOUS_LOGINS = new LimitedRate(
                    "anonymous-logins",
                    RateLimit.oneEvery(Duration.ofMillis(5), 5000),
                    "Anonymous logins per node. The clients of one edge may use half.",
                    "The login is refused.")
            .setBy("trestle.limits.anonymous-logins.per-node");

    private static final String NODE_KEY = "";
    private final KeyedRateLimiter addresses;
    private final KeyedRateLimiter all;
    private final KeyedRateLimiter edges;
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
                LoginFailureRateLimit.of(ANONYMOUS_LOGINS_PER_NETWORK), LoginFailureRateLimit.of(ANONYMOUS_LOGINS));
    }

    /** Creates a limiter. {@code nanoTime} is a monotonic clock like {@link System#nanoTime}. */
    public AnonymousLoginLimiter(Limits limits, LongSupplier nanoTime) {
        this.addresses = new KeyedRateLimiter(
                ANONYMOUS_LOGINS_PER_NETWORK, limits.perAddress().rateLimit(), nanoTime);
        this.edges = new KeyedRateLimiter(
                ANONYMOUS_LOGINS, limits.perNode().rateLimit().times(0.5), nanoTime);
        this.all = new KeyedRateLimiter(ANONYMOUS_LOGINS, limits.perNode().rateLimit(), nanoTime);
    }

    /**
     * Counts one anonymous login, or returns false if a limit is exceeded. {@code edge} names the edge proxy through
     * which the client connected, or is null. An edge can report any client address, so all its clients together may
     * use only half of the node's burst size and rate.
     */
    public boolean tryAcquire(@Nullable InetAddress peer, @Nullable String edge) {

        String address = IpRateLimitKey.of(peer, edge);
        if (!addresses.tryAcquire(address)) {
            refusedAddresses.increment();
            return false;
        }
        if (edge != null && !edges.tryAcquire(edge)) {
            addresses.refund(address, 1);
            refusedByNodeLimit.increment();
            return false;
        }
        if (!all.tryAcquire(NODE_KEY)) {
            if (edge != null) {
                edges.refund(edge, 1);
            }
            addresses.refund(address, 1);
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
