package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.node.LoopbackCluster.address;
import static org.trestle.cluster.node.LoopbackCluster.await;

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.NodeId;

/** A join that fails because of an advertised address names the option, and succeeds once the address is corrected. */
@Tag("slow")
final class JoinAddressesIT {
    @TempDir
    Path data;

    private final LoopbackCluster nodes = new LoopbackCluster();

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void aMemberWithAnUnreachableAddressLeavesTheJoiningNodeUnchanged() throws Exception {
        ClusterSettings correct = nodes.settings(data.resolve("n1"), 1);
        ClusterNode one = nodes.open(correct.withAddresses(address(15), correct.client()));
        await(one.initialize(step -> {}));
        ClusterNode two = nodes.open(nodes.settings(data.resolve("n2"), 2));
        NodeId alone = two.self();
        String token = LoopbackCluster.invitation(one);
        String refusal = LoopbackCluster.failure(two.join(address(1), token, false, step -> {}))
                .getMessage();
        assertTrue(
                refusal.contains("trestle.node.address")
                        && refusal.contains(address(15).toString()),
                refusal);
        assertEquals(alone, two.self());

        await(one.close());
        one = nodes.open(correct);
        nodes.agree(one);
        await(two.join(address(1), token, false, step -> {}));
        nodes.agree(one, two);
    }

    @Test
    void anUnfinishedJoinLearnsTheNewAddressOfTheMember() throws Exception {
        ClusterNode one = nodes.open(nodes.settings(data.resolve("n1"), 1));
        await(one.initialize(step -> {}));
        AtomicBoolean interrupts = new AtomicBoolean(true);
        ClusterNode two = nodes.open(nodes.settings(data.resolve("n2"), 2), step -> {
            if (step.equals("join: vote") && interrupts.getAndSet(false)) {
                throw new IllegalStateException("interrupted");
            }
        });
        assertNotNull(
                LoopbackCluster.failure(two.join(address(1), LoopbackCluster.invitation(one), false, step -> {})));

        await(one.close());
        one = nodes.open(nodes.settings(data.resolve("n1"), 3));
        nodes.agree(one);
        await(two.join(address(3), LoopbackCluster.invitation(one), false, step -> {}));
        nodes.agree(one, two);
    }
}
