package org.trestle.xmpp.endpoint;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Finds the age of an endpoint's oldest waiting output without a timestamp on each stanza. Each periodic check notes where the
 * queue ends, and the note is dropped when the peer has received everything up to there. The age is therefore too low by at most
 * the interval of the checks. Confined to the endpoint's event loop.
 */
final class BacklogAgeTracker {
    /** A position in all output of an endpoint. The count of stanzas wraps around. */
    record Position(int stanzas, long streamBytes) {
        boolean hasReached(Position other) {
            return stanzas - other.stanzas >= 0 && streamBytes >= other.streamBytes;
        }
    }

    private record Sample(long nanos, Position end) {}

    /** Each sample covers output that the previous one does not, so the limits of the queue also bound this list. */
    private final Deque<Sample> samples = new ArrayDeque<>(2);

    /** Returns the age of the output between the two positions, in nanoseconds. */
    long sample(long now, Position received, Position end) {
        while (!samples.isEmpty() && received.hasReached(samples.getFirst().end)) {
            samples.removeFirst();
        }
        if (samples.isEmpty() || !samples.getLast().end.hasReached(end)) {
            samples.add(new Sample(now, end));
        }
        return now - samples.getFirst().nanos;
    }
}
