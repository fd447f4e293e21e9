package org.trestle.net.admission;

/** The queues of a {@link HandshakeGate}, from most to least preferred. */
enum Preference {
    /** The address belongs to an operator or to infrastructure such as the Jitsi focus. */
    RESERVED,
    /** The address is expected to resume a session, or the client has already completed TLS. */
    RETURNING,
    NEW
}
