package org.trestle.deploy.sites;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.storage.StoreIT;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** One node in each of two sites, and a witness. */
@Timeout(300)
@Tag("system")
final class WitnessIT {
    @Test
    void theOtherSiteGetsTheMessagesThatOnlyTheWitnessHas() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withDefaultTimeouts()) {
            NodeProcess east = cluster.node(1);
            NodeProcess west = cluster.node(2);
            NodeProcess witness = cluster.node(3);
            east.configure("trestle.site = east");
            west.configure("trestle.site = west");
            witness.configure("trestle.site = third");
            witness.makeWitness();
            cluster.form();
            cluster.addUser("alice", "secret");
            cluster.addUser("bob", "secret");
            assertFalse(witness.listens());
            String refusal = String.valueOf(witness.tryCommand("xmpp", "user", "list"));
            assertTrue(refusal.contains("this node is a witness"), refusal);

            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> witness.command("xmpp", "doctor"),
                    () -> witness.command("xmpp", "doctor")
                            .startsWith("SUCCESS: this witness votes, and reaches all members\n"));

            west.kill();
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the doctor of the witness names " + west,
                    () -> String.valueOf(witness.tryCommand("xmpp", "doctor"))
                            .contains("WARNING: the node " + west.name()));
            Await.untilTrue(Await.TIMEOUT, () -> cluster.status(east), () -> leads(cluster, east));
            StoreIT.chat(east, 20);
            List<String> archive = StoreIT.content(east);
            assertEquals(21, archive.size());
            east.kill();
            west.start();
            west.awaitConsole();

            Await.untilTrue(Await.TIMEOUT, () -> cluster.status(west), () -> leads(cluster, west) && west.listens());
            assertEquals(archive, StoreIT.content(west));
            assertFalse(Files.exists(witness.directory().resolve("store")));
        }
    }

    private static boolean leads(ProcessCluster cluster, NodeProcess node) {
        return cluster.status(node).startsWith("State: LEADER");
    }
}
