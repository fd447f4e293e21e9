package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.membership.MemberListFile;

@Tag("slow")
@Tag("selection")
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

    @Test
    void theDataNamesItsLevelSoThatNoEarlierReleaseOpensIt() throws Exception {
        ClusterNode node = nodes.open(nodes.settings(data, 1));
        nodes.until(() -> storedLevel() == Cluster.CURRENT_LEVEL ? "" : "the level is not stored");
        LoopbackCluster.await(node.close());
        Path file = data.resolve("cluster/members");
        String header = "trestle-members " + Cluster.CURRENT_LEVEL + "\n";
        assertTrue(Files.readString(file).startsWith(header), "releases up to 1.3.0 read only the format 1");

        int later = Cluster.CURRENT_LEVEL + 1;
        Files.writeString(file, Files.readString(file).replace(header, "trestle-members " + later + "\n"));

        String refusal = assertThrows(LogException.class, () -> nodes.open(nodes.settings(data, 1)))
                .getMessage();
        assertTrue(refusal.contains("has reached feature level " + later), refusal);
        awaitFileThreads();
    }

    /** A node that fails to open saves its clock in the background, which must end before the directory is deleted. */
    private void awaitFileThreads() throws InterruptedException {
        String name = "cluster-files-" + nodes.settings(data, 1).name();
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().equals(name)) {
                thread.join(10_000);
            }
        }
    }

    private int storedLevel() {
        try {
            return MemberListFile.level(data.resolve("cluster"));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}
