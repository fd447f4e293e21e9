package org.trestle.deploy.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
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
import org.trestle.deploy.storage.StoreFaults;
import org.trestle.deploy.storage.StoreIT;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;

/** Processes with the same list of peers form their cluster, and a wiped one stays closed until it has replaced itself. */
@Tag("system")
@Timeout(600)
final class ConfiguredClusterIT {
    @Test
    void formsAClusterAndReplacesAWipedMachine(@TempDir Path folder) throws Exception {
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withDefaultTimeouts()) {
            NodeProcess first = cluster.node(1);
            // The Debian package starts the node before its configuration is written.
            first.start();
            first.awaitLogged("READY", Await.TIMEOUT);
            first.stop();
            NodeProcess single = cluster.node(3);
            single.start();
            single.awaitLogged("READY", Await.TIMEOUT);
            single.command("xmpp", "domain", ProcessCluster.DOMAIN);
            single.commandWithInput(
                    "password\n", "xmpp", "user", "add", "alice@" + ProcessCluster.DOMAIN, "--password-file", "-");
            single.stop();

            Path secret = folder.resolve("secret");
            String peers = cluster.nodes().stream().map(NodeProcess::address).collect(Collectors.joining(", "));
            for (NodeProcess node : cluster.nodes()) {
                node.configure("trestle { domain = %s, cluster { peers = [%s], secret-file = \"%s\" } }"
                        .formatted(ProcessCluster.DOMAIN, peers, secret));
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
            ProcessCluster.delete(first.directory());
            first.start();
            assertWaits(cluster, first, "needs a quorum");
            cluster.node(3).start();
            cluster.awaitHealthy();
            assertTrue(first.list("xmpp", "user", "list").contains("alice"));
            Await.untilTrue(Await.TIMEOUT, first::tail, () -> openPorts(first).size() == 3);
        }
    }

    @Test
    void machinesWithoutTheirDataLoseNothingAndABackupIsRestored(@TempDir Path folder) throws Exception {
        try (ProcessCluster cluster = ProcessCluster.onLoopback()) {
            Path secret = Files.writeString(folder.resolve("secret"), "0f1e2d3c4b5a69788796a5b4c3d2e1f0\n");
            String peers = cluster.nodes().stream().map(NodeProcess::address).collect(Collectors.joining(", "));
            String options = "trestle { domain = %s, cluster { peers = [%s], secret-file = \"%s\" } }"
                    .formatted(ProcessCluster.DOMAIN, peers, secret);
            startAll(cluster, options);
            cluster.awaitHealthy();
            cluster.addUser("alice", "secret");
            cluster.addUser("bob", "secret");
            NodeProcess third = cluster.node(3);
            StoreIT.chat(third, 3);
            List<String> content = StoreIT.content(third);
            String backup = folder.resolve("night.bak") + " --password-file " + secret;
            run(third, "backup snapshot " + backup);
            assertRefused(third, "backup restore " + backup + " --force", "only into a new one");
            assertRefused(third, "data set-aside", "stop it first");

            setAsideAll(cluster);
            startAll(cluster, options);
            cluster.awaitHealthy();
            restoreEverywhere(cluster, backup, content);

            // The third machine gets the data of the first cluster back.
            third.kill();
            run(third, "data set-aside");
            Shell.run(
                    "sh",
                    "-c",
                    "cd \"$0\" && set -- set-aside-* && mv \"$1\"/* .",
                    third.directory().toString());
            third.start();
            third.awaitConsole();
            for (NodeProcess node : List.of(cluster.node(1), third)) {
                Await.untilTrue(
                        Await.TIMEOUT,
                        () -> cluster.status(node),
                        () -> cluster.status(node)
                                .matches("(?s).*Cluster ID: (\\w+),.*another cluster.*this is cluster \\1,.*"));
            }

            setAsideAll(cluster);
            startAll(cluster, options + "\ntrestle.cluster.allow-new = false");
            for (NodeProcess node : cluster.nodes()) {
                assertWaits(cluster, node, "allow-new");
            }
            restoreEverywhere(cluster, backup, content);
        }
    }

    private static void startAll(ProcessCluster cluster, String options) throws IOException {
        for (NodeProcess node : cluster.nodes()) {
            node.configure(options);
            node.start();
        }
        cluster.nodes().forEach(NodeProcess::awaitConsole);
    }

    private static void setAsideAll(ProcessCluster cluster) throws Exception {
        for (NodeProcess node : cluster.nodes()) {
            node.kill();
            run(node, "data set-aside");
        }
    }

    private static void restoreEverywhere(ProcessCluster cluster, String backup, List<String> content)
            throws Exception {
        for (int number : List.of(2, 1, 3)) {
            String output = run(cluster.node(number), "backup restore " + backup);
            assertTrue(output.contains("settings of node" + number) && !output.contains("could not"), output);
            cluster.awaitHealthy();
        }
        assertRefused(cluster.node(2), "backup restore " + backup, "has already been restored");
        StoreFaults.awaitCompleteCopies(cluster);
        for (NodeProcess node : cluster.nodes()) {
            assertEquals(content, StoreIT.content(node));
        }
    }

    private static String run(NodeProcess node, String command) throws IOException, InterruptedException {
        return Shell.run(
                "sh",
                "-c",
                "\"$0\" " + command + " --node \"$1\"",
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(),
                node.directory().toString());
    }

    private static void assertRefused(NodeProcess node, String command, String reason) {
        String output =
                assertThrows(IOException.class, () -> run(node, command)).getMessage();
        assertTrue(output.contains(reason), output);
    }

    private static void assertWaits(ProcessCluster cluster, NodeProcess node, String reason) {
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
