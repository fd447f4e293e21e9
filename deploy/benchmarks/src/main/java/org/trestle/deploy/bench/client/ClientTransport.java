package org.trestle.deploy.bench.client;

/** The transport that clients use. */
public enum ClientTransport {
    PLAIN,
    /** STARTTLS on the client port. */
    TLS,
    /** WebSocket over HTTPS (RFC 7395). */
    WEB_SOCKET
}
