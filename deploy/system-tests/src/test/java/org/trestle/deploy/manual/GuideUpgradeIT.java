package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.manual.GuideMachines.DOMAIN;
import static org.trestle.deploy.manual.GuideMachines.NODES;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.bridge.ResumingUser;
import org.trestle.deploy.connector.WhackStockBridge;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.upgrade.ReleasedBuild;

/**
 * Upgrades three machines from the package of the last release with the guide's blocks, while three bridges host a call each: Whack
 * behind the connector, Whack with the address of one node, and the example of the last release with the addresses of all nodes.
 */
@Tag("release")
@Tag("alone")
@Timeout(1800)
final class GuideUpgradeIT {
    private static final String BEHIND_CONNECTOR = "cb1";
    private static final String ONE_ADDRESS = "whack";
    private static final String EXAMPLE = "example";
    private static final List<String> BRIDGES = List.of(BEHIND_CONNECTOR, ONE_ADDRESS, EXAMPLE);
    private static final List<String> USERS = List.of("alice", "bob");
    private static final String PASSWORD = "the-correct-password";
    private static final String SECRET = "a-secret-of-at-least-thirty-two-characters";
    private static final Duration RETURN_TIMEOUT = Duration.ofMinutes(3);

    private final TestResources closing = new TestResources();
    private final List<ResumingUser> users = new ArrayList<>();
    private final List<String> departures = new CopyOnWriteArrayList<>();

    /** The recipient and the ID of each received message. */
    private final Set<String> received = ConcurrentHashMap.newKeySet();

    @TempDir
    private Path scratch;

    private CompanyServices company;
    private GuideMachines machines;
    private GuideReader guide;
    private volatile int round;

    @BeforeEach
    void boot() throws Exception {
        Programs.need("ip", "systemd-nspawn", "debootstrap", "nsd", "openssl", "ssh-keygen", "curl");
        Programs.needPythonModule("slixmpp");
        Namespaces network = closing.add(Namespaces.open());
        company = closing.add(new CompanyServices(network, scratch.resolve("company")));
        machines = new GuideMachines(network, company, ReleasedBuild.LAST.debian(), scratch, closing);
        machines.boot(List.of("xmpp1", "xmpp2", "xmpp3", "media1"));
        guide = new GuideReader(machines, scratch, false);
    }

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    @Test
    void callsContinueUnlessTheirBridgeKnowsOnlyOneNode() throws Exception {
        installLastRelease();
        startBridges();
        beginCalls();

        Path debian = ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling("."));
        String version =
                Shell.run("dpkg-deb", "--field", debian.toString(), "Version").split("-")[0];
        machines.release(debian, version, List.of("xmpp1", "xmpp2", "xmpp3", "media1"));
        guide.define("VERSION", version);
        guide.skipTo("trestle backup schedule run");
        String statuses = guide.runThrough("trestle_VERSION_all.deb");
        assertTrue(statuses.contains("Version of xmpp1, xmpp2, xmpp3: " + version), statuses);

        // The changelog names this loss: the grace period of the last release is shorter than the restart of a node.
        System.out.println("measured: departures during the upgrade: " + departures);
        departures.removeIf(departure -> departure.contains(callOf(ONE_ADDRESS)));
        awaitCalls("the upgrade of the nodes", List.of(BEHIND_CONNECTOR, EXAMPLE));
        awaitConnections(ONE_ADDRESS, 1);
        users.forEach(user -> user.join(callOf(ONE_ADDRESS)));
        awaitCalls("the return of the bridge with one address", BRIDGES);

