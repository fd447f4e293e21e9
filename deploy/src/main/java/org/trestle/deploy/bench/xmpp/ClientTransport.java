package org.trestle.deploy.bench.xmpp;

import java.net.InetSocketAddress;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** The transport that clients use. */
enum ClientTransport {
    PLAIN("plain"),
    /** STARTTLS on the client port. */
    TLS("TLS"),
    /** WebSocket over HTTPS (RFC 7395). */
    WEB_SOCKET("WebSocket");

    private final String title;

    ClientTransport(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    InetSocketAddress to(XmppBenchmarkServer server) {
        return this == WEB_SOCKET ? server.webSockets() : server.clients();
    }

    /**
     * Returns the address to which receiving clients connect. Except for WebSocket, it is on a second node if the
     * server has one.
     */
    InetSocketAddress toOther(XmppBenchmarkServer server) {
        return this == WEB_SOCKET ? server.webSockets() : server.otherClients();
    }
}
