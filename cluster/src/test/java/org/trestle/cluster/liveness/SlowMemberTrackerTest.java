package org.trestle.cluster.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.NodeId;

final class SlowMemberTrackerTest {
    private static final NodeId MEMBER = new NodeId("0123456789abcdef");
    private static final int STEP_MILLIS = 10;

    @Test
    void noLagAboveThePingIntervalIsAwaitedMoreThanThreeTimes() {
        for (int lagMillis = 0; lagMillis <= 6000; lagMillis += 50) {
            SimTimers timers = new SimTimers();
            long[] applied = {0};
            int awaitedMillis = 0;
            SlowMemberTracker tracker = new SlowMemberTracker(timers, LeaseTiming.LAN, member -> applied[0]);
            // An entry is committed at each step, and has the time as its index.
            for (int now = STEP_MILLIS; now < 20_000; now += STEP_MILLIS) {
                timers.advance(Duration.ofMillis(STEP_MILLIS));
                applied[0] = Math.max(0, now - lagMillis);
                tracker.update();
                tracker.time(MEMBER, now);
                awaitedMillis += tracker.isSlow(MEMBER) ? 0 : STEP_MILLIS;
            }
            assertEquals(lagMillis > 250, tracker.isSlow(MEMBER), lagMillis + " ms");
            assertTrue(lagMillis <= 250 || awaitedMillis <= 3 * (750 + STEP_MILLIS), lagMillis + " ms");
            applied[0] = 20_000;
            tracker.update();
            tracker.time(MEMBER, applied[0] + 1);
            applied[0]++;
            tracker.update();
            assertFalse(tracker.isSlow(MEMBER), "the member has applied an entry in time");
        }
    }
}
