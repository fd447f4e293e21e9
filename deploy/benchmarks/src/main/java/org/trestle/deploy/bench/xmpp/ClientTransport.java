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
     * Returns the address to which the clients that receive messages connect. In a cluster, TCP receivers use a
     * different node than the senders; WebSocket receivers use the same node.
     */
    InetSocketAddress toOther(XmppBenchmarkServer server) {
        return this == WEB_SOCKET ? server.webSockets() : server.otherClients();
    }
}
