package org.trestle.net.admission;

/**
 * The priority classes of login handshakes, from highest to lowest. A {@link ConcurrentHandshakeLimiter} has one queue for each
 * class.
 */
enum HandshakePriority {
    /**
     * The highest priority, for logins from the address of an operator or of infrastructure such as the Jitsi focus.
     */
    RESERVED,
    /**
     * The middle priority. It is for clients that are likely to resume a session, because their address has recently
     * lost one, and for clients that have already completed TLS.
     */
    RETURNING,
    NEW
}
