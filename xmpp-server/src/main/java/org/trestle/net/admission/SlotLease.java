package org.trestle.net.admission;

import java.time.Duration;

/**
 * Decides how long a handshake keeps its slot while the node waits for the peer: twice as long as the fastest recent
 * login took, within fixed bounds. If even the fastest login is slow, the host or the network is saturated, and the
 * longer lease avoids admitting more handshakes, which would make all of them time out. Slow peers cannot lengthen the
 * lease while other clients are fast. Guarded by the lock of the gate.
 */
final class SlotLease {
    static final Duration MIN = Duration.ofMillis(250);
    static final Duration MAX = Duration.ofSeconds(4);

    private static final long WINDOW_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long NONE = Long.MAX_VALUE;

    private long windowStart;
    private long fastest = NONE;
    private long fastestBefore = NONE;

    SlotLease(long now) {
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
