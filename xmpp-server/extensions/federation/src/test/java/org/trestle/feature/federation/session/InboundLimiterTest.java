package org.trestle.feature.federation.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.budget.Principal;
import org.trestle.feature.federation.policy.FederationMode;
import org.trestle.feature.federation.policy.FederationPolicy;

final class InboundLimiterTest {
    private static final int STANZA_BYTES = 32 << 10;
    private static final int SECONDS = 60;

    private long now;

    /** The defaults are 1 MiB/s per domain and 16 MiB/s in total. */
    @ParameterizedTest
    @CsvSource({"1, 1", "8, 8", "40, 16", "200, 16"})
    void onlyTheLargestSendersArePausedAndTheTotalHolds(int largeSenders, int expectedMibPerSecond) {
        FederationPolicy policy =
                new FederationPolicy(FederationMode.OPEN, Map.of(), List.of(), Map.of(), Map.of(), false);
        InboundLimiter limiter = new InboundLimiter(() -> policy, () -> now);
        Principal small = Principal.remote("small.test", "small.test");
        long[] pausedUntil = new long[largeSenders];
        long bytesInSecondHalf = 0;
        for (int millis = 0; millis < SECONDS * 1000; millis += 10) {
            now = TimeUnit.MILLISECONDS.toNanos(millis);
            for (int i = 0; i < largeSenders; i++) {
                if (pausedUntil[i] <= now) {
                    String domain = "large" + i + ".test";
                    pausedUntil[i] = now + limiter.received(Principal.remote(domain, domain), STANZA_BYTES);
                    bytesInSecondHalf += millis >= SECONDS * 500 ? STANZA_BYTES : 0;
                }
            }
            assertEquals(0, limiter.received(small, 300), "the small sender is never paused");
        }
        double mibPerSecond = bytesInSecondHalf / (SECONDS / 2.0) / (1 << 20);
        assertTrue(Math.abs(mibPerSecond / expectedMibPerSecond - 1) < 0.1, mibPerSecond + " MiB/s");
    }
}
