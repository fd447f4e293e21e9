package org.trestle.deploy.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.ZoneServer;
import org.trestle.deploy.support.client.PageScript;

/**
 * The pages during a partition and after the failure of nodes, and a call's reload through a join name with three DNS records. The nodes and Chromium have their
 * own network namespaces. The steps are in {@code src/test/javascript/partition.mjs}.
 */
@Timeout(900)
@Tag("browser")
final class PartitionedPagesIT {
    private static final String PASSWORD = "operator's long password";
    private static final String JOIN_NAME = "join." + ProcessCluster.DOMAIN;
    private static final int BROWSER = 4;
    private static final int HOST = 254;

    @TempDir
    Path files;

    @Test
    void bothSidesTellTheTruthAndACallSurvivesItsReload() throws Exception {
        PageScript.need();
        Programs.need("ip", "nft");
        try (Namespaces network = openNetwork();
                ZoneServer zone = new ZoneServer(network.address(HOST), 53);
                ProcessCluster cluster = ProcessCluster.of(5222, network::address, network::wrapper)
                        .withCheapJava()) {
            network.add(BROWSER);
            List<String> addresses =
                    cluster.nodes().stream().map(NodeProcess::address).toList();
            zone.publish(addresses.stream()
                    .map(address -> JOIN_NAME + ". 300 IN A " + address)
                    .toList());
            cluster.form();
            NodeProcess first = cluster.node(1);
            first.commandWithInput(PASSWORD + "\n", "user", "add", "admin", "admin", "--password-file", "-");
            first.commandWithInput(
                    PASSWORD + "\n", "xmpp", "user", "add", "dana@" + ProcessCluster.DOMAIN, "--password-file", "-");
            first.command("space", "add", "Planning", "--call-id", "5000", "--passcode", "2468");
            first.command("space", "policy", "set", "--url", "https://" + JOIN_NAME + ":" + first.sharedPort());
            try (BridgeProcess bridge =
                    new BridgeProcess(first, "host", "trestle.bridge.media = mesh", network.wrapper(BROWSER))) {
                bridge.start();
                bridge.awaitReady();
                List<String> steps = PageScript.run(
                        browserHost(network),
                        "partition.mjs",
                        Map.of("PASSWORD", PASSWORD, "JOIN_NAME", JOIN_NAME, "NODES", String.join(" ", addresses)),
                        actions(network, cluster),
                        Integer.toString(first.sharedPort()));
                assertEquals(
                        List.of(
                                "partition",
                                "logout",
                                "spacesAndDevicesOutliveTheirNode",
                                "twoNodesReturn",
                                "reloadAfterAFailure"),
                        steps);
            }
        }
    }

    private static Namespaces openNetwork() throws InterruptedException {
        try {
            return Namespaces.open();
        } catch (IOException notPermitted) {
            return abort("skipped: no network namespaces can be made here: " + notPermitted.getMessage());
        }
    }

    /** Returns the command prefix for the browser. {@code ip netns exec} gives it its own mounts, so only it sees this resolver. */
    private List<String> browserHost(Namespaces network) throws IOException {
        Path resolver = Files.writeString(files.resolve("resolv.conf"), "nameserver " + network.address(HOST) + "\n");
        List<String> command = new ArrayList<>(network.wrapper(BROWSER));
        command.addAll(List.of("sh", "-c", "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"", resolver.toString()));
        return command;
    }

    private static Map<String, PageScript.Action> actions(Namespaces network, ProcessCluster cluster) {
        String others = "{ " + network.address(2) + ", " + network.address(3) + " }";
        Map<String, PageScript.Action> actions = new HashMap<>();
        actions.put("CUT NODE1 OFF", () -> {
            network.drop(1, true, "ip saddr " + others);
            network.drop(1, false, "ip daddr " + others);
        });
        actions.put(
                "AWAIT THE END OF THE LEASE",
                () -> Await.untilTrue(
                        Await.TIMEOUT,
                        () -> "node1 has no quorum",
                        () -> cluster.node(1).state().equals("NO QUORUM")));
        actions.put("END THE PARTITION", () -> network.dropNothing(1));
        actions.put("START THE DEAD NODES", () -> {
            cluster.node(2).start();
            cluster.node(3).start();
        });
        actions.put("AWAIT THE BRIDGE", () -> {
            cluster.awaitHealthy();
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the bridge is connected",
                    () -> cluster.node(1).command("bridge", "status").contains("host."));
        });
        cluster.nodes().forEach(node -> actions.put("KILL " + node.name().toUpperCase(Locale.ROOT), node::kill));
        return actions;
    }
}
