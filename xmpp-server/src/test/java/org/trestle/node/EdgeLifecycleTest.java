package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.node.EdgeFixture.assertContains;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.edge.TestEdge;
import org.trestle.edge.protocol.EnrollmentToken;
import org.trestle.node.EdgeFixture.Relay;
import org.trestle.server.Wire;
import org.trestle.turn.probe.AllocationProbe;
import org.trestle.turn.probe.ProbeTarget;

/** Adds, drains, restarts and removes real edges on a real node. */
@Tag("slow")
final class EdgeLifecycleTest {
    @TempDir
    static Path directory;

    private static EdgeFixture node;

    private TestEdge edge;

    @BeforeAll
    static void startNode() throws Exception {
        node = new EdgeFixture(directory);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @BeforeEach
    void startEdge() throws Exception {
        edge = new TestEdge(directory, "");
    }

    @AfterEach
    void removeEdges() throws Exception {
        node.output("edge remove dmz");
        node.output("edge remove other");
        edge.close();
    }

    private static String add(String name, TestEdge at, EnrollmentToken token) {
        return "edge add " + name + " " + at.inner() + ":" + TestEdge.TUNNEL + " " + token.encode();
    }

    private static String diagnosis() throws IOException {
        return node.output("xmpp doctor").lines().findFirst().orElse("");
    }

    private static AllocationProbe.Result allocate(TestEdge at, Relay relay) {
        return new AllocationProbe(new SecureRandom())
                .run(new ProbeTarget("edge", at.outside(TestEdge.TURN), ProbeTarget.Protocol.TCP), relay.login());
    }

    @Test
    void aFailedEnrollmentNamesItsCauseAndChangesNothing() throws Exception {
        EnrollmentToken ofAnotherEdge = EnrollmentToken.create("00".repeat(32), new SecureRandom());
        assertContains("wrong key", node.expect(1, add("dmz", edge, ofAnotherEdge)));
        assertContains(
                "is refused",
                node.expect(
                        1,
                        "edge add dmz " + edge.outer() + ":" + TestEdge.TUNNEL + " "
                                + edge.token().encode()));
        assertContains("No edge is enrolled", node.run("edge status"));

        node.add("dmz", edge);
        assertContains("already been used", node.expect(1, add("dmz", edge, edge.token())));
        assertContains("is enrolled", node.run("edge log dmz") + node.run(add("dmz", edge, edge.reset(Instant.now()))));
        TestEdge.eventually(
                "the edge serves again", () -> node.output("edge status").contains("up, 0 clients"));
    }

    @Test
    void theDoctorNamesAStoppedEdgeAndTheNodeDialsItAgain() throws Exception {
        node.add("dmz", edge);
        edge.close();
        TestEdge.eventually(
                "the doctor names the cause",
                () -> diagnosis().matches("FAILURE: outside clients cannot connect: the tunnel .* is refused.*"));
        node.expect(2, "edge status --check");

        edge.start();
        edge.awaitPorts(true);
        try (Wire client = EdgeFixture.login(edge.outside(TestEdge.CLIENT), "again")) {
            assertTrue(
                    allocate(edge, EdgeFixture.relays(client).get(0)).allocated(),
                    "the restarted edge has its keys again");
        }
    }

    @Test
    void theRelaysOfEdgesSufficeWithoutThoseOfTheNodes() throws Exception {
        node.add("dmz", edge);
        node.run("turn disable");
        try (Wire inside = node.loginInside("no-relay")) {
            assertEquals(
                    List.of(edge.inner()),
                    EdgeFixture.relays(inside).stream().map(Relay::host).toList());
            node.run("xmpp doctor");
        } finally {
            node.run("turn enable");
        }
    }

    @Test
    void bothEndsResetTheClientsWhenTheNetworkBetweenThemDropsEverything() throws Exception {
        try (TestEdge remote = new TestEdge(directory, "edge.timeout = 3 s");
                FreezingProxy network = new FreezingProxy(remote.tunnel())) {
            node.run("edge add other 127.0.0.1:" + network.port() + " "
                    + remote.token().encode());
            remote.awaitPorts(true);
            try (Wire client = EdgeFixture.login(remote.outside(TestEdge.CLIENT), "cut-off")) {
                network.freeze();

                TestEdge.assertClosed(client.socket());
                TestEdge.eventually(
                        "the node has ended the session",
                        () -> !node.run("xmpp sessions").contains("cut-off"));
                assertContains("timed out", node.run("edge status"));
            }
        }
    }

    @Test
    void anEdgeRefusesConnectionsWhileNoNodeServes() throws Exception {
        node.add("dmz", edge);
        node.run("xmpp disable");
        try {
            edge.awaitPorts(false);
            assertContains("has no serving node", diagnosis());
        } finally {
            node.run("xmpp enable");
        }
        edge.awaitPorts(true);
    }

    @Test
    void aDrainedEdgeKeepsItsClientsWhichAreOfferedTheOtherEdge() throws Exception {
        try (TestEdge other = new TestEdge(directory, "")) {
            node.add("dmz", edge);
            node.add("other", other);
            try (Wire client = EdgeFixture.login(edge.outside(TestEdge.CLIENT), "drain")) {
                Relay first = EdgeFixture.relays(client).get(0);
                assertTrue(allocate(other, first).refusesLogin(), "the edges have different keys");

                assertContains("still has 1 client", node.run("edge drain dmz"));
                edge.awaitPorts(false);
                client.upTo("action='delete' host='" + edge.outer() + "'");
                assertEquals(508, allocate(edge, first).code());
                assertEquals(
                        Set.of(other.outer()),
                        EdgeFixture.relays(client).stream().map(Relay::host).collect(Collectors.toSet()));
                assertContains("edge dmz is draining", node.output("xmpp alarms"));

                node.run("edge undrain dmz");
                edge.awaitPorts(true);
                assertTrue(allocate(edge, first).allocated());
            }
        }
    }

    @Test
    void removingAnEdgeClosesItsClientsAndVoidsItsCredentials() throws Exception {
        node.add("dmz", edge);
        try (Wire outside = EdgeFixture.login(edge.outside(TestEdge.CLIENT), "removed");
                Wire inside = node.loginInside("stays")) {
            Relay relay = EdgeFixture.relays(outside).get(0);

            node.run("edge remove dmz");

            TestEdge.assertClosed(outside.socket());
            edge.awaitPorts(false);
            assertTrue(allocate(edge, relay).refusesLogin());
            assertFalse(EdgeFixture.relays(inside).stream()
                    .anyMatch(offered -> offered.host().equals(edge.inner())));
        }
    }
}
