package org.trestle.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.address.IpRateLimitKey;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.PerAddressLimiter;

/**
 * The TURN relay has its own per-address counter, because it imports nothing from the server. It must group addresses
 * in the same way.
 */
final class SubscriberTest {

    @ParameterizedTest
    @CsvSource({
        "192.0.2.1, 192.0.2.1, true",
        "192.0.2.1, 192.0.2.2, false",
        "192.0.2.1, ::ffff:192.0.2.1, true",
        "2001:db8::1, 2001:db8::ffff:0:0:1, true",
        "2001:db8::1, 2001:db8:0:1::1, false",
        "2001:db8::1, 192.0.2.1, false"
    })
    void countsAsTheSameForAllPorts(String one, String other, boolean same) throws Exception {
        InetAddress first = InetAddress.getByName(one);
        InetAddress second = InetAddress.getByName(other);
        assertEquals(same, IpRateLimitKey.of(first).equals(IpRateLimitKey.of(second)));
        PerAddressLimiter relay = new PerAddressLimiter(1);
        relay.tryAcquire(TransportAddress.of(first, 4000));
        assertEquals(same, !relay.tryAcquire(TransportAddress.of(second, 5000)));
    }
}
