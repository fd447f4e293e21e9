package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.node.NodeUnderTest.until;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.DiskCondition;
import org.trestle.net.http.HttpRouteResponse;

/** Takes one real node through its own states, and compares all that a monitoring system can read with a table. */
@Tag("slow")
final class MonitoredStatesTest {
    private static final String READY = "ok";
    private static final String NOT_JOINED = "has not joined a cluster";
    private static final String NO_QUORUM = "has no quorum";
    private static final String QUORUM_LOST = "xmppClusterQuorumLost";

    private final List<NodeUnderTest> nodes = new ArrayList<>();
    private NodeUnderTest node;
    private NodeUnderTest second;
    private NodeUnderTest third;
    private LoopbackDnsServer dns;
    private ServerSocket foreignListener;

    @TempDir
    Path place;

    /**
     * @param enter leads to this state from the one in the row before
     * @param ready a part of the answer of {@code /health/ready}
     * @param alarm the type of an alarm that must be active, or an empty string
     * @param cause a part of the doctor's report if that must fail, or an empty string
     */
    private record State(
            String name,
            Executable enter,
            String ready,
            boolean isMember,
            boolean hasQuorum,
            String alarm,
            String cause) {}

    private List<State> states() {
        return List.of(
                new State("without a domain", this::startFirst, "no domain", false, true, "", "Domain not configured"),
                new State("stand-alone", this::setUpDomain, READY, false, true, "", ""),
                new State("a member", this::formCluster, READY, true, true, "", ""),
                new State(
                        "draining",
                        () -> node.run("node drain"),
                        "draining",
                        false,
                        true,
                        "xmppClusterPeerDraining",
                        ""),
                new State(
                        "unable to open its client port",
                        this::occupyClientPort,
                        "ports are not open",
                        false,
                        true,
                        "backgroundTaskFailing",
                        "ports are not open"),
                new State("redirecting clients", this::redirectClients, "draining", false, true, "", ""),
                new State(
                        "disabled",
                        () -> node.run("xmpp disable"),
                        "disabled",
                        false,
                        true,
                        "xmppDisabled",
                        "disabled"),
                new State("enabled again", () -> node.run("xmpp enable"), READY, true, true, "", ""),
                new State(
                        "with a stalled disk",
                        this::stallDisk,
                        "disk makes no progress",
                        false,
                        false,
                        "diskStalled",
                        "its disk"),
                new State("with a working disk again", this::repairDisk, READY, true, true, "", ""),
                new State("fenced", this::stopOthers, NO_QUORUM, false, false, QUORUM_LOST, NO_QUORUM),
                new State("restarted alone", this::restart, NO_QUORUM, false, false, QUORUM_LOST, NO_QUORUM),
                new State("not loaded", this::forgetCommits, NO_QUORUM, false, false, QUORUM_LOST, NO_QUORUM),
                new State("removed", this::remove, NO_QUORUM, false, false, QUORUM_LOST, "removed"),
                new State(
                        "after leaving",
                        () -> node.run("xmpp cluster disable"),
                        "disabled",
                        false,
                        true,
                        "xmppDisabled",
                        "disabled"),
                new State(
                        "not yet joined",
                        this::awaitPeers,
                        NOT_JOINED,
                        false,
                        false,
                        QUORUM_LOST,
                        "waits for its cluster"));
    }

    @TestFactory
    Stream<DynamicTest> everyReadingIsRight() {
        return states().stream()
                .map(state -> DynamicTest.dynamicTest(state.name(), () -> {
                    state.enter().execute();
                    check(state);
                }));
    }

    private void check(State state) throws Exception {
        boolean isReady = state.ready().equals(READY);
        // The ports follow the state on another thread.
        until(
                "the client port follows",
                () -> !isReady || node.get("/health/ready").status().code() == 200);
        assertEquals(200, node.get("/health/live").status().code());
        HttpRouteResponse ready = node.get("/health/ready");
        assertEquals(isReady ? 200 : 503, ready.status().code());
        assertContains(state.ready(), NodeUnderTest.text(ready));
        assertEquals(
                state.isMember() ? 200 : 503,
                node.get("/health/member").status().code());
        if (isReady) {
            new Socket("127.0.0.1", node.clientPort).close();
        }

        assertEquals(isReady ? 0 : 2, node.attempt("xmpp status --check").exit());
        for (String line : List.of("xmpp cluster status --check", "status --check")) {
            assertEquals(state.hasQuorum() ? 0 : 2, node.attempt(line).exit(), line);
        }

        Map<String, Double> metrics = metrics();
        assertEquals(isReady ? 1 : 0, metrics.get("xmpp_ready"));
        assertEquals(state.hasQuorum() ? 1 : 0, metrics.get("cluster_has_quorum"));
        assertTrue(state.hasQuorum() || metrics.get("cluster_is_leader") + metrics.get("cluster_has_leader") == 0);
        assertEquals(state.alarm().equals(QUORUM_LOST), metrics.get("cluster_failure_tolerance") < 0);
        assertEquals(state.alarm().equals(QUORUM_LOST) ? 1 : 0, metrics.get(alarm(QUORUM_LOST)));
        assertTrue(state.alarm().isEmpty() || metrics.get(alarm(state.alarm())) > 0, state.alarm());
        for (String ofState : List.of("backup_age_seconds", "store_complete", "cluster_state_bytes")) {
            assertEquals(node.node().cluster().isLoaded(), metrics.containsKey(ofState), ofState);
        }

        NodeUnderTest.Result doctor = node.attempt("xmpp doctor");
        assertEquals(state.cause().isEmpty() ? 0 : 1, doctor.exit(), doctor.text());
        assertContains(state.cause(), doctor.text());
    }

