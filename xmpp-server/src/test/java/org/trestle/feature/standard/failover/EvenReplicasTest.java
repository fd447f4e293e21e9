package org.trestle.feature.standard.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.trestle.server.TestCluster.await;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.mam.ArchiveFixture;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests that the nodes return to their preferred standbys, and that a session survives any failure meanwhile. */
final class EvenReplicasTest extends ArchiveFixture {
    private void pass(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }

    /** Makes the node that has this one as its standby choose another, as a restart does. */
    private void withdrawAndReturn(int node) throws Exception {
        for (boolean accepts : List.of(false, true)) {
            await(cluster.node(node).standbys.setAcceptsReplicas(accepts));
            cluster.settle();
        }
    }

    private List<Integer> replicaCounts() {
        return cluster.nodes.stream()
                .map(node -> node.internals().replicaCount())
                .toList();
    }

    private NodeId recordedStandby() {
        return cluster.node(0).standbys.standbyOf(cluster.node(0).id);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void everyNodeHoldsEquallyManyReplicasAfterARollingRestart(int size) throws Exception {
        while (cluster.nodes.size() < size) {
            cluster.addNode();
        }
        for (int i = 0; i < size; i++) {
            enabled(cluster.node(i).client("user" + i, "phone"));
        }
        for (int i = size - 1; i >= 0; i--) {
            withdrawAndReturn(i);
        }
        assertNotEquals(Collections.nCopies(size, 1), replicaCounts());
        pass(35);
        assertEquals(Collections.nCopies(size, 1), replicaCounts());
    }

    /** Starts the first node's change from the third node to the second, and keeps it from being recorded. */
    private String startChange() throws Exception {
        withdrawAndReturn(1);
        String id = enabled(alice);
        bob.chat(alice.jid, "before");
        alice.expectMessage("before");
        assertEquals(List.of(0, 0, 1), replicaCounts());
        cluster.log().stall(cluster.node(0).id);
        cluster.timers.advance(Duration.ofSeconds(4));
        TestCluster.awaitCondition(
                "both standbys have the replica", () -> replicaCounts().equals(List.of(0, 1, 1)));
        chat(bob, alice.jid.toString(), "<body>during</body><no-store xmlns='urn:xmpp:hints'/>");
        alice.expectMessage("during");
        assertEquals(cluster.node(2).id, recordedStandby());
        return id;
    }

    private void lose(int node) throws Exception {
        cluster.kill(cluster.node(node));
        cluster.declareLost(cluster.node(node));
    }

    private void expectBothMessages(int node, String id) throws Exception {
        Peer resumed = resumed(alice, node, id, 0, 0);
        resumed.expectMessage("before");
        resumed.expectMessage("during");
        resumed.expectNothing();
    }

    @Test
    void thePreviousStandbyTakesOverUntilTheChangeIsRecorded() throws Exception {
        String id = startChange();
        lose(0);
        expectBothMessages(1, id);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void eitherStandbyMayFailDuringTheChange(int failing) throws Exception {
        String id = startChange();
        cluster.kill(cluster.node(failing));
        cluster.log().release(cluster.node(0).id);
        cluster.declareLost(cluster.node(failing));
        pass(35);
        assertEquals(cluster.node(3 - failing).id, recordedStandby());
        lose(0);
        expectBothMessages(3 - failing, id);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 35})
    void theNextStandbyTakesOverAfterTheChange(int seconds) throws Exception {
        String id = startChange();
        cluster.log().release(cluster.node(0).id);
        TestCluster.awaitCondition(
                "the change is recorded", () -> cluster.node(1).id.equals(recordedStandby()));
        pass(seconds);
        lose(0);
        expectBothMessages(2, id);
    }
}
