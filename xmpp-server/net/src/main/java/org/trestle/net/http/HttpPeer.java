package org.trestle.net.http;

import io.netty.handler.codec.http.HttpHeaders;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.peer.ConnectionPeer;

/**
 * The peer of an HTTP connection. Confined to the connection's event loop.
 *
 * @param encrypted whether the peer uses TLS
 */
record HttpPeer(
        ConnectionPeer peer, boolean encrypted, TrustedProxyPolicy proxies, ListenerConnectionLimiter.Ticket ticket) {

    RequestOrigin origin(String host, HttpHeaders headers) {
        return proxies.origin(peer, encrypted, host, headers);
    }

    /**
     * Applies the per-address connection limit to the client of a request that arrived through a proxy. A proxy reuses
     * one connection for many clients, so the connection counts against a client only during that client's request.
     * Returns false if the client has reached its limit.
     */
    boolean beginRequest(ConnectionPeer client) {
        return client.path() != ConnectionPeer.Path.PROXY || ticket.chargeTo(client);
    }

    void endRequest(ConnectionPeer client) {
        if (client.path() == ConnectionPeer.Path.PROXY) {
            ticket.stopChargingClient();
        }
    }
}
