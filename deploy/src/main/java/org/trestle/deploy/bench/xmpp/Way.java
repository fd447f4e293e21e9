package org.trestle.deploy.bench.xmpp;

import java.net.InetSocketAddress;

/** The transport that clients use. */
enum Way {
    PLAIN("plain"),
    /** STARTTLS on the client port. */
    TLS("TLS"),
    /** WebSocket over HTTPS (RFC 7395). */
    WEB_SOCKET("WebSocket");

    private final String title;

    Way(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    InetSocketAddress to(XmppContender server) {
        return this == WEB_SOCKET ? server.webSockets() : server.clients();
    }

    /** Returns the address of another node, if there is one. */
    InetSocketAddress toOther(XmppContender server) {
        return this == WEB_SOCKET ? server.webSockets() : server.otherClients();
    }
}
