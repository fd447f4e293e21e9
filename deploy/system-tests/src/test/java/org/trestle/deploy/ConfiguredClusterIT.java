package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Processes with the same list of peers form their cluster, and a wiped one stays closed until it has replaced itself. */
@Tag("system")
@Timeout(600)
final class ConfiguredClusterIT {
    @Test
    void formsAClusterAndReplacesAWipedMachine(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.onLoopback().withDefaultTimeouts()) {
            NodeProcess first = cluster.node(1);
            // The Debian package starts the node before its configuration is written.
            first.start();
            first.awaitLogged("READY", Await.TIMEOUT);
            first.stop();
            NodeProcess single = cluster.node(3);
            single.start();
            single.awaitLogged("READY", Await.TIMEOUT);
            single.command("xmpp", "domain", TestCluster.DOMAIN);
            single.commandWithInput(
                    "password\n", "xmpp", "user", "add", "alice@" + TestCluster.DOMAIN, "--password-file", "-");
            single.stop();

            Path secret = folder.resolve("secret");
            String peers = cluster.nodes().stream().map(NodeProcess::address).collect(Collectors.joining(", "));
            for (NodeProcess node : cluster.nodes()) {
                node.configure("trestle { domain = %s, cluster { peers = [%s], secret-file = \"%s\" } }"
                        .formatted(TestCluster.DOMAIN, peers, secret));
            }
            // The third node has data, so it must create the cluster, and the first must count as new.
            cluster.node(3).start();
            cluster.node(2).start();
            first.start();
            assertWaits(cluster, first, "secret-file) does not exist");
            Files.writeString(secret, "0f1e2d3c4b5a69788796a5b4c3d2e1f0\n");
            cluster.awaitHealthy();

            first.kill();
            cluster.node(3).kill();
            TestCluster.delete(first.directory());
            first.start();
            assertWaits(cluster, first, "needs a quorum");
            cluster.node(3).start();
            cluster.awaitHealthy();
            assertTrue(first.list("xmpp", "user", "list").contains("alice"));
            Await.untilTrue(Await.TIMEOUT, first::tail, () -> openPorts(first).size() == 3);
        }
    }

    private static void assertWaits(TestCluster cluster, NodeProcess node, String reason) {
        node.awaitConsole();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> cluster.status(node),
                () -> cluster.status(node).contains(reason));
        assertEquals(List.of(), openPorts(node));
        assertFalse(node.tryCommand("xmpp", "cluster", "status", "--check").succeeded());
        assertFalse(node.tryCommand("xmpp", "domain", "early.test").succeeded());
    }

    private static List<Integer> openPorts(NodeProcess node) {
        return Stream.of(node.clientPort(), node.componentPort(), node.turnPort())
                .filter(port -> {
                    try (Socket socket = new Socket(node.address(), port)) {
                        return socket.isConnected();
                    } catch (IOException refused) {
                        return false;
                    }
                })
                .toList();
    }
}
