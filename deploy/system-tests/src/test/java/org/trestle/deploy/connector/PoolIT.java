package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClientTransport;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;
import org.trestle.deploy.connector.RoomServiceCalls.Activity;
import org.trestle.deploy.connector.RoomServiceCalls.Pause;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestClient;

/**
 * Runs pools of three instances, each of which shares its machine with a connector and a node. The nodes have the shipped Java options
 * and the default timeouts. The input of the programs, and not the cluster's own status, shows which instance has a call.
 */
@Tag("system")
@Tag("alone")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class PoolIT {
    private static final String ROOMS = "rooms";
    private static final String GUESTS = "guests";
    private static final String PHONES = "phones";
    private static final String KEPT_ROOMS = "kept";
    private static final String PASSWORD = "a password that is good";
    private static final int CALLS = 200;

    /** The 1,000 sessions share fewer accounts, because each account costs a key derivation. */
    private static final int ACCOUNTS = 100;

    private static final double MAX_RELATIVE_LOAD = 1.2;

    /** All machines share the cores of one host, where the handover competes with the resumptions of a third of the users. */
    private static final Duration MAX_INSTANCE_PAUSE = Duration.ofSeconds(20);

    /** A connector leaves a silent node after 3 s, and a call that had waited for the lost instance would exceed this time. */
    private static final Duration MAX_NODE_PAUSE = Duration.ofSeconds(6);

    private static final Duration CLIENT_PING_TIMEOUT = Duration.ofSeconds(3);

    private final TestResources closing = new TestResources();
    private final Map<String, String> secrets = new ConcurrentHashMap<>();
    private final List<Machine> machines = new ArrayList<>();
    private final Map<Integer, Machine> hosts = new ConcurrentHashMap<>();
    private final Set<Integer> movedCalls = ConcurrentHashMap.newKeySet();
    private final AtomicInteger receivedJoins = new AtomicInteger();
    private Namespaces network;
    private ProcessCluster cluster;
    private RoomServiceCalls calls;

    @BeforeAll
    void start() throws Exception {
        Programs.need("prosody");
        Programs.needPythonModule("slixmpp");
        network = closing.add(Namespaces.open());
        cluster = closing.add(
                ProcessCluster.of(5222, network::address, network::wrapper).withDefaultTimeouts());
        cluster.nodes().forEach(node -> node.java("-Xmx512m"));
        cluster.form();
        for (String bridge : List.of(ROOMS, GUESTS, PHONES, KEPT_ROOMS)) {
            secrets.put(bridge, cluster.addBridge(bridge));
            callBridge("handover", bridge, "on");
            callBridge("pool", bridge, "on");
        }
        for (int number = 1; number <= 3; number++) {
            machines.add(new Machine(number));
        }
    }

    @AfterAll
    void stop() {
        closing.close();
    }

    @Test
    @Order(1)
    void guestsWhoAskDifferentNodesAtOnceMeetInOneCall() throws Exception {
        try (TestResources programs = new TestResources()) {
            machines.forEach(each -> programs.add(CallGuest.startBridge(
                    network.wrapper(each.number), each.connector, addressOf(GUESTS), secrets.get(GUESTS))));
            machines.forEach(each -> each.awaitState(GUESTS, "active"));
            List<CompletableFuture<CallGuest>> admissions = IntStream.range(0, 9)
                    .mapToObj(i -> inBackground(() -> CallGuest.admit(cluster.node(1 + i % 3))))
                    .toList();
            List<CallGuest> present = new ArrayList<>();
            for (CompletableFuture<CallGuest> admission : admissions) {
                programs.add(admission.get().join(network.address(254), present));
                present.add(admission.get());
            }
            String host = Pattern.compile("(\\S+) at .*calls: 1, participants: 9")
                    .matcher(callBridge("status", GUESTS))
                    .results()
                    .findFirst()
                    .orElseThrow(() -> new AssertionError(callBridge("status", GUESTS)))
                    .group(1);

            String output = callBridge("drain", GUESTS, host, "--move", "--wait", "60s");

            assertTrue(output.contains("participants taken back: 9 of 9"), output);
            programs.add(CallGuest.admit(cluster.node(2)).join(network.address(254), present));
        }
    }

    @Test
    @Order(2)
    void persistentRoomsKeepTheirPasswordsAndBansWhileEmptyAndThroughADrainAndAFailure(@TempDir Path directory)
            throws Exception {
        try (TestResources programs = new TestResources()) {
            List<ProsodyBridge> services = new ArrayList<>();
            for (Machine machine : machines) {
                ProsodyBridge service = programs.add(new ProsodyBridge(
                        directory.resolve(machine.name),
                        machine.connector,
                        addressOf(KEPT_ROOMS),
                        secrets.get(KEPT_ROOMS)));
                service.connect(network.address(machine.number), text -> {});
                services.add(service);
                machine.awaitState(KEPT_ROOMS, "active");
            }
            ProtectedRooms rooms = new ProtectedRooms(
                    programs.add(logIn(1, "ann")), programs.add(logIn(2, "ben")), programs.add(logIn(3, "eve")));
            rooms.create(addressOf(KEPT_ROOMS), 6);
            machines.forEach(each -> each.awaitState(KEPT_ROOMS, "active .*\\(calls: 2,"));
            rooms.leave();
            machines.forEach(each -> each.awaitState(KEPT_ROOMS, "active .*\\(calls: 0,"));
            rooms.verify();

            callBridge("drain", KEPT_ROOMS, machines.get(0).name, "--wait", "60s");
            rooms.verify();

            // The drained instance still has its rooms, with the former password.
            rooms.changePassword();
            callBridge("undrain", KEPT_ROOMS, machines.get(0).name);
            for (int i = 1; i < machines.size(); i++) {
                services.get(i).close();
                machines.get(i).awaitState(KEPT_ROOMS, "disconnected");
            }
            rooms.verify();
        }
    }

    @Test
    @Order(3)
    void jingleCallsStayOnTheirInstanceAndADrainWaitsForThem() throws Exception {
        try (TestResources programs = new TestResources()) {
            cluster.addUser("cy", PASSWORD);
            RawClient user = programs.add(RawClient.tls(cluster.node(2), network.address(254)));
            user.login(ProcessCluster.DOMAIN, "cy", PASSWORD);
            List<JingleGateway> gateways = new ArrayList<>();
            for (Machine machine : machines) {
                InetSocketAddress connector =
                        new InetSocketAddress(network.address(machine.number), machine.connector.componentPort());
                gateways.add(programs.add(new JingleGateway(connector, addressOf(PHONES), secrets.get(PHONES))));
                machine.awaitState(PHONES, "active");
            }
            List<String> lines = IntStream.range(0, 12)
                    .mapToObj(i -> i + "@" + addressOf(PHONES) + "/line")
                    .toList();
            for (String line : lines.subList(0, 6)) {
                gateways.get(0).call(user, line);
            }
            JingleGateway.request(user, "session-accept", lines.subList(0, 6));
            JingleGateway.request(user, "session-initiate", lines.subList(6, 12));
            user.write("<presence to='" + lines.get(6) + "'/>");

            Machine drained = machines.get(0);
            CompletableFuture<String> drain =
                    inBackground(() -> callBridge("drain", PHONES, drained.name, "--wait", "60s"));
            drained.awaitState(PHONES, "draining");
            JingleGateway.request(user, "transport-info", lines);
            assertFalse(drain.isDone(), "the drain has not waited for the running calls");
            user.write("<presence type='unavailable' to='" + lines.get(6) + "'/>");
            JingleGateway.request(user, "session-terminate", lines);
            assertTrue(drain.get().contains("has no calls"), drain::join);

            JingleGateway.request(user, "session-initiate", lines);
            assertEquals(Set.of(), gateways.get(0).lines());
            JingleGateway.request(user, "session-terminate", lines);
        }
    }

    private TestClient logIn(int node, String user) throws Exception {
        cluster.addUser(user, PASSWORD);
        return TestClient.login(cluster.node(node), user, PASSWORD, "desk");
    }

    /** This test comes last, because it leaves a machine without power. */
    @Test
    @Order(4)
    void callsSurviveTheRestartOfEveryInstanceAMoveAndALossOfPower(@TempDir Path directory) throws Exception {
        for (Machine machine : machines) {
            machine.startRoomService(directory);
        }
        startCalls();
        assertBalanced("at first");

        calls.setActivity(Activity.EVERYTHING);
        for (Machine machine : machines) {
            drainAndRestart(machine, directory);
        }
        calls.verify();
        System.out.println("measured: after the restarts: " + calls.totals());
        assertEquals(Set.of(), movedCalls, "calls that have reached a second instance");
        assertEquals(calls.totals().joins(), receivedJoins.get(), "joins that the programs have received");

        Machine emptied = machines.get(0);
        moveCallsOf(emptied);
        calls.replaceCalls(call -> hosts.containsKey(call) && hosts.get(call) != emptied, CALLS / 3);
        assertBalanced("after a third of the calls were replaced");

        cutPower(machines.get(cluster.nodes().indexOf(cluster.leader())));
        System.out.println("measured: in total: " + calls.totals());
    }

    private void startCalls() throws IOException {
        String accounts = IntStream.range(0, ACCOUNTS)
                .mapToObj(i -> "u" + i + "@" + ProcessCluster.DOMAIN + "," + XmppBenchmarkServer.PASSWORD + "\n")
                .collect(Collectors.joining());
        cluster.node(1).commandWithInput(accounts, "xmpp", "user", "import", "users.csv");
        machines.forEach(each -> each.awaitState(ROOMS, "active"));
        List<ClientEndpoint> nodes = cluster.nodes().stream()
                .map(node -> new InetSocketAddress(node.address(), node.clientPort()))
                .map(address -> new ClientEndpoint(address, ProcessCluster.DOMAIN, ClientTransport.TLS, ACCOUNTS))
                .toList();
        calls = closing.add(new RoomServiceCalls(nodes, addressOf(ROOMS)));
        long start = System.nanoTime();
        calls.start(CALLS, network.address(254));
        System.out.println("measured: the logins and the first calls took " + millisSince(start) + " ms");
    }

    private void assertBalanced(String when) throws IOException {
        calls.settle();
        List<Integer> counts = new ArrayList<>();
        for (Machine machine : machines) {
            int count = machine.runningCalls().size();
            counts.add(count);
            machine.awaitState(ROOMS, "active .*\\(calls: " + count + ", participants: " + 5 * count + "\\)");
        }
        System.out.println("measured: calls per instance " + when + ": " + counts);
        assertTrue(counts.stream().allMatch(each -> each <= MAX_RELATIVE_LOAD * CALLS / 3), counts::toString);
    }

    private void drainAndRestart(Machine machine, Path directory) throws Exception {
        long start = System.nanoTime();
        int running = machine.runningCalls().size();
        CompletableFuture<String> drain = inBackground(() -> callBridge("drain", ROOMS, machine.name, "--wait"));
        machine.awaitState(ROOMS, "draining");
        int lastEarlierCall = calls.totals().calls();
        calls.replaceCalls(call -> hosts.get(call) == machine, running / 2);
        assertFalse(drain.isDone(), "the drain has not waited for the running calls");
        calls.replaceCalls(call -> hosts.get(call) == machine, Integer.MAX_VALUE);
        String output = drain.get(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertTrue(output.contains("has no calls, and can be stopped"), output);
        long drainMillis = millisSince(start);

        machine.roomService.close();
        machine.connector.stop();
        machine.awaitState(ROOMS, "disconnected, drained");
        machine.connector.start(network.wrapper(machine.number));
        machine.startRoomService(directory);
        machine.awaitState(ROOMS, "drained");
        calls.replaceCalls(call -> true, 5);

        assertEquals(
                List.of(),
                hosts.keySet().stream()
                        .filter(call -> call > lastEarlierCall && hosts.get(call) == machine)
                        .toList(),
                "calls that have begun on the drained instance");
        callBridge("undrain", ROOMS, machine.name);
        System.out.println("measured: machine " + machine.number + " was drained of " + running + " calls after "
                + drainMillis + " ms, and restarted after " + millisSince(start) + " ms");
    }

    /** Nobody leaves meanwhile, because a departure during a handover is announced only at its timeout of 30 s. */
    private void moveCallsOf(Machine machine) throws IOException {
        calls.setActivity(Activity.RESUMPTIONS);
        int running = machine.runningCalls().size();
        long start = System.nanoTime();
        String output = callBridge("drain", ROOMS, machine.name, "--move", "--wait", "60s");
        System.out.println("measured: moving " + running + " calls took " + millisSince(start) + " ms\n" + output);
        assertTrue(output.contains("participants taken back"), output);
        calls.verify();
        assertEquals(List.of(), machine.runningCalls());
        callBridge("undrain", ROOMS, machine.name);
        calls.setActivity(Activity.EVERYTHING);
    }

    /** No message is in flight at the moment of the failure, because one that the failed program has just received may be lost. */
    private void cutPower(Machine machine) throws Exception {
        List<Integer> affected = machine.runningCalls();
        network.setLinkUp(machine.number, false);
        calls.beginOutage(machine.number - 1, CLIENT_PING_TIMEOUT);
        cluster.node(machine.number).kill();
        machine.connector.close();
        machine.roomService.close();

        Map<Boolean, List<Pause>> pauses = calls.awaitRecovery().stream()
                .collect(Collectors.partitioningBy(each -> affected.contains(each.call())));
        long own = longest(pauses.get(true), Pause::millis);
        long others = longest(pauses.get(false), Pause::survivorsMillis);
        System.out.println("measured: the " + affected.size() + " calls of the leader's machine continued after " + own
                + " ms; the others paused for " + others + " ms, and for "
                + longest(pauses.get(false), Pause::millis) + " ms with the users who had to resume");
        calls.verify();
        assertTrue(own <= MAX_INSTANCE_PAUSE.toMillis(), "the machine's calls paused for " + own + " ms");
        assertTrue(others <= MAX_NODE_PAUSE.toMillis(), "the other calls paused for " + others + " ms");
    }

    private static long longest(List<Pause> pauses, ToLongFunction<Pause> millis) {
        return pauses.stream().mapToLong(millis).max().orElseThrow();
    }

    private static long millisSince(long startNanos) {
        return Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
    }

    private static String addressOf(String bridge) {
        return bridge + "." + ProcessCluster.DOMAIN;
    }

    private static <T> CompletableFuture<T> inBackground(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, each -> new Thread(each).start());
    }

    private String callBridge(String... arguments) {
        List<String> words = new ArrayList<>(List.of("xmpp", "callbridge"));
        words.addAll(List.of(arguments));
        return cluster.node(2).command(words.toArray(String[]::new));
    }

    /** A node's machine, with a connector. Its Prosody runs outside the namespace, and reaches the connector over the machine's link. */
    private final class Machine {
        final int number;
        final ConnectorProcess connector;
        final String name;
        ProsodyBridge roomService;

        Machine(int number) throws IOException {
            this.number = number;
            connector = closing.add(new ConnectorProcess(
                    cluster.node(number), "connector" + number, ROOMS, GUESTS, PHONES, KEPT_ROOMS));
            connector.configure("listen = [\"127.0.0.1\", \"" + network.address(number) + "\"]");
            connector.start(network.wrapper(number));
            name = connector.instance();
        }

        void startRoomService(Path directory) throws IOException {
            roomService = closing.add(new ProsodyBridge(
                    directory.resolve("prosody" + number), connector, addressOf(ROOMS), secrets.get(ROOMS)));
            StringBuilder input = new StringBuilder();
            roomService.connect(network.address(number), text -> recordJoins(input.append(text)));
        }

        /** Consumes the input, except for an incomplete tag or text at its end. */
        private void recordJoins(StringBuilder input) {
            int complete = input.lastIndexOf(">") + 1;
            Matcher join = RoomServiceCalls.JOIN_LABEL.matcher(input).region(0, complete);
            while (join.find()) {
                receivedJoins.incrementAndGet();
                int call = Integer.parseInt(join.group(1));
                Machine former = hosts.put(call, this);
                if (former != null && former != this) {
                    movedCalls.add(call);
                }
            }
            input.delete(0, complete);
        }

        List<Integer> runningCalls() throws IOException {
            return calls.running().stream()
                    .filter(call -> hosts.get(call) == this)
                    .toList();
        }

        void awaitState(String bridge, String state) {
            Pattern line = Pattern.compile(Pattern.quote(name) + " at \\S+, " + state);
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> line + " is in:\n" + callBridge("status", bridge) + connector.log(),
                    () -> line.matcher(callBridge("status", bridge)).find());
        }
    }
}
