package org.trestle.feature.federation.session;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.RateLimit;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.feature.federation.policy.FederationPolicy;

/**
 * Limits the inbound traffic of other servers, per registrable domain and in total: the rate at which they send, and the
 * daily volume of stanzas that this server may have to store. Confined to the federation event loop.
 */
public final class InboundLimiter {
    /** A peer may send this many seconds' worth of its rate at once. */
    private static final int BURST_SECONDS = 4;

    /** For each such period of debt on the total rate, a received byte counts once more against its domain. */
    private static final long DEBT_STEP_NANOS = Duration.ofMillis(100).toNanos();

    private static final String ALL_DOMAINS = "all";

    private final Supplier<FederationPolicy> policy;
    private final Allowance rate;
    private final Allowance totalRate;
    private final Allowance stored;

    /** A limit per domain with a total. Its counts start again when an operator changes either. */
    private static final class Allowance {
        private final Duration period;
        private final LongSupplier nanos;
        private @Nullable KeyedRateLimiter limiter;
        private long totalBytes;

        Allowance(Duration period, LongSupplier nanos) {
            this.period = period;
            this.nanos = nanos;
        }

        KeyedRateLimiter of(long perDomain, long total) {
            if (limiter == null || limiter.limit().burst() != perDomain || totalBytes != total) {
                limiter = new KeyedRateLimiter(new RateLimit(perDomain, period), nanos)
                        .withClassTotal(new RateLimit(total, period));
                totalBytes = total;
            }
            return limiter;
        }
    }

    public InboundLimiter(Supplier<FederationPolicy> policy, LongSupplier nanos) {
        this.policy = policy;
        this.rate = new Allowance(Duration.ofSeconds(BURST_SECONDS), nanos);
        this.totalRate = new Allowance(Duration.ofSeconds(BURST_SECONDS), nanos);
        this.stored = new Allowance(Duration.ofDays(1), nanos);
    }

    /**
     * Charges received bytes, and returns how long to stop reading from the peer, in nanoseconds. Debt on the total
     * lowers the rate of every domain until the sum fits, so only the domains that send the most are paused.
     */
    long received(Principal peer, int bytes) {
        long domainBurst = (limit(FederationLimit.RATE_KIB) << 10) * BURST_SECONDS;
        long totalBurst = (limit(FederationLimit.TOTAL_RATE_KIB) << 10) * BURST_SECONDS;
        KeyedRateLimiter domains = rate.of(domainBurst, totalBurst);
        KeyedRateLimiter total = totalRate.of(totalBurst, totalBurst);
        total.charge(ALL_DOMAINS, bytes);
        double weight = 1 + (double) total.delayNanos(ALL_DOMAINS) / DEBT_STEP_NANOS;
        String domain = peer.payers().get(0);
        domains.charge(domain, (long) (bytes * weight));
        return domains.delayNanos(domain);
    }

    /**
     * Counts a stanza that this server may have to store against the daily quotas. Returns false, and counts nothing,
     * if it would exceed a quota.
     */
    boolean admitsStored(Principal peer, int bytes) {
        return stored.of(limit(FederationLimit.STORED_MIB) << 20, limit(FederationLimit.TOTAL_STORED_MIB) << 20)
                .tryAcquire(peer, bytes);
    }

    private long limit(FederationLimit limit) {
        return policy.get().limit(limit);
    }
}
