package org.trestle.turn.relay;

import io.netty.buffer.ByteBuf;

/**
 * Forwards requests to the relays of the other event loops. The kernel distributes five-tuples across the loops, so a
 * reservation token (EVEN-PORT), mobility ticket or connection ID may arrive on a different loop than the one that
 * issued it.
 */
public interface CrossLoopRequestForwarder {

    /**
     * Forwards {@code message}, which arrived on {@code leg}, to the relay of loop {@code index}. If that relay calls
     * {@link TurnClientTransport#retained()}, later messages from the client must be forwarded too. The caller keeps ownership of
     * the message.
     *
     * @return whether that loop exists and will receive the message
     */
    boolean forward(int index, TurnClientTransport leg, ByteBuf message);

    /** The instance for a relay with a single event loop. */
    CrossLoopRequestForwarder NONE = (index, leg, message) -> false;
}
