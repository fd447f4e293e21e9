package org.trestle.deploy;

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

    private static final long BETWEEN_NANOS = Duration.ofMillis(25).toNanos();

    private Await() {}

    /** Polls until the result is not null, and returns it. */
    public static <T> T until(Duration limit, Supplier<String> what, Supplier<@Nullable T> probe) {
        long end = System.nanoTime() + limit.toNanos();
        while (true) {
            T answer = probe.get();
            if (answer != null) {
                return answer;
            }
            if (System.nanoTime() > end) {
                throw new AssertionError("after " + limit.toMillis() + " ms, this is still not true: " + what.get());
            }
            LockSupport.parkNanos(BETWEEN_NANOS);
        }
    }

    /** Polls until the condition holds, and returns the elapsed milliseconds. */
    public static long untilTrue(Duration limit, Supplier<String> what, Supplier<Boolean> probe) {
        long begun = System.nanoTime();
        until(limit, what, () -> probe.get() ? Boolean.TRUE : null);
        return Duration.ofNanos(System.nanoTime() - begun).toMillis();
    }
}
