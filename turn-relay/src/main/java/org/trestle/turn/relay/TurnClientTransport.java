package org.trestle.turn.relay;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * The relay's connection to one client, called a leg: a five-tuple on a UDP listener, or one stream connection. It is
 * confined to the event loop of its {@link Relay}.
 *
 * <p>For UDP, a temporary leg is created for each datagram from an unknown five-tuple. The leg is kept only if the
 * relay calls {@link #retained()}, which it does when the client gets an allocation. An unauthenticated client
 * therefore leaves no state behind.
 */
public abstract class TurnClientTransport {
    private final FiveTuple fiveTuple;

    /** The client's allocation, stored here so that a packet from a known client needs no second lookup. */
    @Nullable
    Allocation allocation;

    protected TurnClientTransport(FiveTuple fiveTuple) {
        this.fiveTuple = fiveTuple;
    }

    public final FiveTuple fiveTuple() {
        return fiveTuple;
    }

    public final Transport transport() {
        return fiveTuple.transport();
    }

    /** The allocation of this five-tuple, if it has one. */
    public final @Nullable Allocation allocation() {
        return allocation;
    }

    /**
     * Sends one complete message to the client, with padding if the transport is a stream. This method takes ownership
     * of the buffer, and releases it immediately or at the end of the loop iteration. A message that cannot be sent is
     * dropped and counted.
     */
    public abstract void send(ByteBuf message);

    /** Ends the connection; does nothing for UDP. */
    public abstract void close();

    /**
     * Called when the client gets an allocation. The network layer must then keep this object, and pass it to the relay
     * with every later packet from the same five-tuple.
     */
    public abstract void retained();

    /** Called when the client no longer has an allocation, so that this object may be discarded. */
    public abstract void released();

    /**
     * Splices this connection to {@code peer} (RFC 6062). It then carries raw bytes in both directions, instead of
     * messages, until either side closes. Only stream transports support this.
     */
    public abstract void splice(PeerConnection peer);
}
