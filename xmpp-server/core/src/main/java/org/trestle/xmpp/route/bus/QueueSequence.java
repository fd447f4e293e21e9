package org.trestle.xmpp.route.bus;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Numbers the queued stanzas that have no sequence number of their sender, so that a recipient can recognize a duplicate. Thread-safe. */
public final class QueueSequence {
    /** Distinguishes this sequence from those of other nodes, and of earlier processes on this one. */
    private final String name =
            Integer.toUnsignedString(ThreadLocalRandom.current().nextInt(), Character.MAX_RADIX);

    private final AtomicInteger lastNumber = new AtomicInteger();

    /** Returns the envelope itself if it has a number. */
    public Envelope numbered(Envelope envelope) {
        if (envelope.sequenceNumber() != 0) {
            return envelope;
        }
        int number = lastNumber.updateAndGet(last -> last == -1 ? 1 : last + 1);
        return new Envelope(
                        envelope.stanza(),
                        envelope.source(),
                        envelope.hops(),
                        envelope.sequence().inQueue(name).text(),
                        number,
                        envelope.mayBeResent(),
                        null)
                .acceptedIf(envelope.mayBeAcknowledged());
    }
}
