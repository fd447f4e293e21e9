package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.sshd.client.SshClient;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.io.DurableFiles;
import org.trestle.feature.apiv1.ApiV1Operation;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.node.NodeUnderTest.Result;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.StateReadGuard;
import org.trestle.runtime.console.Usage;

/**
 * Reads a node in every way after it has restarted without a quorum. Each answer is compared with those that the node gave
 * while it was really empty, and while it had its data and a quorum. The tests follow one disaster, in order.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
@Tag("selection")
final class RebootedSurvivorTest {
    private static final String ROOM = "team@conference.example.com";
    private static final String OPERATOR = "ops";

    /** The names of the data. An answer that has one of them with a quorum must have it afterwards, or be a refusal. */
    private static final List<String> NAMES = List.of("alice", "cb1", "sales", "board", "team@", "phone", OPERATOR);

    /** These report on the process or on its connections, so some of their lines rightly equal those of a new node. */
    private static final Set<String> LOCAL_REPORTS = Set.of(
            "node status",
            "probe evidence",
            "turn refusals",
            "turn relays",
            "turn status",
            "xmpp refusals",
            "xmpp load",
            "xmpp rates",
            "xmpp log",
            "xmpp doctor",
            "xmpp clock status",
            "xmpp cluster status",
            "syslog tail",
            "syslog page",
            "syslog follow --for 1s");

    private static final Map<String, String> ARGUMENTS = Map.ofEntries(
            Map.entry("xmpp user devices", "alice"),
            Map.entry("xmpp user tokens", "alice"),
            Map.entry("xmpp user access", "alice"),
            Map.entry("xmpp group show", "sales"),
            Map.entry("xmpp oidc user", "alice"),
            Map.entry("xmpp pubsub list", "alice"),
            Map.entry("user key list", OPERATOR),
            Map.entry("call show", "board"),
            Map.entry("pki inspect", "absent.crt"),
            Map.entry("pki match", "absent.key absent.crt"),
            Map.entry("pki verify", "absent.crt absent.crt"),
            Map.entry("probe callbridge", "cb1"),
            Map.entry("probe server", "other.example"),
            Map.entry("probe outside", "other.example"),
            Map.entry("dns lookup", "a other.example"),
            Map.entry("backup check", "absent.bak"),
            Map.entry("syslog search", "absent"),
            Map.entry("syslog follow", "--for 1s"));

    private final Map<String, byte[]> files = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newFixedThreadPool(4);
    private Path place;
    private LoopbackDnsServer dns;
    private NodeUnderTest survivor;
    private Map<String, Result> whileEmpty;
    private Map<String, Result> withQuorum;
    private String invitation;
    private long applied;

    @BeforeAll
    void loseTheQuorumAndRestart(@TempDir Path directory) throws Exception {
        place = directory;
        dns = new LoopbackDnsServer();
        survivor = new NodeUnderTest(place, "n1", files).start().awaitServing();
        dns.useOn(survivor);
        whileEmpty = readEverything();
        for (String line : List.of(
                "xmpp domain example.com",
                "xmpp user add alice",
                "xmpp admin add alice",
                "xmpp callbridge add cb1",
                "xmpp group add sales",
                "xmpp group member add sales alice",
                "xmpp room create " + ROOM + " --owner alice --archive on",
                "space add board",
                "turn credentials add phone",
                "user add " + OPERATOR + " admin",
                "user ssh enable " + OPERATOR,
                "xmpp cluster initialize")) {
            survivor.run(line);
        }
        invitation = survivor.run("xmpp invite add").replaceAll("(?s).*?preauth=(\\w+).*", "$1");
        try (NodeUnderTest lost = new NodeUnderTest(place, "n2", files).start().awaitServing()) {
            dns.useOn(lost);
            lost.join(survivor);
            for (String text : List.of("one", "two", "three")) {
                survivor.run("xmpp room send " + ROOM + " " + text);
            }
            withQuorum = readEverything();
            assertEquals(200, lookUpInvitation().status().code());
            applied = applied();
            survivor.close();
        }
        survivor.start();
    }

    @AfterAll
    void stop() {
        threads.shutdownNow();
        survivor.close();
        dns.close();
    }

    @Test
    @Order(1)
    void readersShowTheStateOnDiskAsPossiblyOutdated() throws Exception {
        assertTrue(applied() >= applied, "Applied has fallen");
        Map<String, Result> answers = readEverything();
        assertNothingIsTakenForEmpty(answers);
        assertContains("alice@example.com", answers.get("xmpp user list").text());
        assertContains("board", answers.get("GET /api/v1/coSpaces").text());
        assertContains("cb1", survivor.run("xmpp callbridge list --show-secrets"));
    }

    @Test
    @Order(2)
    void operatorsCanLogInButNoUserIsServed() throws Exception {
        assertNoUserIsServed();
        try (SshClient client = SshConsoleFixture.client()) {
            SshConsoleFixture.until("SSH listens", () -> accepts(survivor.sshPort));
            SshConsoleFixture.logIn(
                            SshConsoleFixture.connect(client, OPERATOR, "127.0.0.1", survivor.sshPort),
                            NodeUnderTest.PASSWORD)
                    .close();
        }
    }

    @Test
    @Order(3)
    void aBackupHoldsTheData() throws Exception {
        assertBackupHoldsTheData();
    }

    /** Neither the record of the commits nor the store is flushed with the log, so a power failure can lose both. */
    @Test
    @Order(4)
    void readersRefuseIfTheDiskKnowsOfNoCommit() throws Exception {
        survivor.close();
        Files.delete(survivor.data.resolve("cluster/log/history"));
        DurableFiles.deleteTree(survivor.data.resolve(NodeRuntime.STORE_DIRECTORY));
        survivor.start();
        Map<String, Result> answers = readEverything();
        assertNothingIsTakenForEmpty(answers);
        assertContains(
                "FAILURE: this node has no quorum",
                answers.get("xmpp user list").text());
        assertContains("Last log entry", answers.get("xmpp cluster fingerprint").text());
        assertEquals(
                503,
                survivor.request("GET", "/api/v1/coSpaces", "", OPERATOR)
                        .status()
                        .code());
        assertNoUserIsServed();
    }

    @Test
    @Order(5)
    void aBackupHoldsTheEntriesThatAreNotKnownToBeCommitted() throws Exception {
        assertBackupHoldsTheData();
        try (NodeUnderTest spare =
                new NodeUnderTest(place, "spare", files).start().awaitServing()) {
            spare.run("backup restore survivor.bak --as n1 --trial");
            assertHasTheData(spare);
        }
    }

    @Test
    @Order(6)
    void theRecoveryOfTheManualEndsWithTheData() throws Exception {
        survivor.run("xmpp cluster disable --force");
        assertContains(
                "n2 are not fenced", survivor.attempt("xmpp cluster initialize").notes());
        assertContains("fenced on their return", survivor.run("xmpp cluster fence n2"));
        survivor.run("xmpp enable");
        survivor.awaitServing();
        assertHasTheData(survivor);
        survivor.run("xmpp store verify");
        assertContains("TURN server running", survivor.run("turn status"));
        assertEquals(200, lookUpInvitation().status().code());
    }

    @Test
    @Order(7)
    void everyExemptionFromTheGuardNamesACommand() {
        for (String pattern : StateReadGuard.EXEMPT_COMMANDS) {
            assertTrue(commands().anyMatch(command -> StateReadGuard.matches(pattern, command.words())), pattern);
        }
    }

    private void assertHasTheData(NodeUnderTest node) throws IOException {
        for (String line : List.of("xmpp user list", "xmpp group show sales", "xmpp store usage")) {
            assertEquals(withQuorum.get(line).text(), node.run(line), line);
        }
        assertContains("cb1", node.run("xmpp callbridge list"));
    }

    private void assertBackupHoldsTheData() throws IOException {
        assertContains("without a quorum", survivor.run("backup snapshot survivor --force"));
        String checked = survivor.run("backup check survivor.bak --json");
        for (String count : List.of("\"users\":1", "\"callBridges\":1", "\"storedRecords\":3")) {
            assertContains(count, checked);
        }
    }

    private void assertNoUserIsServed() throws Exception {
        assertFalse(accepts(survivor.clientPort), "XMPP");
        assertContains(
                "TURN server starting: it waits until this node has a quorum",
                survivor.attempt("turn status").text());
        assertThrows(IOException.class, () -> new Socket("127.0.0.1", survivor.clientPort + 4).close(), "TURN");
        HttpRouteResponse link = lookUpInvitation();
        assertEquals(503, link.status().code());
        assertContains("no quorum", NodeUnderTest.text(link));
    }

    private static boolean accepts(int port) {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            return socket.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }

    private HttpRouteResponse lookUpInvitation() throws Exception {
        return survivor.request("POST", "/api/invite/lookup", "token=" + invitation, null);
    }

    private long applied() throws IOException {
        return Long.parseLong(
                survivor.run("xmpp cluster fingerprint --json").replaceAll("(?s).*\"applied\":(\\d+).*", "$1"));
    }

    private void assertNothingIsTakenForEmpty(Map<String, Result> answers) {
        List<Executable> checks = new ArrayList<>();
        answers.forEach((line, answer) -> checks.add(() -> {
            String all = answer.notes() + answer.text();
            String message = line + " answers:\n" + all;
            assertFalse(all.contains("internal error"), message);
            Result before = withQuorum.get(line);
            Set<String> onlyWhileEmpty = whileEmpty.get(line).text().lines().collect(Collectors.toSet());
            before.text().lines().forEach(onlyWhileEmpty::remove);
            if (!LOCAL_REPORTS.contains(line)) {
                assertEquals(
                        List.of(),
                        answer.text().lines().filter(onlyWhileEmpty::contains).toList(),
                        message);
            }
            if (!isExempt(line)) {
                assertTrue(all.contains("no quorum"), message);
                assertTrue(
                        answer.text().contains("quorum")
                                || NAMES.stream()
                                        .filter(before.text()::contains)
                                        .allMatch(answer.text()::contains),
                        message);
            }
        }));
        assertAll(checks);
        Result doctor = answers.get("xmpp doctor");
        assertEquals(1, doctor.exit());
        assertTrue(doctor.text().startsWith("FAILURE: this node has no quorum"), doctor.text());
        for (String advice : List.of("xmpp domain", "callbridge add", "user add", "turn enable")) {
            assertFalse(doctor.text().contains(advice), doctor.text());
        }
        String store = answers.get("xmpp store status").text();
        assertTrue(store.contains("this node has no quorum") && !store.contains("accepts data"), store);
        assertFalse(answers.get("xmpp cluster status").text().contains("Replicated state: 0"));
    }

    private static boolean isExempt(String line) {
        return line.equals("GET /metrics")
                || StateReadGuard.EXEMPT_COMMANDS.stream()
                        .anyMatch(pattern -> StateReadGuard.matches(pattern, line)
                                || line.equals(pattern + " " + ARGUMENTS.get(pattern)));
    }

    private Stream<ConsoleCommand<?>> commands() {
        return survivor.node().commands().commands().stream();
    }

    /** Runs each read-only command, and reads each collection of the first API, and the metrics of the alarms. */
    private Map<String, Result> readEverything() throws Exception {
        Map<String, Future<Result>> running = new TreeMap<>();
        commands()
                .filter(command -> command.permission() == ConsoleCommand.Permission.LOOK)
                .forEach(command -> {
                    String arguments = ARGUMENTS.get(command.words());
                    assertTrue(
                            arguments != null
                                    || command.usage().arguments().stream().noneMatch(Usage.Parameter::required),
                            "add the arguments of " + command.words());
                    String line = arguments == null ? command.words() : command.words() + " " + arguments;
                    running.put(line, threads.submit(() -> survivor.attempt(line)));
                });
        Map<String, Result> answers = new TreeMap<>();
        for (Map.Entry<String, Future<Result>> each : running.entrySet()) {
            answers.put(each.getKey(), each.getValue().get());
        }
        List<String> paths = new ArrayList<>(List.of("/api/v2/xmpp/user/list"));
        Stream.of(ApiV1Operation.values())
                .filter(operation ->
                        operation.method().equals("GET") && !operation.path().contains("{"))
                .forEach(operation -> paths.add("/api/v1/" + operation.path().replace("/api/v1/", "")));
        for (String path : paths) {
            HttpRouteResponse response = survivor.request("GET", path, "", whileEmpty == null ? null : OPERATOR);
            answers.put(
                    "GET " + path,
                    new Result(
                            response.status().code(),
                            NodeUnderTest.text(response),
                            response.headers().toString().replace("%20", " ")));
        }
        answers.put(
                "GET /metrics",
                new Result(
                        0,
                        NodeUnderTest.text(survivor.get("/metrics"))
                                .lines()
                                .filter(line -> line.startsWith("alarms_active"))
                                // A busy test machine raises this alarm at any time.
                                .filter(line -> !line.contains("Starved"))
                                .collect(Collectors.joining("\n")),
                        ""));
        return answers;
    }
}
