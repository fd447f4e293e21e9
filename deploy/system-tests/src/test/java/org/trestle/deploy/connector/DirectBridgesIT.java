package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.bridge.ResumingUser;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.DomainCertificate;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RestartTraffic;
import org.trestle.deploy.support.client.TestComponent;

/**
 * Bridges in three libraries host a call each, with one connection to port 5223 and no connector. Each program keeps its participants in
 * memory, passes every message on to all of them, and sends them ten numbered ticks per second. It keeps its output while it is
 * offline, and resends nothing. Its arguments are its domain, the file from which it reads its secret at each login, and the nodes.
 */
@Tag("system")
@Tag("alone")
final class DirectBridgesIT {
    private static final List<String> BRIDGES = List.of("slixmpp", "whack", "xmppjs");
    private static final List<String> USERS = List.of("alice", "bob", "carol");
    private static final Pattern CONNECTED = Pattern.compile("component=(\\w+)\\.\\S+ peer=\\S+ connected");

    /** Less than the grace period. */
    private static final Duration AT_ONCE = Duration.ofSeconds(5);

    private final TestResources closing = new TestResources();
    private final List<ResumingUser> users = new ArrayList<>();
    private final List<Process> programs = new ArrayList<>();
    private final List<String> incidents = new CopyOnWriteArrayList<>();
    private final Map<String, NodeProcess> nodeOfBridge = new ConcurrentHashMap<>();

    /** The numbers that each user has received, by the user, the bridge and the sender. */
    private final Map<String, Set<Integer>> received = new ConcurrentHashMap<>();

    /** The number of each flow up to which its messages have been checked. */
    private final Map<String, Integer> checked = new ConcurrentHashMap<>();

    @TempDir
    Path directory;

    private ProcessCluster cluster;
    private volatile int sent;
    private volatile boolean isQuiet;

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    @Timeout(600)
    void callsOutlastARollingRestartARotationAndACrash() throws Exception {
        start();
        assertCallsContinue("the start", false);

        assertEquals(BRIDGES, bridgesOn(cluster.node(1)));
        drainWithTlsBridge(cluster.node(1));
        for (NodeProcess node : cluster.nodes()) {
            // The first node is drained already, and the second one is stopped without a drain.
            if (node == cluster.node(3)) {
                RestartTraffic.drain(node);
            }
            node.stop();
            restart(node);
            assertCallsContinue("the restart of " + node.name(), true);
        }

        rotateSecrets();
        assertCallsContinue("the rotation", true);

        Set<String> remaining = new HashSet<>(BRIDGES);
        while (!remaining.isEmpty()) {
            NodeProcess node = nodeOfBridge.get(remaining.iterator().next());
            bridgesOn(node).forEach(remaining::remove);
            node.kill();
            await("the bridges leave the crashed node", () -> bridgesOn(node).isEmpty());
            restart(node);
            assertCallsContinue("the crash of " + node.name(), false);
        }

        // A program that dies with unread input resets its connection, and then gets the grace period.
        isQuiet = true;
        await(
                "the bridges have read all messages",
                () -> received.keySet().stream()
                        .filter(flow -> USERS.stream().anyMatch(user -> flow.endsWith("/" + user)))
                        .allMatch(flow -> latest(flow) == sent));
        programs.forEach(Process::destroyForcibly);
        Await.untilTrue(
                AT_ONCE,
                () -> "each user learns that all occupants have left: " + incidents,
                () -> incidents.stream()
                                .filter(each -> each.endsWith("has left"))
                                .count()
                        == (long) USERS.size() * USERS.size() * BRIDGES.size());
    }

    private void start() throws Exception {
        Programs.needPythonModule("slixmpp");
        Programs.need("node");
        assumeTrue(
                Files.isDirectory(BeaconProgram.SOURCES.resolve("javascript/node_modules/@xmpp/component")),
                "skipped: @xmpp/component is not installed (npm ci in deploy/system-tests/src/test/javascript)");
        cluster = closing.add(ProcessCluster.onLoopback().withDefaultTimeouts().withCheapJavaUnlessShipped());
        DomainCertificate certificate = DomainCertificate.create(directory);
        for (NodeProcess node : cluster.nodes()) {
            node.configure(certificate.nodeOptions() + "trestle.node.public-name = " + domainOf(node.name()));
            node.listen(line -> {
                Matcher connected = CONNECTED.matcher(line);
                if (connected.find() && BRIDGES.contains(connected.group(1))) {
                    nodeOfBridge.put(connected.group(1), node);
                }
            });
        }
        cluster.form();
        for (String bridge : BRIDGES) {
            Files.writeString(directory.resolve(bridge), cluster.addBridge(bridge));
            startProgram(bridge);
        }
        List<InetSocketAddress> nodes = new ArrayList<>(cluster.nodes().stream()
                .map(node -> new InetSocketAddress(node.address(), node.clientPort()))
                .toList());
        await("the bridges connect", () -> nodeOfBridge.size() == BRIDGES.size());
        for (String name : USERS) {
            cluster.addUser(name, name);
            ResumingUser user = closing.add(new ResumingUser(
                    name + "@" + ProcessCluster.DOMAIN, name, nodes, id -> record(name, id), incidents::add));
            await(name + " logs in", () -> nodes.stream().anyMatch(user::isConnectedTo));
            BRIDGES.forEach(bridge -> user.join("call@" + domainOf(bridge)));
            users.add(user);
            Collections.rotate(nodes, 1);
        }
        ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
        closing.add(sender::shutdownNow);
        sender.scheduleWithFixedDelay(this::sendMessages, 0, 200, TimeUnit.MILLISECONDS);
    }

