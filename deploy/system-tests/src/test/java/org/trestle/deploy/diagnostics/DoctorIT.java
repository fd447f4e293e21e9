package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.ZoneServer;
import org.trestle.deploy.support.client.TestComponent;

/** Introduces one fault after another in a cluster of three nodes, and checks that the doctor command names each. */
@Timeout(600)
@Tag("system")
@Tag("alone") // The doctor would name a busy host first.
final class DoctorIT {
    /** The time allowed for a cause to be reported. The test host may pause meanwhile. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The least important finding, which is listed first only if the test's nodes have no other problem. */
    static final String HEALTHY = "WARNING: the certificate of this node is self-signed";

    private final TestResources closing = new TestResources();
    private ProcessCluster cluster;
    private ZoneServer zone;

    @BeforeEach
    void start() throws IOException {
        zone = closing.add(new ZoneServer());
        cluster = ProcessCluster.onLoopback().withCheapJava();
        cluster.form();
        for (NodeProcess node : cluster.nodes()) {
            node.command("dns", "add", "forwardzone", ".", zone.address());
        }
    }

    @AfterEach
    void stop() throws Exception {
        closing.close();
        cluster.close();
    }

    private List<String> expected() {
        return cluster.node(1)
                .command("dns", "expected")
                .lines()
                .filter(line -> !line.startsWith(";"))
                .toList();
    }

    static AdminSocket.Answer ask(NodeProcess node, String... words) {
        return Objects.requireNonNull(node.tryCommand(words), () -> node + " answers:\n" + node.tail());
    }

    /** Waits until the first line contains the cause. Alarms are evaluated only every few seconds. */
    static void awaitFirstCause(NodeProcess node, String cause) {
        Await.untilTrue(
                TIMEOUT,
                () -> cause + " is named first: " + ask(node, "xmpp", "doctor").text(),
                () -> ask(node, "xmpp", "doctor")
                        .text()
                        .lines()
                        .findFirst()
                        .orElse("")
                        .contains(cause));
    }

    /**
     * One timely answer within {@link #TIMEOUT} suffices, because a doctor that waits too long for failed nodes does
     * so every time.
     */
    private static void answersInTime(NodeProcess node) {
        Await.untilTrue(TIMEOUT, () -> "an answer within five seconds", () -> {
            long begun = System.nanoTime();
            ask(node, "xmpp", "doctor");
            return System.nanoTime() - begun < Duration.ofSeconds(5).toNanos();
        });
    }

    /** Without the console's socket, only the lock shows another process that the node runs. */
    private static void assertFoundByItsLock(NodeProcess node) throws Exception {
        Files.delete(node.directory().resolve("admin.sock"));
        String output = Shell.tryRun(
                        NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(),
                        "doctor",
                        "--config",
                        node.directory().resolveSibling(node.name() + ".conf").toString())
                .text();
        assertTrue(output.contains("is running, but its console is not open"), output);
    }

    @Test
    void eachCauseIsNamedFirst() throws Exception {
        NodeProcess node = cluster.node(1);
        awaitFirstCause(node, "_xmpp-client._tcp." + ProcessCluster.DOMAIN + " has no SRV record");

        zone.publish(expected());
        awaitFirstCause(node, HEALTHY);
        assertEquals(
                0,
                ask(node, "dns", "check").exit(),
                () -> ask(node, "dns", "check").text());

        zone.publish(expected().stream()
                .map(line -> line.startsWith("_xmpp-component")
                        ? line.replace(" " + node.componentPort() + " ", " " + node.clientPort() + " ")
                        : line)
                .toList());
        awaitFirstCause(node, "names port " + node.clientPort() + ", which should be " + node.componentPort());
        zone.publish(expected());

        String secret = cluster.addBridge("cb1");
        String others = cluster.addBridge("cb3");
        String jid = "cb1." + ProcessCluster.DOMAIN;
        try {
            closing.add(TestComponent.connect(cluster.components(1), jid, others));
            throw new AssertionError("the secret of another call bridge was accepted");
        } catch (IOException refused) {
            awaitFirstCause(node, "cb3");
        }

        TestComponent bridge = closing.add(TestComponent.connect(cluster.components(1), jid, secret));
        awaitFirstCause(node, HEALTHY);
        String before = node.command("xmpp", "sessions", jid);
        String way = ask(node, "probe", "callbridge", "cb1").text();
        for (int i = 1; i <= 3; i++) {
            assertTrue(way.contains("From node" + i + ":\n"), way);
        }
        assertTrue(way.contains(" opens a stream for " + jid), way);
        assertTrue(way.contains("SUCCESS: the round trip to the leader took "), way);
        assertTrue(!way.contains(secret), "no secret is shown");
        assertEquals(before, node.command("xmpp", "sessions", jid), "the call bridge is connected as before");
        assertTrue(bridge.open());

        cluster.node(2).kill();
        awaitFirstCause(node, "the node node2 ");
        answersInTime(node);
        assertFoundByItsLock(cluster.node(3));
        cluster.node(3).kill();
        awaitFirstCause(node, "this node has no quorum and refuses connections: 1 of 3 nodes are reachable");
        assertEquals(1, ask(node, "xmpp", "doctor").exit());
        answersInTime(node);
    }
}
