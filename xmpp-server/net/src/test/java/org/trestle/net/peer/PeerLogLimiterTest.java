package org.trestle.net.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PeerLogLimiterTest {
    private final AtomicLong nanos = new AtomicLong();
    private final PeerLogLimiter limiter = new PeerLogLimiter(nanos::get);

    private long allowed(int addresses) {
        return IntStream.range(0, addresses)
                .filter(host -> limiter.allows(ConnectionPeer.direct(new InetSocketAddress("192.0.2." + host, 1))))
                .count();
    }

    @Test
    void limitsEachAddressAndTheirNumber() {
        assertEquals(3, allowed(3));
        assertEquals(0, allowed(3));
        assertEquals(PeerLogLimiter.MAX_ADDRESSES_PER_INTERVAL - 3, allowed(200));
        nanos.addAndGet(PeerLogLimiter.PEER_LOG_LINES.limit().period().toNanos());
        assertEquals(3, allowed(3));
    }
}
