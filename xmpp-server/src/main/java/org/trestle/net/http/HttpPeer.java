package org.trestle.net.http;

import io.netty.handler.codec.http.HttpHeaders;
import org.trestle.net.Admission;
import org.trestle.net.peer.ConnectionPeer;

/**
 * The peer of an HTTP connection. Confined to the connection's event loop.
 *
 * @param encrypted whether the peer uses TLS
 */
record HttpPeer(ConnectionPeer peer, boolean encrypted, HttpProxies proxies, Admission.Ticket ticket) {

    RequestOrigin origin(String host, HttpHeaders headers) {
        return proxies.origin(peer, encrypted, host, headers);
    }

    /**
     * Counts the connection against the client of a new request. A proxy uses one connection for many clients, so the
     * connection counts against a client only during that client's request. Returns false if the client is at its
     * limit.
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
