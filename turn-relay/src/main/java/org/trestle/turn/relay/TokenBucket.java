package org.trestle.turn.relay;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A lock-free, thread-safe limit on bytes per second that allows a burst of one second. Its only state is the time at
 * which the bucket will be full again.
 */
public final class TokenBucket {
    private static final long BURST_NANOS = 1_000_000_000L;

    private final double nanosPerByte;
    private final AtomicLong fullAt = new AtomicLong(Long.MIN_VALUE);

    public TokenBucket(long bytesPerSecond) {
        if (bytesPerSecond <= 0) {
            throw new IllegalArgumentException(bytesPerSecond + " bytes/s is not a valid limit; it must be positive");
        }
        nanosPerByte = 1e9 / bytesPerSecond;
    }

    /** Consumes {@code bytes} tokens and returns true if they are available. */
    public boolean tryAcquire(long bytes, long nowNanos) {
        long cost = (long) (bytes * nanosPerByte);
        while (true) {
            long then = fullAt.get();
            long base = then == Long.MIN_VALUE || then - nowNanos < 0 ? nowNanos : then;
            if (base + cost - nowNanos > BURST_NANOS && base != nowNanos) {
                return false;
            }
            if (fullAt.compareAndSet(then, base + cost)) {
                return true;
            }
        }
    }
}
