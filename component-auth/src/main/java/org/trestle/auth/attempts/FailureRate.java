package org.trestle.auth.attempts;

import java.time.Duration;

/**
 * A rate limit for failures, as a burst size and a recovery time.
 *
 * @param failures the number of recent failures after which further attempts are refused
 * @param recovery the time after which one failure is forgotten
 */
public record FailureRate(int failures, Duration recovery) {
    public FailureRate {
        if (failures < 1) {
            throw new IllegalArgumentException("at least 1 failure is free, not " + failures);
        }
        if (recovery.isNegative() || recovery.isZero()) {
            throw new IllegalArgumentException("a failure is forgotten after some time, not after " + recovery);
        }
    }
}