    private static String alarm(String type) {
        return "alarms_active{type=\"" + type + "\"}";
    }

    private Map<String, Double> metrics() throws Exception {
        HttpRouteResponse response = node.get("/metrics");
        assertEquals(200, response.status().code());
        return NodeUnderTest.text(response)
                .lines()
                .filter(line -> !line.startsWith("#"))
                .collect(Collectors.toMap(
                        line -> line.substring(0, line.lastIndexOf(' ')),
                        line -> Double.valueOf(
                                line.substring(line.lastIndexOf(' ') + 1).replace("Inf", "Infinity"))));
    }

    private NodeUnderTest start(String name, String... options) throws Exception {
        NodeUnderTest fresh = new NodeUnderTest(place, name, new HashMap<>());
        nodes.add(fresh);
        for (String option : options) {
            fresh.with(option.replace("OWN_PORT", String.valueOf(fresh.clusterPort)));
        }
        dns.useOn(fresh.start());
        return fresh;
    }

    private void startFirst() throws Exception {
        dns = new LoopbackDnsServer();
        node = start("n1").awaitServing();
    }

    private void setUpDomain() throws IOException {
        node.run("xmpp domain example.com");
        node.run("xmpp user add alice");
        publishRecords();
    }

    private void formCluster() throws Exception {
        node.run("xmpp cluster initialize");
        second = start("n2").awaitServing();
        second.join(node);
        third = start("n3").awaitServing();
        third.join(node);
        publishRecords();
    }

    /** The doctor fails in every state unless DNS leads to the nodes. */
    private void publishRecords() throws IOException {
        dns.publish(node.run("dns expected"));
        node.run("dns flush");
    }

    private void occupyClientPort() throws Exception {
        until("the drain has closed the port", () -> {
            try {
                foreignListener = new ServerSocket(node.clientPort, 1, InetAddress.getLoopbackAddress());
                return true;
            } catch (BindException stillOpen) {
                return false;
            }
        });
        node.attempt("node undrain");
        until("the alarm is raised", () -> metrics().get(alarm("backgroundTaskFailing")) > 0);
    }

    private void redirectClients() throws Exception {
        foreignListener.close();
        until("the port opens", () -> node.get("/health/ready").status().code() == 200);
        node.run("xmpp drain other.example.com");
    }

    private void stallDisk() throws Exception {
        node.node().cluster().diskCondition(DiskCondition.STALLED, node.data);
        until("the node withdraws", () -> !node.node().cluster().serving());
    }

    private void repairDisk() throws Exception {
        node.node().cluster().diskCondition(DiskCondition.HEALTHY, node.data);
        until("the node serves", () -> node.node().cluster().serving());
    }

    private void stopOthers() throws Exception {
        second.close();
        third.close();
        until("the node is fenced", () -> !node.node().cluster().serving());
    }

    private void restart() throws Exception {
        node.close();
        node.start();
        assertTrue(node.node().cluster().isLoaded());
    }

    private void forgetCommits() throws Exception {
        node.close();
        Files.delete(node.data.resolve("cluster/log/history"));
        node.start();
        assertFalse(node.node().cluster().isLoaded());
    }

    private void remove() throws Exception {
        node.close();
        second.start();
        third.start().awaitServing();
        third.run("xmpp cluster remove n1 --force");
        node.start();
        until(
                "the node learns of its removal",
                () -> node.node().cluster().status().notice() != null);
    }

    private void awaitPeers() throws Exception {
        nodes.forEach(NodeUnderTest::close);
        Path secret = Files.writeString(place.resolve("secret"), "0123456789abcdef0123456789abcdef0123456789abcdef");
        foreignListener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        node = start(
                "n4",
                "cluster.peers = [\"127.0.0.1:OWN_PORT\", \"127.0.0.1:" + foreignListener.getLocalPort() + "\"]",
                "cluster.secret-file = \"" + secret + "\"");
    }

    @AfterEach
    void stop() throws IOException {
        nodes.forEach(NodeUnderTest::close);
        dns.close();
        foreignListener.close();
    }
}
