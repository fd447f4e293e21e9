package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.NodeId;

/** Node three joins node two, while node two joins node one. The later of the two joins is refused, and changes nothing. */
@Tag("slow")
@Tag("selection")
final class ChainedJoinTest {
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
        nodes.until(() -> one.serving() && two.serving() && three.serving() ? "" : "not all nodes serve");
        LoopbackCluster.await(one.initialize(progress -> {}));
        LoopbackCluster.await(two.initialize(progress -> {}));
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void aJoiningNodeAdmitsNobody() throws Exception {
        String toTwo = LoopbackCluster.invitation(two);
        String toOne = LoopbackCluster.invitation(one);
        // Node two waits for its comparison with node one, whose thread for files is blocked.
        CompletableFuture<Void> release = new CompletableFuture<>();
        CompletableFuture<Void> comparing = new CompletableFuture<>();
        one.initialize(progress -> release.join());
        CompletionStage<Void> joined =
                two.join(LoopbackCluster.address(1), toOne, true, step -> comparing.complete(null));
        NodeId before = three.self();
        try {
            LoopbackCluster.await(comparing);
            Exception refusal =
                    LoopbackCluster.failure(three.join(LoopbackCluster.address(2), toTwo, true, step -> {}));
            assertNotNull(refusal);
            assertTrue(refusal.getMessage().contains("is itself joining another cluster"), refusal.getMessage());
        } finally {
            release.complete(null);
        }
        assertEquals(before, three.self());
        assertTrue(three.serving());

        LoopbackCluster.await(joined);
        LoopbackCluster.join(three, two, true);
        nodes.agree(one, two, three);
    }

    @Test
    void aNodeThatHasJustAdmittedAnotherDoesNotJoin() throws Exception {
        String toOne = LoopbackCluster.invitation(one);
        AtomicReference<Exception> refusal = new AtomicReference<>();
        LoopbackCluster.await(three.join(LoopbackCluster.address(2), LoopbackCluster.invitation(two), true, step -> {
            if (step.startsWith("stopping")) {
                refusal.set(LoopbackCluster.failure(two.join(LoopbackCluster.address(1), toOne, true, ignored -> {})));
            }
        }));
        assertTrue(String.valueOf(refusal.get()).contains("node n3 is joining this node's cluster"), refusal::toString);
        nodes.agree(two, three);
    }
}
