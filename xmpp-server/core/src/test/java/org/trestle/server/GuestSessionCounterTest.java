package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class GuestSessionCounterTest extends ReplicatedClusterFixture {
    @Test
    void aGuestIsCountedOnTheNodeThatHasItsSession() throws Exception {
        List<GuestSessionCounter> counters = cluster.nodes.stream()
                .map(node -> new GuestSessionCounter(node, node.accounts))
                .toList();
        cluster.node(0)
                .accounts
                .addGuest("guest@" + TestCluster.DOMAIN, "guest-password", Instant.EPOCH.plusSeconds(86_400))
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        Peer guest = cluster.node(0).client("guest", "g");
        String id = enabled(guest);
        assertEquals(List.of(1, 0, 0), sizes(counters));

        guest.breakConnection();
        resumed(guest, 2, id, 0, 0);
        assertEquals(List.of(0, 0, 1), sizes(counters));
    }

    private static List<Integer> sizes(List<GuestSessionCounter> counters) {
        return counters.stream().map(GuestSessionCounter::size).toList();
    }
}
