package org.trestle.turn.relay;

/** The transport between a client and the relay. */
public enum Transport {
    UDP,
    TCP,
    TLS,
    DTLS;

    /**
     * Returns whether a handshake has verified the client's address before the first request, which rules out
     * amplification attacks.
     */
    public boolean isConnected() {
        return this != UDP;
    }

    /** Whether messages are frames of a stream, so that ChannelData is padded (RFC 8656 section 12.5). */
    public boolean isStream() {
        return this == TCP || this == TLS;
    }
}
