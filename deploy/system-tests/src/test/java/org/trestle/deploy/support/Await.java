package org.trestle.deploy.support;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Polls for a condition in another process. */
public final class Await {
    /**
     * A timeout that suffices even on a slow or briefly paused host. It costs nothing when the condition is met sooner.
     */
    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final long MIN_PAUSE_NANOS = Duration.ofMillis(25).toNanos();
    private static final long MAX_PAUSE_NANOS = Duration.ofMillis(250).toNanos();

    private Await() {}

    /**
     * Polls until the result is not null, and returns it. Many probes run a console command or a program, which takes CPU time from
     * the process that the test waits for. The pauses therefore grow with the duration of the probe and of the wait.
     */
    public static <T> T until(Duration limit, Supplier<String> what, Supplier<@Nullable T> probe) {
        long begun = System.nanoTime();
        while (true) {
            long probed = System.nanoTime();
            T answer = probe.get();
            if (answer != null) {
                return answer;
            }
            if (Thread.currentThread().isInterrupted()) {
                // JUnit interrupts a test that exceeds its timeout. Every further probe of a socket would fail.
                throw new AssertionError("the test was interrupted while it waited for this: " + what.get());
            }
            long now = System.nanoTime();
            if (now - begun > limit.toNanos()) {
                throw new AssertionError("after " + limit.toMillis() + " ms, this is still not true: " + what.get());
            }
            long pause = Math.max(2 * (now - probed), (now - begun) / 20);
            LockSupport.parkNanos(Math.max(MIN_PAUSE_NANOS, Math.min(pause, MAX_PAUSE_NANOS)));
        }
    }

    /** Polls until the condition holds, and returns the elapsed milliseconds. */
    public static long untilTrue(Duration limit, Supplier<String> what, Supplier<Boolean> probe) {
        long begun = System.nanoTime();
        until(limit, what, () -> probe.get() ? Boolean.TRUE : null);
        return Duration.ofNanos(System.nanoTime() - begun).toMillis();
    }
}
