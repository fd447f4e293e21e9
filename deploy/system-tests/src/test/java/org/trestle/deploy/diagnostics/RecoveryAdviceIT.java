package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.storage.StoreFaults;
import org.trestle.deploy.storage.StoreIT;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** Follows the advice of the alarms after one fault after another. Each time, the cluster must be healthy and complete. */
@Timeout(900)
@Tag("system")
final class RecoveryAdviceIT {

    private ProcessCluster cluster;
    private List<String> content;

    @Test
    void theAdviceOfEachAlarmRepairsTheClusterWithoutALoss() throws Exception {
        try (ProcessCluster formed = ProcessCluster.onLoopback().withCheapJava()) {
            cluster = formed;
            cluster.form();
            cluster.addUser("alice", "secret");
            cluster.addUser("bob", "secret");
            StoreIT.chat(cluster.node(1), 9);
            content = StoreIT.content(cluster.node(1));

            undo("node drain", "xmppClusterPeerDraining");
            undo("xmpp disable", "xmppDisabled");
            damageEveryCopyInAnotherPlace();
            loseTheQuorumAndOneDisk();
        }
    }

    private void undo(String command, String alarm) throws Exception {
        NodeProcess node = cluster.node(2);
        Advice.run(node, command);
        Advice.run(node, Advice.await(cluster.node(1), alarm).lastCommand());
        assertRecovered(node);
    }

    private void damageEveryCopyInAnotherPlace() throws Exception {
        for (int number = 1; number <= 3; number++) {
            cluster.node(number).stop();
            StoreFaults.overwrite(cluster.node(number), "message " + 2 * number);
        }
        for (NodeProcess node : cluster.nodes()) {
            node.start();
        }
        cluster.awaitHealthy();
        NodeProcess node = cluster.node(1);
        awaitOutput(node, "0 of 3 copies complete", "xmpp", "store", "status");

        String result = Advice.run(
                node, Advice.await(node, "storeFailed|storeIncomplete").lastCommand());

        assertTrue(result.contains("could read: 18 archived messages"), result);
        for (NodeProcess each : cluster.nodes()) {
            assertRecovered(each);
        }
    }

    private void loseTheQuorumAndOneDisk() throws Exception {
        NodeProcess restarted = cluster.node(2);
        NodeProcess replaced = cluster.node(3);
        restarted.kill();
        replaced.kill();
        ProcessCluster.delete(replaced.directory());

        assertTrue(Advice.await(cluster.node(1), "xmppClusterQuorumLost")
                .remedy()
                .startsWith("start the nodes that are down"));
        String start = Advice.await(cluster.node(1), "xmppClusterPeerMissing")
                .commands()
                .get(0);
        assertTrue(start.matches(".*trestle run --config \\S+/node[23]\\.conf"), start);
        restarted.start();
        restarted.awaitConsole();
        Await.untilTrue(Await.TIMEOUT, restarted::tail, restarted::listens);

        // This node has never heard from the lost one, so it also says how to remove it.
        Advice.run(restarted, Advice.await(restarted, "xmppClusterPeerMissing").lastCommand());
        replaced.start();
        replaced.awaitConsole();
        cluster.join(replaced, restarted);
        assertRecovered(replaced);
    }

    private void assertRecovered(NodeProcess node) throws Exception {
        StoreFaults.awaitCompleteCopies(cluster);
        awaitOutput(node, "this node sees no active alarms", "xmpp", "alarms");
        Await.untilTrue(Await.TIMEOUT, node::tail, node::listens);
        assertEquals(content, StoreIT.content(node));
    }

    private static void awaitOutput(NodeProcess node, String text, String... command) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> node + " prints " + text + ": " + node.tryCommand(command),
                () -> String.valueOf(node.tryCommand(command)).contains(text));
    }
}
