package org.trestle.runtime.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TestStatus;

/** The age of the state of a node without a quorum is the time since its last contact with a majority. */
final class StateReadGuardTest {
    private static String age(@Nullable Integer... lastContacts) {
        NodeId self = new NodeId("1f00000000000001");
        NodeAddress place = new NodeAddress("10.61.7.1", 5290);
        List<ClusterStatus.Peer> peers = new ArrayList<>();
        peers.add(TestStatus.peer(self, "xmpp1", place, place, true, true, Duration.ZERO));
        for (int i = 0; i < lastContacts.length; i++) {
            Integer seconds = lastContacts[i];
            peers.add(TestStatus.peer(
                    new NodeId("2f0000000000000" + i),
                    "xmpp" + (i + 2),
                    place,
                    place,
                    true,
                    false,
                    seconds == null ? null : Duration.ofSeconds(seconds)));
        }
        return StateReadGuard.age(
                TestStatus.of(self, true, NodeRole.NO_QUORUM, 5, null, null, null, 40, peers, null, null));
    }

    @Test
    void ageIsTimeSinceLastMajority() {
        assertEquals(", from 14 s ago", age(90, 14));
        assertEquals(", from 14 s ago", age(14, null), "one other node is enough");
        assertEquals(", from 20 s ago", age(90, 14, 20, 60), "a cluster of five needs two other nodes");
        assertEquals("", age(null, null));
        assertEquals("", age(null, 14, null, null));
    }
}
