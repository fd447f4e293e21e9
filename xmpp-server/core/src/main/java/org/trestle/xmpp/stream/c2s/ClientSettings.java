package org.trestle.xmpp.stream.c2s;

import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.xmpp.stream.StreamLimits;

/**
 * The settings for client streams.
 *
 * @param tlsRequired whether a client must use TLS before it authenticates; false only for loopback and tests
 * @param saslAttempts the number of failed authentications after which a connection is closed (RFC 6120 6.4.5)
 * @param gate limits the concurrent login handshakes on all ports of the node
 * @param proxies the load balancers that send a PROXY protocol header to the client port
 */
public record ClientSettings(
        boolean tlsRequired,
        int saslAttempts,
        StreamLimits limits,
        ConcurrentHandshakeLimiter gate,
        ProxyProtocol proxies) {
    public static final ClientSettings DEFAULT = new ClientSettings(true, 3, StreamLimits.DEFAULT);

    /** Creates settings that admit every handshake immediately, and accept no PROXY protocol header. */
    public ClientSettings(boolean tlsRequired, int saslAttempts, StreamLimits limits) {
        this(tlsRequired, saslAttempts, limits, ConcurrentHandshakeLimiter.unlimited(), ProxyProtocol.none());
    }

    public ClientSettings {
        if (saslAttempts < 1) {
            throw new IllegalArgumentException(
                    "a client needs at least 1 attempt to authenticate, not " + saslAttempts);
        }
    }
}
