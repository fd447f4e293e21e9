package org.trestle.turn.relay;

import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * A bound UDP socket of one address family in the relay port range. Received datagrams are passed to
 * {@link Relay#fromPeer}.
 */
public abstract class RelaySocket {
    private final int port;

    /** The allocation that owns this socket; null while the socket is only reserved (EVEN-PORT). */
    @Nullable
    Allocation allocation;

    protected RelaySocket(int port) {
        this.port = port;
    }

    public final int port() {
        return port;
    }

    /**
     * Sends {@code payload} to a peer and releases it, either immediately or at the end of the event loop iteration.
     * The caller passes the same {@code peer} object for all packets of one permission or channel, so implementations
     * can compare destinations by identity.
     *
     * @param dontFragment whether to set the DF bit on this datagram; see {@link RelaySockets#canSetDontFragment()}
     */
    public abstract void send(ByteBuf payload, InetSocketAddress peer, boolean dontFragment);

    /** Closes the socket; the port may be bound again at once. */
    public abstract void close();
}
