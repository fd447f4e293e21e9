package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;

/**
 * The listening TCP socket of an RFC 6062 allocation. Accepted connections are passed to
 * {@link Relay#fromPeer(TcpRelayListenSocket, PeerConnection)}.
 */
public abstract class TcpRelayListenSocket {
    private final int port;

    @Nullable
    Allocation allocation;

    protected TcpRelayListenSocket(int port) {
        this.port = port;
    }

    public final int port() {
        return port;
    }

    public abstract void close();
}
