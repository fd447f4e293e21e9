package org.trestle.node.web.join;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.trestle.net.peer.ConnectionPeer;

final class JoinRateLimiterTest {
    private final JoinRateLimiter limiter = new JoinRateLimiter(() -> 0);

    private static ConnectionPeer client(String edge, int number) {
        return ConnectionPeer.throughEdge(
                edge, new InetSocketAddress("10.0." + number / 256 + "." + number % 256, 4000), ConnectionPeer.UNKNOWN);
    }

    @Test
    void anEdgeCannotCreateUnlimitedGuestsByReportingFalseAddresses() {
        for (int i = 0; i < JoinRateLimiter.GUESTS_PER_EDGE.failures(); i++) {
            assertTrue(limiter.admitsGuest(client("stolen", i)));
        }

        assertFalse(limiter.admitsGuest(client("stolen", 9999)));
        assertTrue(limiter.admitsGuest(client("other", 1)));
        assertTrue(limiter.admitsGuest(ConnectionPeer.direct(client("stolen", 1).client())));
    }
}