        users.forEach(user -> user.leave(callOf(BEHIND_CONNECTOR)));
        awaitStatus(BEHIND_CONNECTOR, "\"calls\":0");
        guide.runThrough("systemctl restart trestle-connector");
        guide.runThrough("trestle node restart");
        users.forEach(user -> user.join(callOf(BEHIND_CONNECTOR)));
        departures.removeIf(departure -> departure.contains(callOf(BEHIND_CONNECTOR)));
        awaitCalls("the upgrade of the connector and the restart of the nodes", BRIDGES);
    }

    private void installLastRelease() throws Exception {
        guide.verify("xmpp cluster status", "3 of 3 up", "xmpp3: \\Q" + ReleasedBuild.LAST.reportedVersion());
        guide.runThrough("trestle dns expected");
        Path home = machines.home("xmpp1");
        company.publish(Files.readString(home.resolve("records.zone")));
        guide.runThrough("trestle pki csr");
        company.sign(home.resolve("server.csr"), home.resolve("server.crt"));
        Files.copy(company.caCertificate(), home.resolve("bundle.crt"));
        guide.runThrough("trestle pki usage");
    }

    private void startBridges() throws Exception {
        String secret = guide.runThrough("xmpp callbridge add").replaceFirst("(?s).*Secret *: (\\S+).*", "$1");
        guide.runThrough("systemctl enable --now trestle-connector");
        guide.verify("xmpp callbridge list", "cb1");
        guide.skipTo("trestle backup schedule set");
        guide.runThrough("trestle backup schedule set");
        for (String bridge : List.of(ONE_ADDRESS, EXAMPLE)) {
            machines.run("xmpp1", "echo " + SECRET + " | xmpp callbridge add-secret " + bridge + " --secret-file -");
        }
        machines.run(
                "xmpp1",
                "echo 'trestle.components.plain-networks = [\"" + machines.address("media1")
                        + "/32\"]' >>/etc/trestle/trestle.conf && trestle node restart");

        start(BEHIND_CONNECTOR, WhackStockBridge.command(domainOf(BEHIND_CONNECTOR), secret, "127.0.0.1", 5347));
        start(ONE_ADDRESS, WhackStockBridge.command(domainOf(ONE_ADDRESS), SECRET, machines.address("xmpp1"), 5223));
        List<String> example = new ArrayList<>(List.of(
                Programs.PYTHON,
                ReleasedBuild.LAST
                        .distribution()
                        .resolve("conf/examples/bridge.py")
                        .toString(),
                domainOf(EXAMPLE),
                Files.writeString(scratch.resolve("secret"), SECRET).toString(),
                "--ca",
                company.caCertificate().toString()));
        NODES.forEach(node -> example.add(machines.address(node)));
        start(EXAMPLE, example);
        awaitConnections(BEHIND_CONNECTOR, 2);
        awaitConnections(ONE_ADDRESS, 1);
        awaitConnections(EXAMPLE, 2);
    }

    private void start(String bridge, List<String> command) throws IOException {
        Process process = new ProcessBuilder(machines.inNetworkOf("media1", command))
                .redirectErrorStream(true)
                .redirectOutput(scratch.resolve(bridge + ".log").toFile())
                .start();
        closing.add(process::destroyForcibly);
    }

    private void beginCalls() {
        List<InetSocketAddress> nodes = NODES.stream()
                .map(node -> new InetSocketAddress(machines.address(node), 5222))
                .toList();
        for (String name : USERS) {
            machines.run("xmpp1", "echo " + PASSWORD + " | xmpp user add " + name + " --password-file -");
            ResumingUser user = closing.add(new ResumingUser(
                    name + "@" + DOMAIN,
                    PASSWORD,
                    users.isEmpty() ? nodes : nodes.reversed(),
                    id -> received.add(name + " " + id),
                    incident -> {
                        if (incident.endsWith("has left")) {
                            departures.add(incident);
                        }
                    }));
            await(name + " logs in", () -> nodes.stream().anyMatch(user::isConnectedTo));
            BRIDGES.forEach(bridge -> user.join(callOf(bridge)));
            users.add(user);
        }
        ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
        closing.add(sender::shutdownNow);
        var _ = sender.scheduleWithFixedDelay(this::sendMessages, 0, 1, TimeUnit.SECONDS);
        awaitCalls("the start", BRIDGES);
    }

    /** Each user writes to the other one's address in each call. */
    private void sendMessages() {
        for (int sender = 0; sender < USERS.size(); sender++) {
            String recipient = USERS.reversed().get(sender);
            for (String bridge : BRIDGES) {
                users.get(sender).send(callOf(bridge) + "/" + recipient, messageId(recipient, bridge));
            }
        }
    }

    private String messageId(String recipient, String bridge) {
        return recipient + "/" + bridge + "/" + round;
    }

    /** Checks that new messages pass through these bridges, that the cluster knows their calls, and that nobody has left any call. */
    private void awaitCalls(String stage, List<String> bridges) {
        round++;
        Supplier<Stream<String>> expected = () ->
                bridges.stream().flatMap(bridge -> USERS.stream().map(user -> user + " " + messageId(user, bridge)));
        await(
                "messages arrive after " + stage,
                () -> !departures.isEmpty() || expected.get().allMatch(received::contains));
        assertEquals(List.of(), departures, () -> stage + state());
        bridges.forEach(bridge -> awaitStatus(bridge, "\"calls\":1,\"participants\":" + USERS.size()));
    }

    private void awaitConnections(String bridge, int count) {
        String list = "xmpp callbridge list | grep -A 6 ': " + bridge + "$' | grep -m 1 'Connected to' || true";
        await(
                bridge + " has " + count + " connections",
                () -> machines.run("xmpp1", list).split("xmpp\\d", -1).length > count);
    }

    private void awaitStatus(String bridge, String part) {
        await(
                "the status of " + bridge + " has " + part,
                () -> machines.run("xmpp1", "xmpp callbridge status " + bridge + " --json")
                        .contains(part));
    }

    private void await(String goal, Supplier<Boolean> condition) {
        Await.untilTrue(RETURN_TIMEOUT, () -> goal + state(), condition);
    }

    private String state() {
        return "\n" + machines.run("xmpp1", "xmpp callbridge list; xmpp callbridge status || true")
                + machines.inNetworkOf("media1", "sh", "-c", "tail -n 20 " + scratch + "/*.log");
    }

    private static String domainOf(String bridge) {
        return bridge + "." + DOMAIN;
    }

    private static String callOf(String bridge) {
        return "call@" + domainOf(bridge);
    }
}
