package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.TestStatus;

final class MemberViewCacheTest {
    private static final NodeId SELF = new NodeId("0000000000000001");
    private static final NodeId OTHER = new NodeId("0000000000000002");
    private static final NodeAddress ADDRESS = new NodeAddress("192.0.2.1", 5290);

    private final MemberViewCache cache =
            new MemberViewCache(SELF, this::peers, member -> this.up, List.of(() -> this.name));
    private String name = "first";
    private boolean up = true;
    private Runnable whileBuilding = () -> {};

    private List<ClusterStatus.Peer> peers() {
        ClusterStatus.Peer peer = TestStatus.peer(OTHER, name, ADDRESS, ADDRESS, true, up, null);
        whileBuilding.run();
        return List.of(peer);
    }

    @Test
    void aMemberThatFallsSilentIsDownWithoutAnEvent() {
        MemberView before = cache.get();
        assertSame(before, cache.get());
        up = false;
        assertFalse(cache.get().isServerUp(OTHER));
        assertTrue(before.isServerUp(OTHER));
    }

    @Test
    void aChangeDuringTheBuildIsNotLost() {
        whileBuilding = () -> name = "second";
        assertEquals("first", cache.get().all().get(0).name());
        assertEquals("second", cache.get().all().get(0).name());
    }
}
