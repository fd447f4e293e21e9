package org.trestle.auth.attempts;

import java.time.Duration;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;

/**
 * A rate limit for failures, as a burst size and a recovery time.
 *
 * @param failures the number of recent failures after which further attempts are refused
 * @param recovery the time after which one failure is forgotten
 */
public record LoginFailureRateLimit(int failures, Duration recovery) {
    public LoginFailureRateLimit {
        if (failures < 1) {
            throw new IllegalArgumentException("the number of allowed failures must be at least 1, not " + failures);
        }
        if (recovery.isNegative() || recovery.isZero()) {
            throw new IllegalArgumentException("the recovery time must be positive, not " + recovery);
        }
    }

    /** Returns the declared default of a rate. */
    static LoginFailureRateLimit of(LimitedRate rate) {
        RateLimit limit = rate.limit();
        return new LoginFailureRateLimit((int) limit.burst(), limit.period().dividedBy(limit.burst()));
    }

    RateLimit rateLimit() {
        return RateLimit.oneEvery(recovery, failures);
    }
}
