package org.trestle.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Tests the memory bound of the daily usage counters. */
final class DailyUsageTrackerTest {
    @Test
    void aFullTrackerForgetsTheAccountsWithTheLowestUsage() {
        DailyUsageTracker tracker = new DailyUsageTracker();
        tracker.add("heavy", 1_000, 0);
        for (int i = 0; i < 2 * DailyUsageTracker.MAX_ACCOUNTS; i++) {
            tracker.add("light" + i, 1, 0);
        }
        assertEquals(1_000, tracker.used("heavy", 0));
        assertEquals(0, tracker.used("light0", 0));
    }
}
