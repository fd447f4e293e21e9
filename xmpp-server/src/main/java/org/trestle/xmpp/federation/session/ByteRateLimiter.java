package org.trestle.xmpp.federation.session;

import java.time.Duration;

/**
 * A token bucket that limits bytes per period. The bucket holds one period's allowance, and the rate may change between
 * calls. Not thread-safe.
 */
final class ByteRateLimiter {
    private final long periodNanos;
    private double used;
    private long updatedNanos;

    ByteRateLimiter(Duration period, long nowNanos) {
        this.periodNanos = period.toNanos();
        this.updatedNanos = nowNanos;
    }

    /**
     * Returns how long the caller must wait before another {@code bytes} bytes fit within the rate limit, or 0 if they
     * fit now.
     */
    long delayNanos(int bytes, long bytesPerPeriod, long nowNanos) {
        used = Math.max(0, used - (double) (nowNanos - updatedNanos) * bytesPerPeriod / periodNanos);
        updatedNanos = nowNanos;
        double excess = used + bytes - bytesPerPeriod;
        return excess <= 0 ? 0 : (long) Math.ceil(excess * periodNanos / bytesPerPeriod);
    }

    void charge(int bytes) {
        used += bytes;
    }
}
