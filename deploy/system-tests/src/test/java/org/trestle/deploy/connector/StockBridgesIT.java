package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.bridge.ResumingUser;
import org.trestle.deploy.proxy.ClusterHaproxy;
import org.trestle.deploy.proxy.ExampleKeepalived;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.DomainCertificate;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;

/**
 * Bridges in four libraries host a call each. They know one address, and keep the reconnection of their libraries. Each program keeps its
 * participants in memory, and passes every message on to all of them. It also sends them five ticks per second, unless the ID of the last
 * message ends in "/quiet". Its arguments are its domain, its secret, a host and a port.
 */
@Tag("system")
@Tag("alone")
@Timeout(900)
final class StockBridgesIT {
    private static final List<String> BRIDGES = List.of("slixmpp", "twisted", "whack", "xmppjs");
    private static final List<String> USERS = List.of("alice", "bob");
    private static final Pattern CONNECTED = Pattern.compile("component=(\\w+)\\.\\S+ peer=\\S+ connected");
    private static final int PROXY = 4;
    private static final Duration OUTAGE = Duration.ofSeconds(30);

    /** Twisted's fourth attempt comes after about 85 s. */
    private static final Duration RETURN_TIMEOUT = Duration.ofMinutes(3);

    private final TestResources closing = new TestResources();
    private final List<ResumingUser> users = new ArrayList<>();
    private final List<String> departures = new CopyOnWriteArrayList<>();
    private final Map<String, NodeProcess> nodeOfBridge = new ConcurrentHashMap<>();

    /** The recipient and the ID of each received message. */
    private final Set<String> received = ConcurrentHashMap.newKeySet();

    @TempDir
    Path directory;

    private Namespaces network;
    private ProcessCluster cluster;
    private volatile int round;
    private volatile boolean isQuiet;
    private long checkedNanos = System.nanoTime();

