package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.DiskCondition;

/** What three real nodes do when some of them report a stalled disk. {@code HistoriesIT} freezes real disks. */
@Tag("slow")
final class DiskStallTest {
    private static final String TABLE = "older-api";

    @TempDir
    Path data;

    private final LoopbackCluster loopback = new LoopbackCluster();
    private final List<ClusterNode> nodes = new ArrayList<>();
    private final Map<ClusterNode, DiskCondition> conditions = new ConcurrentHashMap<>();
    private final ScheduledExecutorService detector = Executors.newSingleThreadScheduledExecutor();

    @BeforeEach
    void formCluster() throws Exception {
        for (int number = 1; number <= 3; number++) {
            nodes.add(loopback.open(loopback.settings(data.resolve("n" + number), number)));
        }
        LoopbackCluster.await(nodes.get(0).initialize(words -> {}));
        LoopbackCluster.join(nodes.get(1), nodes.get(0), true);
        LoopbackCluster.join(nodes.get(2), nodes.get(0), true);
        loopback.agree(nodes.toArray(ClusterNode[]::new));
        detector.scheduleWithFixedDelay(
                () -> conditions.forEach((node, condition) -> node.diskCondition(condition, data)),
                0,
                100,
                TimeUnit.MILLISECONDS);
    }

    @AfterEach
    void stop() {
        detector.shutdownNow();
        loopback.close();
    }

    private void awaitStatus(ClusterNode node, long up, long stalled) throws Exception {
        loopback.until(() -> {
            ClusterStatus status = node.status();
            return status.votersUp() == up
                            && status.peers().stream()
                                            .filter(ClusterStatus.Peer::diskStalled)
                                            .count()
                                    == stalled
                    ? ""
                    : status.toString();
        });
    }

    @Test
    void stalledNodesGiveWayAsLongAsAnotherNodeCanServe() throws Exception {
        ClusterNode leader = leader();
        List<ClusterNode> others = nodes.stream().filter(node -> node != leader).toList();
        ClusterNode survivor = others.get(0);

        conditions.put(leader, DiskCondition.STALLED);
        awaitStatus(survivor, 2, 1);
        loopback.until(() -> leader.self().equals(survivor.status().leader()) ? "the stalled node leads" : "");
        LoopbackCluster.put(survivor, TABLE, "one stalled");
        assertFalse(leader.serving());
        assertTrue(leader.isWithdrawn());
        assertFalse(survivor.isWithdrawn());
        assertTrue(String.valueOf(leader.status().notice()).contains(data + " makes no progress"));

        // The quorum now needs a stalled node's vote.
        conditions.put(others.get(1), DiskCondition.STALLED);
        awaitStatus(survivor, 1, 2);
        loopback.until(() -> survivor.self().equals(survivor.status().leader()) ? "" : "a stalled node leads");
        LoopbackCluster.put(survivor, TABLE, "two stalled");

        conditions.put(survivor, DiskCondition.STALLED);
        awaitStatus(survivor, 3, 3);
        loopback.until(() -> nodes.stream().allMatch(ClusterNode::serving) ? "" : "a node refuses its clients");

        nodes.forEach(node -> conditions.put(node, DiskCondition.HEALTHY));
        awaitStatus(survivor, 3, 0);
        loopback.agree(nodes.toArray(ClusterNode[]::new));
        LoopbackCluster.await(leader.tables().barrier());
        assertEquals("one stalled", LoopbackCluster.text(leader, TABLE, "one stalled"));
    }

    @Test
    void aLeaderResignsWhenItSuspectsAStall() throws Exception {
        ClusterNode leader = leader();
        conditions.put(leader, DiskCondition.SUSPECTED);
        loopback.until(() -> leader().equals(leader) ? "the suspected node leads" : "");
        assertFalse(leader.isWithdrawn());
    }

    private ClusterNode leader() {
        return nodes.stream()
                .filter(node -> node.self().equals(nodes.get(0).status().leader()))
                .findFirst()
                .orElse(nodes.get(0));
    }
}
