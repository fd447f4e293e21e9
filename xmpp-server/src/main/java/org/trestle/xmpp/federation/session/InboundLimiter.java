package org.trestle.xmpp.federation.session;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.trestle.xmpp.federation.policy.FederationLimit;
import org.trestle.xmpp.federation.policy.FederationPolicy;

/**
 * Limits the inbound traffic of remote domains, per domain and in total: the rate at which they send, and the daily
 * volume of stanzas that this server may have to store. If a federation rule exists for a domain, its subdomains share
 * that domain's limits. Confined to the federation event loop.
 */
public final class InboundLimiter {
    /**
     * The maximum number of remote domains whose usage is tracked. A domain that is evicted loses its own counters, but
     * is still subject to the limits on the total traffic.
     */
    private static final int MAX_DOMAINS = 10_000;

    /** A peer may send this many seconds' worth of its rate at once. */
    private static final int BURST_SECONDS = 4;

    private record Usage(ByteRateLimiter rate, ByteRateLimiter stored) {
        Usage(long now) {
            this(
                    new ByteRateLimiter(Duration.ofSeconds(BURST_SECONDS), now),
                    new ByteRateLimiter(Duration.ofDays(1), now));
        }
    }

    private final Supplier<FederationPolicy> policy;
    private final Usage total;
    private final Map<String, Usage> byDomain = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Usage> eldest) {
            return size() > MAX_DOMAINS;
        }
    };

    public InboundLimiter(Supplier<FederationPolicy> policy, long nowNanos) {
        this.policy = policy;
        this.total = new Usage(nowNanos);
    }

    private Usage usage(String domain, long now) {
        Usage known = byDomain.get(domain);
        if (known == null) {
            known = new Usage(now);
            byDomain.put(domain, known);
        }
        return known;
    }

    /** Charges received bytes, and returns how long to stop reading from the peer, in nanoseconds. */
    long received(String domain, int bytes, long now) {
        ByteRateLimiter own = usage(domain, now).rate();
        FederationPolicy current = policy.get();
        long delay = Math.max(
                own.delayNanos(bytes, ((long) current.limit(FederationLimit.RATE_KIB) << 10) * BURST_SECONDS, now),
                total.rate()
                        .delayNanos(
                                bytes,
                                ((long) current.limit(FederationLimit.TOTAL_RATE_KIB) << 10) * BURST_SECONDS,
                                now));
        own.charge(bytes);
        total.rate().charge(bytes);
        return delay;
    }

    /**
     * Counts a stanza that this server may have to store against the daily quotas. Returns false, and counts nothing,
     * if it would exceed a quota.
     */
    boolean admitsStored(String domain, int bytes, long now) {
        ByteRateLimiter own = usage(domain, now).stored();
        FederationPolicy current = policy.get();
        if (own.delayNanos(bytes, (long) current.limit(FederationLimit.STORED_MIB) << 20, now) > 0
                || total.stored().delayNanos(bytes, (long) current.limit(FederationLimit.TOTAL_STORED_MIB) << 20, now)
                        > 0) {
            return false;
        }
        own.charge(bytes);
        total.stored().charge(bytes);
        return true;
    }
}
