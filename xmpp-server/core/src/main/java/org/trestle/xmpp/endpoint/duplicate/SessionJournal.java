package org.trestle.xmpp.endpoint.duplicate;

import io.netty.buffer.ByteBuf;

/**
 * The unacknowledged stanzas of a resumable session, which its node and its standby both keep. A position is the count of
 * XEP-0198 that acknowledges a stanza. Positions and sequence numbers wrap around.
 */
public sealed interface SessionJournal permits InboundJournal, ReplayJournal {
    /** Returns the number of a new stanza at this position. It is never 0, which stands for no number. */
    int newNumberAt(int position);

    /** Forgets the stanzas up to a position, because they are settled. */
    void acknowledge(int position);

    /** Continues the session on another node, which knows that the stanzas up to this position are settled. */
    void continueAfter(int position);

    /** Returns whether the stream must stop reading until stanzas have been acknowledged. */
    boolean isFull(boolean isService);

    /** Returns an estimate of the heap that the journal holds, in bytes. */
    long footprint();

    /** Encodes the latest addition, which {@link #applyAdded} repeats on a replica. */
    void writeAdded(ByteBuf out);

    void applyAdded(ByteBuf in);

    void write(ByteBuf out);
}
