package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterStatus;

/** Blocks the real apply threads of two successive leaders of three nodes. */
@Tag("slow")
final class StuckApplyThreadTest {
    private static final String TABLE = "older-api";

    @TempDir
    Path data;

    private final LoopbackCluster loopback = new LoopbackCluster();
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    @AfterEach
    void stop() {
        released.complete(null);
        loopback.close();
    }

    @Test
    void eachLeaderGivesWayUntilItsThreadContinues() throws Exception {
        List<ClusterNode> nodes = new ArrayList<>();
        for (int number = 1; number <= 3; number++) {
            nodes.add(loopback.open(loopback.settings(data.resolve("n" + number), number)));
        }
        LoopbackCluster.await(nodes.get(0).initialize(words -> {}));
        LoopbackCluster.join(nodes.get(1), nodes.get(0), true);
        LoopbackCluster.join(nodes.get(2), nodes.get(0), true);
        loopback.agree(nodes.toArray(ClusterNode[]::new));
        for (ClusterNode node : nodes) {
            LoopbackCluster.await(node.standbys().setAcceptsReplicas(true));
        }
        List<ClusterNode> healthy = new ArrayList<>(nodes);
        ClusterNode stuck = blockLeader(healthy);
        blockLeader(healthy);
        ClusterNode other = healthy.get(0);

        ClusterStatus status = other.status();
        assertEquals(1, status.votersUp());
        assertEquals(
                List.of("raft-apply"),
                status.peers().stream()
                        .filter(peer -> peer.id().equals(stuck.self()))
                        .map(ClusterStatus.Peer::stuckThread)
                        .toList());
        assertFalse(stuck.serving());
        assertTrue(String.valueOf(stuck.status().notice()).contains("raft-apply makes no progress"));
        LoopbackCluster.put(other, TABLE, "meanwhile");

        released.complete(null);
        loopback.until(() -> stuck.serving() ? "" : "the node refuses its clients");
        assertEquals("meanwhile", LoopbackCluster.text(stuck, TABLE, "meanwhile"));
    }

    /** Removes the leader from the healthy nodes, blocks it, and returns it when it has been declared lost. */
    private ClusterNode blockLeader(List<ClusterNode> healthy) throws Exception {
        ClusterNode leader = healthy.stream()
                .filter(node -> node.self().equals(healthy.get(0).status().leader()))
                .findFirst()
                .orElse(healthy.get(0));
        healthy.remove(leader);
        ClusterNode other = healthy.get(0);
        leader.tables().watch(TABLE, (before, after) -> released.join());
        other.tables()
                .commit(Change.of()
                        .put(TABLE, "blocks " + leader.self(), new byte[1])
                        .build());
        loopback.until(() -> other.standbys().acceptsReplicas(leader.self()) ? "the node is not lost" : "");
        return leader;
    }
}
