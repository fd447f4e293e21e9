package org.trestle.deploy.edge;

import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Reports the recovery times of the scenarios. A shared test host can pause for seconds, so the limits are enforced, and the default
 * timeouts are used, only in the benchmark {@code deploy/bench recovery}.
 */
final class TimeLimits {
    static final boolean ENFORCED = Boolean.getBoolean("trestle.timed");

    private TimeLimits() {}

    static void check(String what, long millis, long limitMillis) {
        String result = "%s: %d ms (limit: %d ms)".formatted(what, millis, limitMillis);
        System.out.println("measured: " + result);
        assertTrue(!ENFORCED || millis <= limitMillis, result);
    }
}
