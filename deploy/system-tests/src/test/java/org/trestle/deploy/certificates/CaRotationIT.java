package org.trestle.deploy.certificates;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** Rotates the CA of two nodes and a witness while the witness is down, and follows both remedies of the alarm. */
@Tag("system")
final class CaRotationIT {
    private static final String ALARM = "clusterCertificateNotRenewed";

    private static void awaitAlarm(NodeProcess node, boolean active) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> node.command("xmpp", "alarms"),
                () -> node.command("xmpp", "alarms", "--json").contains(ALARM) == active);
    }

    private static void rotateWithout(NodeProcess witness, NodeProcess node) throws InterruptedException {
        witness.kill();
        String output = node.command("xmpp", "cluster", "ca", "rotate");
        assertTrue(output.contains("node2 has a new key") && output.contains("node3 is down"), output);
        awaitAlarm(node, true);
    }

    @Test
    void aMemberThatHasMissedARotationIsStartedOrRemoved() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            NodeProcess node = cluster.node(1);
            NodeProcess witness = cluster.node(3);
            witness.makeWitness();
            cluster.form();
            Await.untilTrue(
                    Await.TIMEOUT,
                    node::tail,
                    () -> !node.command("xmpp", "cluster", "ca", "status").contains("not recorded"));

            rotateWithout(witness, node);
            witness.start();
            cluster.awaitHealthy();
            Await.untilTrue(
                    Await.TIMEOUT,
                    witness::tail,
                    () -> !node.command("xmpp", "cluster", "ca", "status").contains("former CA"));
            awaitAlarm(node, false);

            rotateWithout(witness, node);
            assertTrue(node.command("xmpp", "alarms").contains("\"xmpp cluster remove node3\""));
            node.command("xmpp", "cluster", "remove", "node3");
            assertTrue(node.command("xmpp", "cluster", "secrets", "replace", "--force")
                    .contains("cluster-ca"));
            awaitAlarm(node, false);
            assertEquals(List.of(), node.logged("fenced|internal error"));
        }
    }
}
