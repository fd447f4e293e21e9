package org.trestle.xmpp.stream;

/** The life cycle of a stream, from its negotiation to the end of its connection (RFC 6120 4.3, 4.4). */
enum StreamPhase {
    NEGOTIATING,
    /** The peer has been notified of its successful binding or handshake, and stanzas flow in both directions. */
    OPEN,
    /**
     * The server has closed its stream, but still delivers the peer's in-flight stanzas until the peer closes too.
     */
    HALF_CLOSED,
    /** The server has closed its stream and waits for the peer to do the same. */
    CLOSING,
    CLOSED;

    /** Returns whether the server has closed its stream or lost the connection, so that nothing more can be sent. */
    boolean hasEnded() {
        return this == HALF_CLOSED || this == CLOSING || this == CLOSED;
    }
}
