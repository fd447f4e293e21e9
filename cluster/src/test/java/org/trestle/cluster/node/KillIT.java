package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.NodeId;

/**
 * Kills a process without cleanup at individual steps of joining, leaving, and removing another node. Joining and
 * leaving have many steps, so only every third is tested; {@code -Dtrestle.stride=1} tests all.
 */
final class KillIT {
    private static final int STRIDE = Integer.getInteger("trestle.stride", 3);

    @TempDir
    Path data;

    private final LoopbackCluster grounds = new LoopbackCluster();
    private ClusterNode one;

    @BeforeEach
    void start() throws Exception {
        one = grounds.open(grounds.settings(data.resolve("n1"), 1));
        LoopbackCluster.await(one.initialize(words -> {}));
        LoopbackCluster.put(one, "users", "alice");
    }

    @AfterEach
    void stop() {
        grounds.close();
    }

    @Test
    void joining() throws Exception {
        int halts = 0;
        while (true) {
            Path place = data.resolve("joiner" + halts);
            String token = LoopbackCluster.invitation(one);
            boolean halted = HaltingNode.halts(place.toString(), "2", Integer.toString(halts), "join", "1", token);
            ClusterNode node = grounds.open(grounds.settings(place, 2));
            int step = halts;
            assertEquals(
                    null,
                    LoopbackCluster.failure(node.join(LoopbackCluster.address(1), token, true, words -> {})),
                    () -> "halted before step " + step);
            grounds.agree(one, node);
            assertEquals("alice", LoopbackCluster.text(node, "users", "alice"));
            assertTrue(Files.notExists(place.resolve("cluster.old")));
            LoopbackCluster.await(node.evacuate(true, words -> {}));
            grounds.agree(one);
            LoopbackCluster.await(node.close());
            if (!halted) {
                break;
            }
            halts += STRIDE;
        }
        assertTrue(halts >= 12, "steps: " + halts);
    }

    @Test
    void leaving() throws Exception {
        int halts = 0;
        while (true) {
            Path place = data.resolve("leaver" + halts);
            ClusterSettings settings = grounds.settings(place, 2);
            ClusterNode node = grounds.open(settings);
            LoopbackCluster.join(node, one, true);
            LoopbackCluster.await(node.close());
            boolean halted = HaltingNode.halts(place.toString(), "2", Integer.toString(halts), "leave");
            ClusterNode again = grounds.open(settings);
            int step = halts;
            assertEquals(
                    null,
                    LoopbackCluster.failure(again.evacuate(true, words -> {})),
                    () -> "halted before step " + step);
            grounds.agree(one);
            grounds.agree(again);
            assertEquals("alice", LoopbackCluster.text(again, "users", "alice"));
            LoopbackCluster.await(again.close());
            if (!halted) {
                break;
            }
            halts += STRIDE;
        }
        assertTrue(halts >= 8, "steps: " + halts);
    }

    @Test
    void removing() throws Exception {
        Path place = data.resolve("remover");
        ClusterSettings settings = grounds.settings(place, 2);
        ClusterNode two = grounds.open(settings);
        LoopbackCluster.join(two, one, true);
        int halts = 0;
        while (true) {
            ClusterNode dead = grounds.open(grounds.settings(data.resolve("dead" + halts), 3));
            LoopbackCluster.join(dead, one, false);
            NodeId id = dead.self();
            LoopbackCluster.await(dead.close());
            LoopbackCluster.await(two.close());
            boolean halted = HaltingNode.halts(place.toString(), "2", Integer.toString(halts), "remove", id.toString());
            two = grounds.open(settings);
            int step = halts;
            if (halted) {
                grounds.sees(two, id, false);
            }
            assertEquals(
                    null,
                    LoopbackCluster.failure(two.remove(id, false, words -> {})),
                    () -> "halted before step " + step);
            grounds.agree(one, two);
            assertEquals("alice", LoopbackCluster.text(two, "users", "alice"));
            if (!halted) {
                break;
            }
            halts++;
        }
        assertEquals(3, halts);
    }
}
