package org.trestle.turn.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.Principal;
import org.trestle.turn.relay.RelayRefusal;

final class AccountQuotasTest {
    private static final TransportAddress CLIENT = new TransportAddress(0, TransportAddress.ipv4(0x0a000001), 1);
    private static final TransportAddress OTHER = new TransportAddress(0, TransportAddress.ipv4(0x0a000002), 1);

    private final AccountQuotas quotas =
            new AccountQuotas(new AccountQuotas.Limits(3, 2, AccountQuotas.Limits.DEFAULT_PER_ADDRESS, 1000, 0));

    @Test
    void exceedingTheAccountQuotaIsRefusedAndReservesNothing() {
        assertNull(quotas.acquire(Principal.component("alice"), CLIENT));
        assertNull(quotas.acquire(Principal.component("alice"), CLIENT));
        assertEquals(RelayRefusal.USER_QUOTA, quotas.acquire(Principal.component("alice"), CLIENT));
        assertNull(quotas.acquire(Principal.component("bob"), CLIENT));
        assertEquals(RelayRefusal.TOTAL_QUOTA, quotas.acquire(Principal.component("carol"), CLIENT));
        assertEquals(Map.of("alice", 2, "bob", 1), quotas.byAccount());
        quotas.release(Principal.component("alice"), CLIENT);
        assertNull(quotas.acquire(Principal.component("carol"), CLIENT));
        assertEquals(3, quotas.total());
    }

    /** The address quota limits a client that has many accounts or a shared key. */
    @Test
    void exceedingTheAddressQuotaIsRefusedAndReservesNothing() {
        AccountQuotas quotas = new AccountQuotas(new AccountQuotas.Limits(10, 2, 2, 0, 0));
        assertNull(quotas.acquire(Principal.component("alice"), CLIENT));
        assertNull(quotas.acquire(Principal.component("bob"), CLIENT.withPort(2)));
        assertEquals(RelayRefusal.ADDRESS_QUOTA, quotas.acquire(Principal.component("carol"), CLIENT.withPort(3)));
        assertNull(quotas.acquire(Principal.component("carol"), OTHER));
        assertEquals(3, quotas.total());
        assertEquals(Map.of("alice", 1, "bob", 1, "carol", 1), quotas.byAccount());
        quotas.release(Principal.component("bob"), CLIENT.withPort(2));
        assertNull(quotas.acquire(Principal.component("carol"), CLIENT));
        quotas.release(Principal.component("alice"), CLIENT);
        quotas.release(Principal.component("carol"), CLIENT);
        quotas.release(Principal.component("carol"), OTHER);
        assertEquals(0, quotas.addresses());
    }

    @Test
    void nothingIsLeftAfterManyCycles() {
        for (int i = 0; i < 10_000; i++) {
            assertNull(quotas.acquire(Principal.component("user" + i), CLIENT));
            quotas.release(Principal.component("user" + i), CLIENT);
        }
        assertEquals(0, quotas.total());
        assertEquals(Map.of(), quotas.byAccount());
        quotas.release(Principal.component("nobody"), CLIENT);
        assertEquals(0, quotas.total());
    }

    @Test
    void theAllocationsOfAnAccountShareItsBandwidth() {
        assertNull(quotas.acquire(Principal.component("alice"), CLIENT));
        var bucket = quotas.bandwidth("alice");
        assertNotNull(bucket);
        assertNull(quotas.acquire(Principal.component("alice"), CLIENT));
        assertSame(bucket, quotas.bandwidth("alice"));
        assertNull(quotas.bandwidth("bob"));
        assertNull(quotas.totalBandwidth());
    }
}
