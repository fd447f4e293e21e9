package org.trestle.deploy.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.trestle.deploy.support.ProcessCluster.DOMAIN;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.RestartTraffic;

/**
 * Runs three machines with keepalived and the shipped example. The nodes have no capabilities, and the peers send nothing, so only a
 * probe can end their connections. Each test leaves the addresses where the next one expects them.
 */
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(400)
@Tag("system")
@Tag("alone")
final class FloatingAddressIT {
    private static final String ANONYMOUS_DOMAIN = "open.test";
    private static final int IDLE_CONNECTIONS = 5_000;
    private static final Duration MAX_PAUSE = Duration.ofSeconds(6);

    /** Thousands of probes share the host's processors with the nodes, which end as many sessions at that time. */
    private static final Duration MAX_PAUSE_OF_MANY = Duration.ofSeconds(12);

    private static final Duration MAX_DELAY_OF_OTHERS = Duration.ofSeconds(1);
    private static final List<String> WITHOUT_CAPABILITIES =
            List.of("setpriv", "--bounding-set=-all", "--inh-caps=-all", "--no-new-privs");

    private final TestResources closing = new TestResources();
    private final Map<Integer, ExampleKeepalived> keepalived = new HashMap<>();
    private final DirectTls tls = new DirectTls("xmpp-client");
    private final ExecutorService threads = Executors.newFixedThreadPool(8);
    private Path directory;
    private Namespaces network;
    private ProcessCluster cluster;

    @BeforeAll
    @Timeout(400)
    void form(@TempDir Path temporary) throws Exception {
        Programs.need("curl", "keepalived", "ss", "setpriv", "unshare");
        directory = temporary;
        try {
            network = closing.add(Namespaces.open());
        } catch (IOException notPermitted) {
            abort("SKIPPED: network namespaces cannot be made here: " + notPermitted.getMessage());
        }
        network.addIpv6();
        cluster = closing.add(ProcessCluster.of(5222, network::address, this::unprivileged)
                .withDefaultTimeouts()
                .withCheapJavaUnlessShipped());
        for (int machine = 1; machine <= 3; machine++) {
            NodeProcess node = cluster.node(machine);
            node.listenOnAllAddresses();
            node.java("-Xmx1200m");
            node.configure(
                    "trestle.limits { anonymous-sessions-per-address = 6000, anonymous-logins.per-address = 6000 }\n");
        }
        cluster.form();
        for (int machine = 1; machine <= 3; machine++) {
            startKeepalived(machine);
        }
        cluster.node(1).command("xmpp", "multi_domain", "add", ANONYMOUS_DOMAIN);
        cluster.node(1).command("xmpp", "anonymous", "enable", ANONYMOUS_DOMAIN);
        for (int machine = 1; machine <= 3; machine++) {
            keepalived.get(machine).awaitEligible();
        }
        awaitHolders(1, 2, 3);
    }

    @AfterAll
    void stop() {
        threads.shutdownNow();
        closing.close();
    }

    @Test
    @Order(1)
    void recordsLeadClientsToFloatingAddressesAndRelaysToFixedOnes() {
        NodeProcess node = cluster.node(1);
        for (int machine = 1; machine <= 3; machine++) {
            assertTrue(cluster.status(node).contains(network.address(machine) + ":"), cluster.status(node));
            String client = "node" + machine + "." + DOMAIN + ". 300 IN A " + floating(machine);
            String relay = "turn-node" + machine + "." + DOMAIN + ". 300 IN A " + network.address(machine);
            String ipv6 = "node" + machine + "." + DOMAIN + ". 300 IN AAAA " + network.ipv6(10 + machine);
            Supplier<String> records = () -> node.command("dns", "expected").replaceAll(" +", " ");
            Await.untilTrue(
                    Await.TIMEOUT,
                    records,
                    () -> records.get().lines().toList().containsAll(List.of(client, ipv6, relay)));
        }
    }

