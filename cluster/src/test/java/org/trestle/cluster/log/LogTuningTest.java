package org.trestle.cluster.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class LogTuningTest {

    @Test
    void twoIdleHeartbeatsFitIntoHalfOfALease() {
        for (int millis = 300; millis < 20_000; millis += 50) {
            Duration lease = Duration.ofMillis(millis);
            LogTuning tuning = LogTuning.LAN.forLease(lease);
            Duration pause = tuning.heartbeatInterval().plus(tuning.idleDelay());
            assertTrue(
                    tuning.idleDelay().isZero() || pause.multipliedBy(4).compareTo(lease) <= 0,
                    () -> tuning.idleDelay() + " for " + lease);
        }
        assertEquals(
                Duration.ofMillis(300),
                LogTuning.LAN.forLease(Duration.ofSeconds(2)).idleDelay());
        assertEquals(
                Duration.ZERO, LogTuning.LAN.forLease(Duration.ofMillis(300)).idleDelay());
    }
}