    /** A further bridge uses TLS, and must be redirected to a name that the certificate has. It lacks the nodes' addresses. */
    private void drainWithTlsBridge(NodeProcess node) throws Exception {
        String secret = cluster.addBridge("secure");
        try (TestComponent spare = TestComponent.connect(cluster.components(3), domainOf("secure"), secret);
                TestComponent secure = TestComponent.connect(
                        new DirectTls("xmpp-client").createSocket(),
                        cluster.components(1),
                        domainOf("secure"),
                        secret)) {
            RestartTraffic.drain(node);
            String error = secure.awaitEnd(Await.TIMEOUT);
            assertTrue(
                    error.matches("see-other-host: node[23]\\.trestle\\.test:" + node.componentPort() + ".*"), error);
            assertTrue(spare.open());
        }
    }

    private void startProgram(String bridge) throws IOException {
        List<String> command = new ArrayList<>(
                switch (bridge) {
                    case "slixmpp" ->
                        List.of(
                                Programs.PYTHON,
                                BeaconProgram.SOURCES
                                        .resolve("python/direct_bridge.py")
                                        .toString());
                    case "xmppjs" ->
                        List.of(
                                "node",
                                BeaconProgram.SOURCES
                                        .resolve("javascript/direct-bridge.mjs")
                                        .toString());
                    default -> BeaconProgram.java(WhackDirectBridge.class);
                });
        command.addAll(List.of(domainOf(bridge), directory.resolve(bridge).toString()));
        cluster.nodes().forEach(node -> command.add(node.address() + ":" + node.componentPort()));
        Process program = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve("programs.log").toFile()))
                .start();
        programs.add(program);
        closing.add(program::destroyForcibly);
    }

    private static String domainOf(String bridge) {
        return bridge + "." + ProcessCluster.DOMAIN;
    }

    private void sendMessages() {
        if (isQuiet) {
            return;
        }
        sent++;
        for (int user = 0; user < USERS.size(); user++) {
            for (String bridge : BRIDGES) {
                users.get(user).send("call@" + domainOf(bridge), domainOf(bridge) + "/" + USERS.get(user) + "/" + sent);
            }
        }
    }

    private void record(String user, String id) {
        int slash = id.lastIndexOf('/');
        received.computeIfAbsent(user + " from " + id.substring(0, slash), flow -> ConcurrentHashMap.newKeySet())
                .add(Integer.valueOf(id.substring(slash + 1)));
    }

    private List<String> bridgesOn(NodeProcess node) {
        return BRIDGES.stream().filter(each -> nodeOfBridge.get(each) == node).toList();
    }

    private void restart(NodeProcess node) throws IOException {
        node.start();
        node.awaitConsole();
        cluster.awaitHealthy();
    }

    private void rotateSecrets() throws IOException {
        nodeOfBridge.clear();
        for (String bridge : BRIDGES) {
            Path file = Files.writeString(directory.resolve(bridge + ".new"), "the-second-secret-of-" + bridge);
            cluster.node(1).command("xmpp", "callbridge", "rotate-secret", bridge, "--secret-file", file.toString());
            Files.writeString(directory.resolve(bridge), Files.readString(file));
            cluster.node(1).command("xmpp", "callbridge", "retire-secret", bridge, "--force");
        }
        await("the bridges log in with their new secrets", () -> nodeOfBridge.size() == BRIDGES.size());
    }

    /** Waits until every flow has advanced by ten messages, and checks those since the previous call. */
    private void assertCallsContinue(String stage, boolean isLossless) {
        int flows = USERS.size() * BRIDGES.size() * (USERS.size() + 1);
        await(stage + ": all " + flows + " flows begin", () -> received.size() == flows);
        Map<String, Integer> before = new ConcurrentHashMap<>();
        received.keySet().forEach(flow -> before.put(flow, latest(flow)));
        await(
                stage + ": all flows continue",
                () -> before.keySet().stream().allMatch(flow -> latest(flow) >= before.get(flow) + 10));
        // A bridge that has just returned still sends its backlog, so the check reaches up to the newest message.
        before.keySet().forEach(flow -> before.put(flow, latest(flow)));
        Supplier<List<String>> missing = () -> before.keySet().stream()
                .flatMap(flow -> IntStream.rangeClosed(
                                checked.getOrDefault(flow, before.get(flow)) + 1, before.get(flow))
                        .filter(number -> !received.get(flow).contains(number))
                        .mapToObj(number -> flow + " " + number))
                .sorted()
                .toList();
        if (isLossless) {
            Await.untilTrue(
                    AT_ONCE,
                    () -> stage + ": these messages arrive: " + missing.get() + incidents + programLog(),
                    () -> missing.get().isEmpty());
        }
        System.out.println("measured: " + stage + ": " + missing.get().size() + " messages lost");
        checked.putAll(before);
        assertEquals(List.of(), incidents, stage);
        assertTrue(programs.stream().allMatch(Process::isAlive), this::programLog);
    }

    private int latest(String flow) {
        return Collections.max(received.get(flow));
    }

    private void await(String goal, Supplier<Boolean> condition) {
        Await.untilTrue(Await.TIMEOUT, () -> goal + "; " + incidents + " " + nodeOfBridge + programLog(), condition);
    }

    private String programLog() {
        try {
            return "\n" + Files.readString(directory.resolve("programs.log"));
        } catch (IOException unreadable) {
            return unreadable.toString();
        }
    }
}
