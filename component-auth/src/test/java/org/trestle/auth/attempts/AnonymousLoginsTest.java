package org.trestle.auth.attempts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class AnonymousLoginsTest {
    private long now = Long.MAX_VALUE - 1_000_000; // the clock overflows during the test
    private final AnonymousLogins logins = new AnonymousLogins(
            new AnonymousLogins.Limits(new Budget(3, Duration.ofSeconds(1)), new Budget(5, Duration.ofSeconds(10))),
            () -> now);

    private boolean from(String address) throws UnknownHostException {
        return logins.take(InetAddress.getByName(address));
    }

    @Test
    void anAddressHasSoManyAndGetsThemBack() throws Exception {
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
    void aNodeHasSoManyWhereverTheyComeFrom() throws Exception {
        for (int i = 1; i <= 5; i++) {
            assertTrue(from("192.0.2." + i));
        }
        for (int i = 0; i < 9; i++) {
            assertFalse(from("192.0.2.6"));
        }
        assertEquals(9, logins.refusedInAll());
        assertEquals(0, logins.refusedAddresses(), "who was turned away has used nothing of his own");
        now += Duration.ofSeconds(10).toNanos();
        assertTrue(from("192.0.2.6"));
        assertFalse(from("192.0.2.6"));
    }

    @Test
    void aNetworkOfVersionSixIsOne() throws Exception {
        for (int i = 1; i <= 3; i++) {
            assertTrue(from("2001:db8::" + i));
        }
        assertFalse(from("2001:db8::4"));
        assertTrue(from("2001:db8:0:1::4"));
    }
}
