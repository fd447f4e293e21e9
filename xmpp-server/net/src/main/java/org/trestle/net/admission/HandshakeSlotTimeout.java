package org.trestle.net.admission;

import java.time.Duration;

/**
 * Decides how long a login may occupy one of the limited slots for concurrent logins while the node waits for the
 * client. The timeout is twice the duration of the fastest recent login, within fixed bounds.
 *
 * <p>If even the fastest login is slow, the host or the network is saturated. The timeout then grows, so fewer new
 * logins start and those in progress can finish. Slow clients alone cannot lengthen the timeout, as long as other
 * clients are fast. Guarded by the lock of the {@link ConcurrentHandshakeLimiter}.
 */
final class HandshakeSlotTimeout {
    static final Duration MIN = Duration.ofMillis(250);
    static final Duration MAX = Duration.ofSeconds(4);

    private static final long WINDOW_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long NONE = Long.MAX_VALUE;

    private long windowStart;
    private long fastest = NONE;
    private long fastestBefore = NONE;

    HandshakeSlotTimeout(long now) {
        windowStart = now;
    }

    void loginCompleted(long now, long durationNanos) {
        advance(now);
        fastest = Math.min(fastest, durationNanos);
    }

    long nanos(long now) {
        advance(now);
        long best = Math.min(fastest, fastestBefore);
        return best == NONE ? MIN.toNanos() : Math.max(MIN.toNanos(), Math.min(MAX.toNanos(), 2 * best));
    }

    private void advance(long now) {
        if (now - windowStart >= WINDOW_NANOS) {
            fastestBefore = now - windowStart < 2 * WINDOW_NANOS ? fastest : NONE;
            fastest = NONE;
            windowStart = now;
        }
    }
}
