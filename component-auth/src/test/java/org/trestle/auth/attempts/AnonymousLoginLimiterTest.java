package org.trestle.auth.attempts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class AnonymousLoginLimiterTest {
    private long now = Long.MAX_VALUE - 1_000_000; // the clock overflows during the test
    private final AnonymousLoginLimiter logins = new AnonymousLoginLimiter(
            new AnonymousLoginLimiter.Limits(
                    new LoginFailureRateLimit(3, Duration.ofSeconds(1)),
                    new LoginFailureRateLimit(5, Duration.ofSeconds(10))),
            () -> now);

    private boolean from(String address) throws UnknownHostException {
        return logins.tryAcquire(InetAddress.getByName(address), null);
    }

    @Test
    void limitsEachAddressAndRefills() throws Exception {
        for (int i = 0; i < 3; i++) {
            assertTrue(from("192.0.2.66"));
        }
        assertFalse(from("192.0.2.66"));
        assertEquals(1, logins.refusedAddresses());
        assertTrue(from("192.0.2.7"), "another address");
        now += Duration.ofSeconds(1).toNanos();
        assertTrue(from("192.0.2.66"));
        assertFalse(from("192.0.2.66"));
    }

    @Test
    void limitsTheWholeNode() throws Exception {
        for (int i = 1; i <= 5; i++) {
            assertTrue(from("192.0.2." + i));
        }
        for (int i = 0; i < 9; i++) {
            assertFalse(from("192.0.2.6"));
        }
        assertEquals(9, logins.refusedByNodeLimit());
        assertEquals(
                0, logins.refusedAddresses(), "a login refused by the node's limit does not count against its address");
        now += Duration.ofSeconds(10).toNanos();
        assertTrue(from("192.0.2.6"));
        assertFalse(from("192.0.2.6"));
    }

    @Test
    void anIpv6NetworkCountsAsOneAddress() throws Exception {
        for (int i = 1; i <= 3; i++) {
            assertTrue(from("2001:db8::" + i));
        }
        assertFalse(from("2001:db8::4"));
        assertTrue(from("2001:db8:0:1::4"));
    }

    @Test
    void anEdgeGetsHalfOfTheNodesAllowance() throws Exception {
        LoginFailureRateLimit ten = new LoginFailureRateLimit(10, Duration.ofMinutes(1));
        AnonymousLoginLimiter limiter = new AnonymousLoginLimiter(new AnonymousLoginLimiter.Limits(ten, ten), () -> 0);
        for (int i = 0; i < 10; i++) {
            assertEquals(i < 5, limiter.tryAcquire(InetAddress.getByName("10.0.0." + i), "stolen"));
        }

        assertTrue(limiter.tryAcquire(InetAddress.getByName("10.0.0.1"), null));
    }
}
