package org.trestle.turn.net;

import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.NetworkRateLimiter;

/**
 * Limits the rate of DTLS ClientHello messages on one event loop. Processing one costs as much as a dozen ordinary
 * packets, and its source address is unverified. One source network may use only a quarter of the rate, so that it
 * cannot lock out other networks. Confined to one event loop.
 */
final class DtlsHelloRateLimiter {
    private static final int SHARES = 4;
    private static final long SECOND = 1_000_000_000L;

    /**
     * The maximum burst size, expressed as a duration: a burst may contain as many ClientHello messages as the
     * configured rate allows in this time. It bounds how long handshakes can delay media.
     */
    private static final long BURST = SECOND / 10;

    private final long nanosPerHello;
    private final NetworkRateLimiter networks;
    private long allPaidUntil;

    /** @param secret the hash seed, which prevents attackers from choosing networks that collide */
    DtlsHelloRateLimiter(int perSecond, long secret, long now) {
        nanosPerHello = SECOND / perSecond;
        networks = new NetworkRateLimiter(Math.max(1, perSecond / SHARES), BURST, secret, now);
        allPaidUntil = now;
    }

    /** Returns whether a message from {@code client} may be processed, and counts it if so. */
    boolean allows(TransportAddress client, long now) {
        long ahead = Math.max(allPaidUntil - now, 0);
        if (ahead > BURST || !networks.allows(client, now)) {
            return false;
        }
        allPaidUntil = now + ahead + nanosPerHello;
        return true;
    }
}
