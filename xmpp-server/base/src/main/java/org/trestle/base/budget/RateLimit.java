package org.trestle.base.budget;

import java.time.Duration;

/**
 * A token bucket: {@code burst} units may be used at once, and an empty bucket refills evenly during {@code period}.
 */
public record RateLimit(long burst, Duration period) {
    private static final Duration MAX_PERIOD = Duration.ofDays(3650);

    public RateLimit {
        if (burst < 1) {
            throw new IllegalArgumentException("the burst of a rate limit must be at least 1, not " + burst);
        }
        if (period.isNegative() || period.isZero()) {
            throw new IllegalArgumentException("the period of a rate limit must be positive, not " + period);
        }
        // A longer period would overflow the limiter's clock arithmetic.
        period = period.compareTo(MAX_PERIOD) > 0 ? MAX_PERIOD : period;
    }

    /** Returns a limit that allows {@code burst} units at once, and then one per {@code interval}. */
    public static RateLimit oneEvery(Duration interval, long burst) {
        return new RateLimit(burst, interval.multipliedBy(burst));
    }

    /** Returns a limit with {@code factor} times the burst and the rate of this one. */
    public RateLimit times(double factor) {
        return new RateLimit(Math.max(1, (long) (burst * factor)), period);
    }
}
