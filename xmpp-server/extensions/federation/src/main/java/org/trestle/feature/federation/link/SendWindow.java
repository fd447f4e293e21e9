package org.trestle.feature.federation.link;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Limits the bytes that a link has written to one stream and that the peer has not acknowledged. The delivery of these
 * stanzas is uncertain if the stream ends, so the window holds only what the peer reads in about half a second: it
 * grows while acknowledgements are prompt, and shrinks while they are late. Not thread-safe.
 */
final class SendWindow {
    private static final int MIN_BYTES = 16 * 1024;
    private static final int INITIAL_BYTES = 32 * 1024;
    private static final int MAX_BYTES = 4 * 1024 * 1024;

    /** An acknowledgement is late if it takes this much longer than the fastest one of the stream. */
    private static final long MAX_QUEUEING_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private record Written(int bytes, long nanos) {}

    private final Deque<Written> inFlight = new ArrayDeque<>(0);
    private int limit = INITIAL_BYTES;
    private int bytes;
    private long minRoundTripNanos = Long.MAX_VALUE;

    /** Returns whether another stanza may be written. The last stanza may exceed the window. */
    boolean isOpen() {
        return bytes < limit;
    }

    void written(int size, long now) {
        inFlight.add(new Written(size, now));
        bytes += size;
    }

    /** Removes the oldest stanzas, of which there must be at least {@code count}, and adapts the window. */
    void acknowledged(int count, long now) {
        boolean wasLimiting = bytes > limit / 2;
        int released = 0;
        long roundTrip = 0;
        for (int i = 0; i < count; i++) {
            Written oldest = inFlight.remove();
            released += oldest.bytes();
            roundTrip = now - oldest.nanos();
        }
        bytes -= released;
        minRoundTripNanos = Math.min(minRoundTripNanos, roundTrip);
        if (roundTrip - minRoundTripNanos > MAX_QUEUEING_NANOS) {
            limit = Math.max(MIN_BYTES, limit - released / 2);
        } else if (wasLimiting) {
            limit = Math.min(MAX_BYTES, limit + released);
        }
    }

    /** Returns the number of stanzas that were written but not acknowledged. */
    int stanzas() {
        return inFlight.size();
    }

    /** Returns the size of the largest stanza among the oldest ones that have {@code span} bytes together. */
    int largestOfOldest(int span) {
        int largest = 0;
        int total = 0;
        for (Written each : inFlight) {
            largest = Math.max(largest, each.bytes());
            total += each.bytes();
            if (total >= span) {
                break;
            }
        }
        return largest;
    }
}
