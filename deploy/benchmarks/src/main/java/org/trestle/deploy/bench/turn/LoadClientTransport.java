package org.trestle.deploy.bench.turn;

import io.netty.buffer.ByteBuf;

/**
 * A client's transport to the server, which carries complete messages. Used only on the load generator's event loop.
 */
interface LoadClientTransport {

    /** The transport protocol. */
    enum Kind {
        UDP,
        TCP,
        TLS
    }

    /** Takes ownership of {@code message} and sends it with the next flush. */
    void send(ByteBuf message);

    /** Returns whether the transport guarantees delivery. */
    boolean isReliable();

    void flush();

    void close();

    /**
     * Receives each complete message from the server, including its padding. The caller keeps ownership of the buffer.
     */
    interface Receiver {
        void received(ByteBuf message);
    }
}
