package org.trestle.operations.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TestStatus;

final class StartupWaitTest {
    private final SimTimers timers = new SimTimers();
    private final StartupWait startup = new StartupWait();

    private void start(int members, int up) {
        NodeAddress address = new NodeAddress("192.0.2.1", 5290);
        List<Peer> peers = IntStream.rangeClosed(1, members)
                .mapToObj(i -> TestStatus.peer(
                        new NodeId("%016x".formatted(i)), "node" + i, address, address, true, i <= up, null))
                .toList();
        startup.start(
                () -> TestStatus.of(
                        peers.get(0).id(), true, NodeRole.JOINING, 1, null, null, null, 1, peers, null, null),
                timers);
    }

    @Test
    void endsWhenTheNodeServes() {
        start(3, 2);
        timers.advance(Duration.ofMinutes(1));
        startup.markServing();

        assertTrue(startup.ended().getNow(false));
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 20", "3, 1, 20", "3, 2, 180"})
    void waitsLongOnlyIfAMajorityIsUp(int members, int up, int seconds) {
        start(members, up);
        timers.advance(Duration.ofSeconds(seconds - 1));
        assertFalse(startup.ended().isDone());
        timers.advance(Duration.ofSeconds(1));

        assertEquals(false, startup.ended().getNow(null));
        assertFalse(startup.serving().isDone());
    }
}
