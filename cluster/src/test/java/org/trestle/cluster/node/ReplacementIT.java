package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.TableCatalog;

/** No node is ever listed twice after it loses its disk, moves, or returns after its removal. */
@Tag("slow")
final class ReplacementIT {
    @TempDir
    Path data;

    private final LoopbackCluster nodes = new LoopbackCluster();
    private ClusterNode one;
    private ClusterNode two;
    private ClusterNode three;

    @BeforeEach
    void start() throws Exception {
        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        two = nodes.open(nodes.settings(data.resolve("n2"), 2));
        three = nodes.open(nodes.settings(data.resolve("n3"), 3));
        LoopbackCluster.await(one.initialize(progress -> {}));
        LoopbackCluster.join(two, one, true);
        LoopbackCluster.join(three, one, false);
        nodes.agree(one, two, three);
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void aNodeThatLostItsDiskReplacesTheDeadMemberAtItsAddress() throws Exception {
        for (int round = 0; round < 3; round++) {
            NodeId dead = three.self();
            LoopbackCluster.await(three.close());
            three = nodes.open(nodes.settings(data.resolve("empty" + round), 3));
            assertNotEquals(dead, three.self());
            LoopbackCluster.join(three, two, false);
            nodes.agree(one, two, three);
            assertNotEquals(dead, three.self());
        }
    }

    @Test
    void theAddressOfALiveMemberIsNotReassigned() throws Exception {
        String token = LoopbackCluster.invitation(one);
        ClusterSettings place = nodes.settings(data.resolve("n4"), 4);
        ClusterSettings false3 = new ClusterSettings(
                place.data(),
                "impostor",
                place.bind(),
                LoopbackCluster.address(3),
                place.client(),
                place.tuning(),
                place.lease(),
                TableCatalog.CORE,
                Placement.NONE,
                null);
        ClusterNode impostor = nodes.open(false3);
        NodeId before = impostor.self();
        Exception refusal;
        do { // retry while the cluster has no leader
            refusal = LoopbackCluster.failure(impostor.join(LoopbackCluster.address(1), token, false, progress -> {}));
            assertTrue(refusal instanceof MembershipException, String.valueOf(refusal));
        } while (refusal.getMessage().contains("currently has no leader"));
        assertTrue(refusal.getMessage().contains("belongs to node n3"), refusal.getMessage());
        assertEquals(before, impostor.self());
        assertTrue(impostor.serving());
        nodes.agree(one, two, three);
    }

    @Test
    void aNodeThatMovedIsFoundAtItsNewAddressOnly() throws Exception {
        NodeId id = three.self();
        LoopbackCluster.await(three.close());
        ClusterSettings old = nodes.settings(data.resolve("n3"), 3);
        String host = LoopbackCluster.address(33).host();
        three = nodes.open(new ClusterSettings(
                old.data(),
                "n3-moved",
                new InetSocketAddress(host, LoopbackCluster.PORT),
                new NodeAddress(host, LoopbackCluster.PORT),
                new NodeAddress(host, 5222),
                old.tuning(),
                old.lease(),
                TableCatalog.CORE,
                Placement.NONE,
                null));
        assertEquals(id, three.self());
        nodes.agree(one, two, three);
        Peer moved = one.status().peers().stream()
                .filter(peer -> peer.id().equals(id))
                .findFirst()
                .orElseThrow();
        assertEquals(host, moved.cluster().host());
        assertEquals("n3-moved", moved.name());
    }

    @Test
    void aLiveNodeIsRemovedOnlyByForceAndCanRejoin() throws Exception {
        NodeId id = three.self();
        Exception refusal = LoopbackCluster.failure(one.remove(id, false, progress -> {}));
        assertTrue(refusal.getMessage().contains("is up"), refusal.getMessage());
        LoopbackCluster.await(one.remove(id, true, progress -> {}));
        nodes.agree(one, two);
        nodes.until(() -> three.status().notice() == null ? three.status().toString() : "");
        assertTrue(
                three.status().notice().contains("was removed"), three.status().notice());
        assertFalse(three.serving());
        assertEquals(
                null,
                LoopbackCluster.failure(three.join(
                        LoopbackCluster.address(2), LoopbackCluster.invitation(two), false, progress -> {})));
        assertNotEquals(id, three.self());
        nodes.agree(one, two, three);
    }

    @Test
    void allNodesRestartAndAgree() throws Exception {
        LoopbackCluster.put(one, "users", "carol");
        LoopbackCluster.await(one.close());
        LoopbackCluster.await(two.close());
        LoopbackCluster.await(three.close());
        one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        assertFalse(one.serving());
        two = nodes.open(nodes.settings(data.resolve("n2"), 2));
        three = nodes.open(nodes.settings(data.resolve("n3"), 3));
        nodes.agree(one, two, three);
        assertEquals("carol", LoopbackCluster.text(three, "users", "carol"));
    }
}
