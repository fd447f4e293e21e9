package org.trestle.deploy.bench.client;

/** The transport that clients use. */
public enum ClientTransport {
    PLAIN("plain"),
    /** STARTTLS on the client port. */
    TLS("TLS"),
    /** WebSocket over HTTPS (RFC 7395). */
    WEB_SOCKET("WebSocket");

    private final String title;

    ClientTransport(String title) {
        this.title = title;
    }

    public String title() {
        return title;
    }
}
