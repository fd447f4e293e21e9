package org.trestle.runtime.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.trestle.turn.net.NetLimits;

final class RelayCapacityTest {
    private static RelayCapacity capacity(long files, boolean isAlone) {
        return new RelayCapacity(files, 6_000, NetLimits.DEFAULTS.withFiles(RelayCapacity.share(files, 2, isAlone)));
    }

    @Test
    void theLimitOfThePackageLeavesTheDefaultsUnchanged() {
        RelayCapacity capacity = capacity(524_288, false);
        assertFalse(capacity.lacksFiles());
        assertEquals(NetLimits.DEFAULTS.maxUnauthenticated(), capacity.limits().maxUnauthenticated());
        assertEquals(
                NetLimits.DEFAULTS.maxConnectionsPerAddress(), capacity.limits().maxConnectionsPerAddress());
        assertEquals(
                "the TURN relay has room for 6000 allocations and 20000 connections; it may use 262000 of the process's 524288 open files",
                capacity.text());
    }

    @Test
    void aNodeKeepsHalfOfItsFreeFiles() {
        RelayCapacity capacity = capacity(4_096, false);
        assertTrue(capacity.lacksFiles());
        assertEquals(
                "the TURN relay has room for 1713 allocations instead of the 6000 of trestle.turn.quotas.allocations, and 952"
                        + " connections; it may use 1904 of the process's 4096 open files",
                capacity.text());
        assertEquals(100, capacity.load(1_713), "other relays stop redirecting clients to this one");
    }

    @Test
    void aStandaloneRelayUsesAllFreeFiles() {
        assertEquals(3_808, capacity(4_096, true).limits().maxFiles());
    }

    @Test
    void everyLimitGivesAWorkingRelay() {
        assertEquals(28, capacity(256, false).allocations());
        assertEquals(6_000, capacity(Long.MAX_VALUE, true).allocations());
    }
}
