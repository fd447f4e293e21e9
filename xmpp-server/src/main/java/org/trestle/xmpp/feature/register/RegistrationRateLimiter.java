package org.trestle.xmpp.feature.register;

import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.auth.attempts.IpRateLimitKey;
import org.trestle.cluster.time.Timers;

/**
 * Limits the rate of registrations per IPv4 address or IPv6 /64 network, which corresponds to one customer.
 * Thread-safe.
 */
final class RegistrationRateLimiter {
    /** The maximum number of registrations from one address per {@link #PERIOD}. */
    static final int MAX_PER_ADDRESS = 5;

    static final Duration PERIOD = Duration.ofHours(1);

    /**
     * The maximum number of tracked addresses. When it is reached, other addresses are refused until entries expire.
     */
    static final int MAX_ADDRESSES = 10_000;

    private record Count(long since, int registrations) {}

    private final Timers timers;
    private final Map<String, Count> counts = new ConcurrentHashMap<>();

    RegistrationRateLimiter(Timers timers) {
        this.timers = timers;
    }

    /** Counts a registration from the address. Returns false if it exceeds the limit. */
    boolean allows(InetAddress peer) {
        long now = timers.nanos();
        String key = IpRateLimitKey.of(peer);
        if (counts.size() >= MAX_ADDRESSES && !counts.containsKey(key)) {
            counts.values().removeIf(count -> expired(count, now));
            if (counts.size() >= MAX_ADDRESSES) {
                return false;
            }
        }
        Count count = counts.merge(
                key,
                new Count(now, 1),
                (before, first) -> expired(before, now)
                        ? first
                        : new Count(before.since, Math.min(before.registrations, MAX_PER_ADDRESS) + 1));
        return count.registrations <= MAX_PER_ADDRESS;
    }

    private static boolean expired(Count count, long now) {
        return now - count.since >= PERIOD.toNanos();
    }
}
