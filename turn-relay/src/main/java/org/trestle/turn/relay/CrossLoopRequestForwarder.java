package org.trestle.turn.relay;

import io.netty.buffer.ByteBuf;

/**
 * Forwards requests to the relays of the other event loops. The kernel distributes five-tuples across the loops, so a
 * reservation token (EVEN-PORT), mobility ticket or connection ID may arrive on a different loop than the one that
 * issued it.
 */
public interface CrossLoopRequestForwarder {

    /**
     * Forwards a client's message to the relay of the event loop with this index. If the client gets an allocation
     * there ({@link TurnClientTransport#retained()}), the implementation must forward the client's later messages too.
     * The caller keeps ownership of {@code message}.
     *
     * @param leg the connection on which the message arrived
     * @return whether that event loop exists and will receive the message
     */
    boolean forward(int index, TurnClientTransport leg, ByteBuf message);
}
