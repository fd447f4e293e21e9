package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.node.LoopbackCluster.await;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ClusterRow;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Sites;

/** Compares the cached view of real nodes with their status. */
@Tag("slow")
@Tag("selection")
final class MemberViewTest {
    private static final int READS = 10_000;

    private final LoopbackCluster nodes = new LoopbackCluster();

    @TempDir
    Path data;

    @AfterEach
    void stop() {
        nodes.close();
    }

    private ClusterNode node(int number) throws Exception {
        return nodes.open(nodes.settings(data.resolve("n" + number), number));
    }

    private static void assertMatchesStatus(ClusterNode node) {
        assertEquals(
                new MemberView(node.self(), node.status().peers()).all(),
                node.members().all());
    }

    @Test
    void theViewFollowsEveryChangeAndIsFreeInBetween() throws Exception {
        ClusterNode one = node(1);
        await(one.initialize(progress -> {}));
        assertEquals(List.of(one.self()), one.members().serversUp());
        CompletableFuture<MemberView> atAnnouncement = new CompletableFuture<>();
        one.observe(new ClusterListener() {
            @Override
            public void nodeUp(NodeId node, String name, long epoch) {
                if (name.equals("n2")) {
                    atAnnouncement.complete(one.members());
                }
            }
        });
        ClusterNode two = node(2);
        assertEquals(List.of(), two.members().otherServers());
        LoopbackCluster.join(two, one, true);
        assertEquals(List.of(two.self()), await(atAnnouncement).otherServers());
        ClusterNode three = node(3);
        LoopbackCluster.join(three, one, true);
        nodes.agree(one, two, three);
        assertMatchesStatus(one);
        assertEquals(List.of(one.self(), three.self()), two.members().otherServersUp());
        assertReadsAllocateNothing(one);

        CompletableFuture<MemberView> atPlacement = new CompletableFuture<>();
        one.tables().watch(ClusterRow.TABLE, (before, after) -> {
            if (after != null && after.key().equals(Sites.key(two.self()))) {
                atPlacement.complete(one.members());
            }
        });
        await(one.tables()
                .commit(Sites.record(Change.of(), two.self(), new Placement("east", true))
                        .build()));
        assertEquals(List.of(three.self()), await(atPlacement).otherServers());

        NodeId stopped = three.self();
        await(three.close());
        nodes.sees(one, stopped, false);
        assertFalse(one.members().isServerUp(stopped));
        assertEquals(List.of(stopped), one.members().otherServers());
        assertEquals(2, one.members().votersUp());

        await(one.remove(stopped, false, progress -> {}));
        nodes.agree(one, two);
        assertMatchesStatus(one);
        assertEquals(2, one.members().voters());
    }

    /** The members' rows may still change after a join, and each change costs one new view. */
    private void assertReadsAllocateNothing(ClusterNode node) throws Exception {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long[] bytes = new long[1];
        nodes.until(() -> {
            MemberView view = node.members();
            long before = threads.getCurrentThreadAllocatedBytes();
            for (int i = 0; i < READS; i++) {
                if (node.members() != view) {
                    return "the view is replaced all the time";
                }
            }
            bytes[0] = threads.getCurrentThreadAllocatedBytes() - before;
            return "";
        });
        assertTrue(bytes[0] < READS, bytes[0] + " bytes for " + READS + " reads");
    }
}