    @BeforeEach
    void createMachines() throws Exception {
        Programs.needPythonModule("slixmpp");
        Programs.needPythonModule("twisted.words");
        Programs.need("node", "ip", "nft");
        assumeTrue(
                Files.isDirectory(BeaconProgram.SOURCES.resolve("javascript/node_modules/@xmpp/component")),
                "skipped: @xmpp/component is not installed (npm ci in deploy/system-tests/src/test/javascript)");
        network = closing.add(Namespaces.open());
        cluster = closing.add(ProcessCluster.of(5222, network::address, network::wrapper)
                .withDefaultTimeouts()
                .withCheapJavaUnlessShipped());
        for (NodeProcess node : cluster.nodes()) {
            node.listen(line -> {
                Matcher connected = CONNECTED.matcher(line);
                if (connected.find()) {
                    nodeOfBridge.put(connected.group(1), node);
                }
            });
        }
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void callsContinueWithTheAddressOfOneNode() throws Exception {
        cluster.form();
        beginCalls(network.address(1), network::address);

        String output = restart(cluster.node(1));
        for (String bridge : BRIDGES) {
            assertEquals(
                    bridge.equals("whack") || bridge.equals("twisted"),
                    output.contains(domainOf(bridge) + " reaches no other node"),
                    output);
        }
        restart(cluster.node(2));
        restart(cluster.node(3));
        crashNodesOfBridges();
        loseQuorum();
    }

    @Test
    void callsContinueBehindHaproxy() throws Exception {
        Programs.need("haproxy", "openssl");
        network.add(PROXY);
        DomainCertificate tls = DomainCertificate.create(directory);
        for (NodeProcess node : cluster.nodes()) {
            node.configure(tls.nodeOptions() + ClusterHaproxy.nodeOptions(network.address(PROXY)));
        }
        cluster.form();
        ClusterHaproxy proxy = startHaproxy(tls, "first");
        beginCalls(network.address(PROXY), network::address);

        restartAllWithoutStrandingABridge();
        nodeOfBridge.clear();
        proxy.close();
        startHaproxy(tls, "second");
        assertCallsContinue("the restart of HAProxy");
        assertEquals(Set.copyOf(BRIDGES), nodeOfBridge.keySet());
        crashNodesOfBridges();
        loseQuorum();
    }

    @Test
    void callsContinueAtAFloatingAddress() throws Exception {
        Programs.need("keepalived", "ss", "unshare");
        cluster.nodes().forEach(NodeProcess::listenOnAllAddresses);
        cluster.form();
        List<ExampleKeepalived> routers = new ArrayList<>();
        for (int machine = 1; machine <= 3; machine++) {
            routers.add(closing.add(new ExampleKeepalived(network, machine, directory)));
        }
        routers.forEach(ExampleKeepalived::awaitEligible);
        routers.forEach(ExampleKeepalived::awaitOwnAddress);
        IntFunction<String> floating = machine -> ExampleKeepalived.address(network, machine);
        beginCalls(floating.apply(1), floating);

        // A bridge that only answers is the hardest case, because Whack then writes nothing that could fail.
        isQuiet = true;
        assertCallsContinue("the end of the ticks");
        String drained = cluster.node(1).command("node", "drain", "--wait", "45");
        assertTrue(drained.contains("empty: stop it now"), drained);
        assertCallsContinue("the drain of node1");
        isQuiet = false;
        assertCallsContinue("the return of the ticks");

        restartAllWithoutStrandingABridge();
        crashNodesOfBridges();
        loseQuorum();
    }

    private ClusterHaproxy startHaproxy(DomainCertificate tls, String name) throws IOException {
        return closing.add(new ClusterHaproxy(network, PROXY, tls, Files.createDirectory(directory.resolve(name))));
    }

    private void beginCalls(String hostOfBridges, IntFunction<String> hostOfUsers) throws IOException {
        for (String bridge : BRIDGES) {
            startProgram(bridge, hostOfBridges);
        }
        await("the bridges connect", () -> nodeOfBridge.size() == BRIDGES.size());
        List<InetSocketAddress> nodes = new ArrayList<>(Stream.of(1, 2, 3)
                .map(number -> new InetSocketAddress(hostOfUsers.apply(number), 5222))
                .toList());
        for (String name : USERS) {
            cluster.addUser(name, name);
            ResumingUser user = closing.add(new ResumingUser(
                    name + "@" + ProcessCluster.DOMAIN,
                    name,
                    List.copyOf(nodes),
                    id -> received.add(name + " " + id),
                    incident -> {
                        if (incident.endsWith("has left")) {
                            departures.add(incident);
                        }
                    }));
            await(name + " logs in", () -> nodes.stream().anyMatch(user::isConnectedTo));
            BRIDGES.forEach(bridge -> user.join("call@" + domainOf(bridge)));
            users.add(user);
            Collections.rotate(nodes, 1);
        }
        ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
        closing.add(sender::shutdownNow);
        var _ = sender.scheduleWithFixedDelay(this::sendMessages, 0, 1, TimeUnit.SECONDS);
        assertCallsContinue("the start");
    }

    private void startProgram(String bridge, String host) throws IOException {
        List<String> command = new ArrayList<>(
                switch (bridge) {
                    case "whack" -> BeaconProgram.java(WhackStockBridge.class);
                    case "xmppjs" -> List.of("node", source("javascript/stock-bridge.mjs"));
                    default -> List.of(Programs.PYTHON, source("python/stock_" + bridge + ".py"));
                });
        command.addAll(List.of(domainOf(bridge), cluster.addBridge(bridge), host, "5223"));
        closing.add(start(command, bridge)::destroyForcibly);
    }

    private static String source(String file) {
        return BeaconProgram.SOURCES.resolve(file).toString();
    }

    private Process start(List<String> command, String log) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(log + ".log").toFile())
                .start();
    }

    private static String domainOf(String bridge) {
        return bridge + "." + ProcessCluster.DOMAIN;
    }

    private String messageId(String sender, String bridge) {
        return sender + "/" + bridge + "/" + round + (isQuiet ? "/quiet" : "");
    }

    private void sendMessages() {
        for (int user = 0; user < USERS.size(); user++) {
            for (String bridge : BRIDGES) {
                users.get(user).send("call@" + domainOf(bridge), messageId(USERS.get(user), bridge));
            }
        }
    }

    private void restartAllWithoutStrandingABridge() throws Exception {
        for (NodeProcess node : cluster.nodes()) {
            String output = restart(node);
            assertFalse(output.contains("reaches no other node"), output);
        }
    }

    /** Runs {@code trestle node restart} with this test as the service manager, and returns its output. */
    private String restart(NodeProcess node) throws Exception {
        String program = NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString();
        String data = node.directory().toString();
        Process command = start(
                List.of(program, "node", "restart", "--node", data, "--command", "kill " + node.pid()), "restart");
        closing.add(command::destroyForcibly);
        await(node + " stops", () -> !node.alive() || !command.isAlive());
        assertFalse(node.alive(), () -> log("restart"));
        node.start();
        assertEquals(0, command.waitFor(), () -> log("restart"));
        String output = log("restart");
        System.out.println(output);
        assertTrue(output.contains("has lost no service") && output.contains("SUCCESS"), output);
        assertFalse(output.contains(", and serves"), output);
        assertCallsContinue("the restart of " + node);
        return output;
    }

    /** Each bridge loses its node once. The node starts again at once, as with its service. */
    private void crashNodesOfBridges() throws Exception {
        Set<String> remaining = new HashSet<>(BRIDGES);
        while (!remaining.isEmpty()) {
            NodeProcess node = nodeOfBridge.get(remaining.iterator().next());
            remaining.removeIf(bridge -> nodeOfBridge.get(bridge) == node);
            node.kill();
            node.start();
            node.awaitConsole();
            cluster.awaitHealthy();
            assertCallsContinue("the crash of " + node);
        }
    }

    private void loseQuorum() throws Exception {
        for (int machine = 2; machine <= 3; machine++) {
            network.reject(machine, cluster.node(machine).clusterPort());
        }
        await("no node serves", () -> cluster.nodes().stream().noneMatch(NodeProcess::listens));
        Thread.sleep(OUTAGE); // This is the length of the fault, and no wait for an event.
        for (int machine = 2; machine <= 3; machine++) {
            network.accept(machine);
        }
        cluster.awaitHealthy();
        assertCallsContinue("30 s without a quorum");
    }

    /** Checks that the users, the bridges and the cluster all have the calls: new messages arrive, and nobody has left. */
    private void assertCallsContinue(String stage) {
        round++;
        Supplier<List<String>> missing = () -> BRIDGES.stream()
                .flatMap(bridge -> USERS.stream().map(sender -> messageId(sender, bridge)))
                .flatMap(id -> USERS.stream().map(recipient -> recipient + " " + id))
                .filter(each -> !received.contains(each))
                .toList();
        Await.untilTrue(
                RETURN_TIMEOUT,
                () -> stage + ": these arrive: " + missing.get() + state(),
                () -> !departures.isEmpty() || missing.get().isEmpty());
        assertEquals(List.of(), departures, () -> stage + state());
        for (String bridge : BRIDGES) {
            String status = cluster.node(1).command("xmpp", "callbridge", "status", bridge, "--json");
            assertTrue(status.contains("\"calls\":1,\"participants\":" + USERS.size()), stage + ": " + status);
        }
        long now = System.nanoTime();
        System.out.println("measured: " + stage + " took "
                + Duration.ofNanos(now - checkedNanos).toSeconds() + " s");
        checkedNanos = now;
    }

    private void await(String goal, Supplier<Boolean> condition) {
        Await.untilTrue(RETURN_TIMEOUT, () -> goal + state(), condition);
    }

    private String state() {
        StringBuilder state = new StringBuilder("\n" + nodeOfBridge);
        for (NodeProcess node : cluster.nodes()) {
            node.logged("component=|call bridge|\\." + ProcessCluster.DOMAIN + " (has|did)|moved")
                    .forEach(
                            line -> state.append('\n').append(node).append(": ").append(line));
        }
        BRIDGES.forEach(bridge -> state.append('\n').append(log(bridge)));
        return state.toString();
    }

    /** Returns the end of a program's output. */
    private String log(String name) {
        try {
            String all = Files.readString(directory.resolve(name + ".log"));
            return all.substring(Math.max(0, all.length() - 4000));
        } catch (IOException unreadable) {
            return unreadable.toString();
        }
    }
}
