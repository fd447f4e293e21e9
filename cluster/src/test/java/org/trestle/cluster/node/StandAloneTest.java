package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;

final class StandAloneTest {
    @TempDir
    Path data;

    private final LoopbackCluster nodes = new LoopbackCluster();

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void refusesToWriteAnUndeclaredTable() throws Exception {
        ClusterNode node = nodes.open(nodes.settings(data, 1));
        Change change = Change.of().put("forgotten", "key", new byte[1]).build();
        assertThrows(IllegalStateException.class, () -> node.tables().commit(change));
        assertThrows(IllegalStateException.class, () -> node.tables().stage("large", 0, change));
    }

    @Test
    void aFirstStartIsAClusterOfOneAndItsIdAndDataOutliveARestart() throws Exception {
        ClusterNode node = nodes.open(nodes.settings(data, 1));
        assertTrue(node.serving());
        NodeId id = node.self();
        ClusterStatus status = node.status();
        assertEquals(NodeRole.LEADER, status.role());
        assertFalse(status.clustered());
        assertEquals(1, status.peers().size());
        byte[] value = "keys".getBytes(StandardCharsets.UTF_8);
        LoopbackCluster.await(
                node.tables().commit(Change.of().put("users", "alice", value).build()));
        LoopbackCluster.await(node.initialize(progress -> {}));
        LoopbackCluster.await(node.initialize(progress -> {}));
        assertTrue(node.status().clustered());
        assertNotNull(LoopbackCluster.await(node.invite(Duration.ofMinutes(5))).token());
        LoopbackCluster.await(node.close());

        ClusterNode again = nodes.open(nodes.settings(data, 1));
        assertEquals(id, again.self());
        assertTrue(again.serving());
        assertArrayEquals(value, again.tables().get("users", "alice").value());
        assertTrue(again.status().clustered());
    }
}
