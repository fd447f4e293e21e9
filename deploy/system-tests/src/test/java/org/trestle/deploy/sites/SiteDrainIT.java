package org.trestle.deploy.sites;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.EdgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.TestClient;

/** Drains a site with two nodes, an edge and a call bridge, on the loopback interface. The other site has one node. */
@Tag("extended")
@Timeout(600)
final class SiteDrainIT {

    private static final String MESH = "trestle.bridge.media = mesh";

    private final Deque<AutoCloseable> started = new ArrayDeque<>();

    private <T extends AutoCloseable> T keep(T resource) {
        started.push(resource);
        return resource;
    }

    @AfterEach
    void stop() throws Exception {
        while (!started.isEmpty()) {
            started.pop().close();
        }
    }

    private List<NodeProcess> form() throws IOException {
        ProcessCluster cluster = keep(ProcessCluster.onLoopback());
        cluster.nodes()
                .forEach(node -> node.configure("trestle.site = " + (node.equals(cluster.node(3)) ? "west" : "east")));
        cluster.form();
        cluster.addUser("alice", "secret-password");
        return cluster.nodes();
    }

    private static void awaitOutput(NodeProcess node, String wanted, String... command) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> wanted + " in: " + node.list(command),
                () -> node.list(command).contains(wanted));
    }

    private BridgeProcess bridge(NodeProcess node, String name) throws IOException {
        BridgeProcess bridge = keep(new BridgeProcess(node, name, MESH, List.of()));
        bridge.start();
        bridge.awaitReady();
        return bridge;
    }

    @Test
    void aDrainedSiteIsEmptyAndStaysSoUntilItIsUndrained() throws Exception {
        List<NodeProcess> nodes = form();
        NodeProcess east = nodes.get(0);
        NodeProcess west = nodes.get(2);
        BridgeProcess eastBridge = bridge(east, "bridge1");
        keep(new EdgeProcess(NodeProcess.DISTRIBUTION, east, "trestle.site = east"));
        awaitOutput(west, "\"site\":\"east\"", "edge", "status", "--json");
        String refusal = String.valueOf(west.tryCommand("site", "drain", "east"));
        for (String reason : List.of("a quorum needs 2", "no edge outside it", "no call bridge outside it")) {
            assertTrue(refusal.contains(reason), refusal);
        }

        east.command("space", "add", "Team", "--call-id", "1000", "--passcode", "none");
        BridgeProcess westBridge = bridge(west, "bridge2");
        String admission = Shell.run(
                "curl",
                "--silent",
                "--insecure",
                "--noproxy",
                "*",
                "--data",
                "call=1000",
                "https://" + east.address() + ":" + east.sharedPort() + "/api/join");
        assertTrue(admission.contains(eastBridge.domain()), admission);
        TestClient client = keep(TestClient.login(east, "alice", "secret-password", "desk"));

        String drained = west.command("site", "drain", "east", "--force", "--wait", "90s");
        assertTrue(drained.contains("State: empty"), drained);
        awaitOutput(west, "\"bridge\":\"" + westBridge.domain(), "call", "list", "--json");
        client.awaitEnd(Await.TIMEOUT);
        assertFalse(east.listens() || nodes.get(1).listens());
        awaitOutput(west, "\"state\":\"draining\"", "edge", "status", "--json");

        nodes.get(1).command("site", "undrain", "east");
        Await.untilTrue(
                Await.TIMEOUT, east::tail, () -> east.listens() && nodes.get(1).listens());
        awaitOutput(west, "\"state\":\"up\"", "edge", "status", "--json");
        keep(TestClient.login(east, "alice", "secret-password", "desk"));
        Await.untilTrue(
                Await.TIMEOUT,
                eastBridge::log,
                () -> !west.list("node", "status").contains("connections: 2"));

        drained = east.command("site", "drain", "west", "--wait", "90s");
        assertTrue(drained.contains("State: empty"), drained);

        west.stop();
        west.start();
        west.awaitConsole();
        Await.untilTrue(
                Await.TIMEOUT,
                west::tail,
                () -> String.valueOf(west.tryCommand("node", "status", "--json"))
                        .contains("\"draining\":true"));
    }
}
