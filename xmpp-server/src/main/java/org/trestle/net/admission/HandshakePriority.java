package org.trestle.net.admission;

/**
 * The priority classes of login handshakes, from highest to lowest. A {@link HandshakeGate} has one queue for each
 * class.
 */
enum HandshakePriority {
    /** The address belongs to an operator or to infrastructure such as the Jitsi focus. */
    RESERVED,
    /** The address is expected to resume a session, or the client has already completed TLS. */
    RETURNING,
    NEW
}