    @Test
    @Order(2)
    void powerLossResetsThousandsOfIdleConnectionsWithoutDelayingOthers() throws Exception {
        List<RawClient> idle = new ArrayList<>();
        Callable<RawClient> login = () -> open(1);
        while (idle.size() < IDLE_CONNECTIONS) {
            for (Future<RawClient> client : threads.invokeAll(Collections.nCopies(IDLE_CONNECTIONS / 5, login))) {
                idle.add(closing.add(client.get()));
            }
            // On a slow host, the logins take longer than a node lets a client be silent.
            for (RawClient client : idle) {
                client.write(" ");
            }
        }
        RawClient atProber = login(2);
        RawClient atThird = login(3);
        awaitRecorded(2, IDLE_CONNECTIONS + 1);

        long begun = powerOff(1);
        Future<Duration> first = threads.submit(() -> awaitEstablished(IDLE_CONNECTIONS - 1, begun));
        Future<Duration> last = threads.submit(() -> {
            first.get();
            return awaitEstablished(0, begun);
        });
        Duration longest = Duration.ZERO;
        // The last round of probes begins 6 s after the first.
        while (System.nanoTime() - begun < MAX_PAUSE.plusSeconds(8).toNanos()) {
            for (RawClient other : List.of(atProber, atThird)) {
                Duration delay = roundTrip(other);
                longest = delay.compareTo(longest) > 0 ? delay : longest;
            }
            Thread.sleep(100);
        }
        System.out.println("measured: " + IDLE_CONNECTIONS + " idle connections were reset after " + first.get()
                + " to " + last.get() + ", and other users waited at most " + longest);
        assertTrue(longest.compareTo(MAX_DELAY_OF_OTHERS) <= 0, "another user waited " + longest);
        assertShort(first.get());
        assertTrue(last.get().compareTo(MAX_PAUSE_OF_MANY) <= 0, "the last connection was reset after " + last.get());
        awaitResets(idle, begun);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "each connection has had three probes",
                () -> metric(2, "floating_probes_total{result=\"sent\"") == 3 * IDLE_CONNECTIONS);
        assertEquals(0, metric(3, "floating_probes_total"), "only the node with the address probes");
    }

    @Test
    @Order(3)
    void returnOfTheMachineMovesNoAddress() throws Exception {
        RawClient moved = login(1);
        powerOn(1);
        awaitHolders(2, 2, 3);
        roundTrip(moved);
    }

    @Test
    @Order(4)
    void powerLossOfTheNewHolderResetsTheConnectionsAtBothItsAddresses() throws Exception {
        List<RawClient> idle = List.of(login(1), login(2));
        Process overIpv6 = connectWithIpv6(2);
        awaitRecordsCurrent();
        long begun = powerOff(2);
        assertShort(awaitResets(idle, begun));
        awaitReset(overIpv6, begun);
        powerOn(2);
        awaitHolders(1, 3, 3);
    }

    @Test
    @Order(5)
    void drainReturnsAnAddressAfterItsConnectionsHaveEnded() throws Exception {
        RawClient drained = login(2);
        RawClient other = login(1);
        RestartTraffic.drain(cluster.node(3));
        drained.await("</stream:stream>");
        drained.close();
        awaitHolders(1, 2, 3);

        RawClient returned = login(2);
        cluster.node(3).stop();
        cluster.node(3).start();
        cluster.node(3).awaitConsole();
        cluster.node(3).tryCommand("node", "drain", "off"); // A restart may have ended the drain already.
        cluster.awaitHealthy();
        keepalived.get(3).awaitEligible();
        awaitHolders(1, 2, 3);
        roundTrip(returned);
        roundTrip(other);
    }

    @Test
    @Order(6)
    void returnOfANodeThatWasCutOffDisturbsNoConnection() throws Exception {
        RawClient idle = login(1);
        RawClient other = login(3);
        awaitRecordsCurrent();
        long begun = System.nanoTime();
        network.setForwarding(1, false);
        assertShort(awaitResets(List.of(idle), begun));
        RawClient moved = login(1);
        assertTrue(has(1, 1) && has(2, 1), "both machines have the address");
        keepalived.get(1).awaitIneligible();

        network.setForwarding(1, true);
        awaitHolders(2, 2, 3);
        cluster.awaitHealthy();
        keepalived.get(1).awaitEligible();
        awaitHolders(2, 2, 3);
        roundTrip(moved);
        roundTrip(other);
    }

    @Test
    @Order(7)
    void quickRebootResetsIdleConnections() throws Exception {
        RawClient idle = login(3);
        awaitRecordsCurrent();
        long begun = powerOff(3);
        boot(3);
        assertShort(awaitResets(List.of(idle), begun));
        cluster.awaitHealthy();
        roundTrip(login(3));
        for (NodeProcess node : cluster.nodes()) {
            assertEquals(List.of(), node.logged("TURN relay moved|internal error"));
            String members = cluster.status(node).replaceAll("(?m)^Floating address .*$", "");
            assertFalse(members.contains(floating(1)), members);
        }
    }

    @Test
    @Order(8)
    void restartOfKeepalivedResetsIdleConnectionsAndEndsTheirSessions() throws Exception {
        int holder = holders().get(1).get(0);
        List<RawClient> idle = List.of(login(2));
        Process overIpv6 = connectWithIpv6(2);
        long begun = System.nanoTime();
        keepalived.get(holder).stop();
        startKeepalived(holder);
        assertShort(awaitResets(idle, begun));
        awaitReset(overIpv6, begun);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the former holder has closed its side",
                () -> output(holder, "ss", "-Htn", "sport = :5222").isBlank());
        roundTrip(login(2));
    }

    private List<String> unprivileged(int machine) {
        return Stream.concat(network.wrapper(machine).stream(), WITHOUT_CAPABILITIES.stream())
                .toList();
    }

    private String floating(int number) {
        return ExampleKeepalived.address(network, number);
    }

    /** Returns a process that is connected, and fails when its connection is reset. The tests' JVM may have no IPv6. */
    private Process connectWithIpv6(int address) throws IOException {
        String script = "exec 3<>/dev/tcp/$0/5222; echo connected; exec cat <&3";
        Process peer = new ProcessBuilder("bash", "-ec", script, network.ipv6(10 + address)).start();
        closing.add((AutoCloseable) peer::destroyForcibly);
        assertEquals("connected", peer.inputReader(StandardCharsets.UTF_8).readLine());
        return peer;
    }

    private static void awaitReset(Process peer, long begun) throws InterruptedException {
        assertEquals(1, peer.waitFor(), "the connection was reset, and not closed");
        assertShort(Duration.ofNanos(System.nanoTime() - begun));
    }

    private RawClient open(int address) throws IOException {
        RawClient client =
                new RawClient(tls.createSocket(), network.address(254), new InetSocketAddress(floating(address), 5222));
        client.login(ANONYMOUS_DOMAIN, null, "");
        return client;
    }

    private RawClient login(int address) throws IOException {
        return closing.add(open(address));
    }

    private static Duration roundTrip(RawClient client) throws IOException {
        long begun = System.nanoTime();
        client.write("<iq type='get' id='ping' to='" + ANONYMOUS_DOMAIN + "'><ping xmlns='urn:xmpp:ping'/></iq>");
        client.await("id=['\"]ping['\"]");
        return Duration.ofNanos(System.nanoTime() - begun);
    }

    private static Duration awaitResets(List<RawClient> clients, long begun) {
        for (RawClient client : clients) {
            assertThrows(SocketException.class, () -> client.await("</stream:stream>"));
        }
        return Duration.ofNanos(System.nanoTime() - begun);
    }

    /** Asks the kernel how many connections to the first address are left, because reading thousands of TLS sockets takes seconds. */
    private Duration awaitEstablished(int count, long begun) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "at most " + count + " connections remain",
                () -> output("ss", "-Htn", "state", "established", "dst", floating(1))
                                .lines()
                                .count()
                        <= count);
        return Duration.ofNanos(System.nanoTime() - begun);
    }

    private static void assertShort(Duration pause) {
        System.out.println("measured: reset after " + pause);
        assertTrue(pause.compareTo(MAX_PAUSE) <= 0, "the reset came after " + pause);
    }

    private long metric(int node, String prefix) {
        String url = "http://127.0.0.1:" + cluster.node(node).sharedPort() + "/metrics";
        return output(node, "curl", "--silent", "--show-error", "--fail", "--noproxy", "*", url)
                .lines()
                .filter(line -> line.startsWith(prefix))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    /** A connection that has ended after its address has left the node stays recorded for two minutes. */
    private void awaitRecorded(int node, long count) {
        Await.untilTrue(
                Await.TIMEOUT.plusMinutes(2),
                () -> "node " + node + " has " + count + " records; it has " + metric(node, "floating_connections"),
                () -> metric(node, "floating_connections") == count);
    }

    /** Waits until each node has a record of each connection that the other two have at floating addresses. */
    private void awaitRecordsCurrent() {
        for (int node = 1; node <= 3; node++) {
            int self = node;
            awaitRecorded(
                    node,
                    IntStream.rangeClosed(1, 3)
                            .filter(other -> other != self)
                            .mapToLong(other -> output(other, "ss", "-Htn", "state", "established", "sport = :5222")
                                    .lines()
                                    .count())
                            .sum());
        }
    }

    private boolean has(int machine, int address) {
        return output(machine, "ip", "-brief", "address").contains(floating(address) + "/");
    }

    /** Waits until each address is on the given machine, and on no other. */
    private void awaitHolders(Integer... machines) {
        List<List<Integer>> wanted = Stream.of(machines).map(List::of).toList();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the holders are " + wanted + ", not " + holders(),
                () -> holders().equals(wanted));
    }

    private List<List<Integer>> holders() {
        return Stream.of(1, 2, 3)
                .map(address -> Stream.of(1, 2, 3)
                        .filter(machine -> has(machine, address))
                        .toList())
                .toList();
    }

    private String output(int machine, String... command) {
        return output(Stream.concat(network.wrapper(machine).stream(), Stream.of(command))
                .toArray(String[]::new));
    }

    private static String output(String... command) {
        try {
            return Shell.run(command);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError(interrupted);
        }
    }

    /** Returns the time of the power loss. */
    private long powerOff(int machine) throws Exception {
        network.run(machine, "echo 1 >/proc/sys/net/ipv4/tcp_orphan_retries");
        long now = System.nanoTime();
        network.setLinkUp(machine, false);
        keepalived.get(machine).close();
        cluster.node(machine).kill();
        return now;
    }

    private void boot(int machine) throws Exception {
        network.setLinkUp(machine, true);
        startKeepalived(machine);
        cluster.node(machine).start();
    }

    /** Unlike a machine, a namespace keeps the sockets of a killed node for a while. They would occupy the endpoints of a probe. */
    private void powerOn(int machine) throws Exception {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "machine " + machine + " has forgotten its connections",
                () -> output(machine, "ss", "-Htn", "sport = :5222").isBlank());
        boot(machine);
        cluster.awaitHealthy();
        keepalived.get(machine).awaitEligible();
    }

    private void startKeepalived(int machine) throws IOException {
        keepalived.put(machine, closing.add(new ExampleKeepalived(network, machine, directory)));
    }
}
