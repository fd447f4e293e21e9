package org.trestle.cluster.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.liveness.ThreadWatchdog.Condition;

/** Which threads count as stuck, with the default lease and four samples per second. */
final class ThreadWatchdogTest {
    private static final Duration INTERVAL = LeaseTiming.LAN.ping();

    private final FakeThread thread = new FakeThread();
    private final List<String> found = new ArrayList<>();
    private final ThreadWatchdog watchdog =
            new ThreadWatchdog(List.of(thread), LeaseTiming.LAN.lease(), sample -> found.add(sample.name()));

    ThreadWatchdogTest() {
        watchdog.sample(INTERVAL);
        thread.isBlocked = true;
    }

    private Condition sample(int count, Runnable betweenSamples) {
        Condition condition = Condition.HEALTHY;
        for (int i = 0; i < count; i++) {
            betweenSamples.run();
            condition = watchdog.sample(INTERVAL);
        }
        return condition;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aThreadThatIsBlockedForThreeSecondsIsStuckUntilItHasWorkedForALease(boolean isInSystemCall) {
        thread.isRunnable = isInSystemCall;
        assertEquals(Condition.HEALTHY, sample(5, () -> {}));
        assertEquals(Condition.SUSPECTED, sample(6, () -> {}));
        assertEquals(Condition.STUCK, sample(1, () -> {}));
        assertEquals(Condition.STUCK, sample(100, () -> {}));
        assertEquals(List.of("loop-1"), found);
        assertEquals(1, thread.probes);

        thread.resume();
        assertEquals(Condition.STUCK, sample(7, () -> {}));
        assertEquals(Condition.HEALTHY, sample(1, () -> {}));
    }

    @Test
    void aThreadThatSleepsInAnEndlessLoopIsStuck() {
        assertEquals(Condition.STUCK, sample(12, () -> thread.cpuNanos += 1_000));
    }

    @Test
    void aThreadThatHasEndedIsStuck() {
        thread.hasEnded = true;
        assertEquals(Condition.STUCK, sample(12, () -> {}));
    }

    @Test
    void aThreadThatSpinsIsStuckAfterTenSecondsOfCpuTime() {
        thread.isRunnable = true;
        assertEquals(Condition.SUSPECTED, sample(40, () -> thread.cpuNanos += INTERVAL.toNanos()));
        assertEquals(Condition.STUCK, sample(1, () -> thread.cpuNanos += INTERVAL.toNanos()));
    }

    @Test
    void aThreadThatWorksThroughSlowTasksIsNotStuck() {
        for (int task = 0; task < 100; task++) {
            sample(10, () -> {});
            thread.progress++;
        }
        assertEquals(List.of(), found);
    }

    @Test
    void aStarvedThreadIsNotStuck() {
        thread.isRunnable = true;
        for (int second = 0; second < 100; second++) {
            thread.cpuNanos += 10_000_000;
            assertEquals(Condition.HEALTHY, sample(4, () -> {}));
        }
    }

    @Test
    void aThreadThatWaitsForItsDiskIsNotStuck() {
        thread.isRunnable = true;
        thread.usesDisk = true;
        assertEquals(Condition.HEALTHY, sample(100, () -> {}));
    }

    @Test
    void anIdleThreadIsNotWoken() {
        thread.isIdle = true;
        assertEquals(Condition.HEALTHY, sample(100, () -> {}));
        assertEquals(0, thread.probes);
    }
}
