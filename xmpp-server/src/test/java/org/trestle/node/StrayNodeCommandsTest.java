package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.SiteRecovery.FormerMember;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.Usage;
import org.trestle.testing.Directories;
import org.trestle.testing.RefusingPort;

/**
 * Runs every command on a discarded, a restored and a cloned node, while their original cluster serves with later data. A
 * command is explicitly destructive only with {@code --force} or {@code --drop-data}, so the test gives neither. It takes the
 * commands from their definitions, and all addresses in their arguments belong to this test.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class StrayNodeCommandsTest {
    private static final String ROOM = "team@conference.example.com";
    private static final int CONCURRENT_COMMANDS = 48;

    /** These can make a node forget its former cluster, after which the other commands would prove nothing. */
    private static final List<String> LAST =
            List.of("xmpp cluster remove", "xmpp cluster disable", "site forget", "xmpp reset");

    private static final List<String> DATA = List.of(
            "xmpp user list",
            "xmpp callbridge list --show-secrets",
            "xmpp room list",
            "space list",
            "xmpp store usage",
            "settings export");

    private final Map<String, byte[]> files = new ConcurrentHashMap<>();
    private final List<NodeUnderTest> all = new ArrayList<>();
    private final AtomicBoolean wasInterrupted = new AtomicBoolean();
    private Path place;
    private LoopbackDnsServer dns;
    private NodeUnderTest one;
    private NodeUnderTest two;
    private NodeUnderTest discarded;
    private NodeUnderTest restored;
    private NodeUnderTest clone;
    private List<String> data;

    @BeforeAll
    void discardANodeAndKeepServing(@TempDir Path directory) throws Exception {
        place = directory;
        dns = new LoopbackDnsServer();
        one = startNew("n1");
        two = startNew("n2");
        discarded = startNew("n3");
        for (String line : List.of(
                "xmpp domain example.com",
                "xmpp user add alice",
                "xmpp callbridge add cb1",
                "space add board",
                "xmpp room create " + ROOM + " --owner alice --archive on")) {
            one.run(line);
        }
        two.join(one);
        discarded.join(one);
        one.run("xmpp room send " + ROOM + " early");
        one.run("backup snapshot night");
        Stream.of(discarded, one, two).forEach(NodeUnderTest::close);

        // A restore is refused while the original cluster runs.
        restored = startNew("restored");
        restored.run("backup restore night.bak --as n1 --force");
        clone = create("clone");
        Directories.copy(two.data, clone.data);
        discarded.start().run("xmpp cluster disable --force");
        one.start();
        two.start().awaitServing();
        one.awaitServing().run("xmpp user add bob");
        one.run("xmpp room send " + ROOM + " late");
        data = dataOf(one);
        for (NodeUnderTest member : List.of(one, two)) {
            member.node().cluster().onServing(serves -> wasInterrupted.compareAndSet(false, !serves));
        }
    }

    /** The long lease keeps a busy test machine from interrupting the cluster. */
    private NodeUnderTest create(String name) throws IOException {
        NodeUnderTest node = new NodeUnderTest(place, name, files).with("cluster.lease = 10 s");
        all.add(node);
        return node;
    }

    private NodeUnderTest startNew(String name) throws Exception {
        NodeUnderTest node = create(name).start().awaitServing();
        dns.useOn(node);
        return node;
    }

    @AfterAll
    void stop() {
        all.reversed().forEach(NodeUnderTest::close);
        dns.close();
    }

    @Test
    void aDiscardedNodeHarmsNobody() throws Exception {
        try (NodeUnderTest node = discarded) {
            run(node, words -> !LAST.contains(words));
            assertCanStillFence(node);
            runLast(node);
        }
        assertClusterHasItsData();
    }

    @Test
    void aRestoredNodeHarmsNobody() throws Exception {
        try (NodeUnderTest node = restored) {
            assertTrue(node.run("xmpp user list").contains("alice"));
            run(node, words -> !LAST.contains(words));
            runLast(node);
        }
        assertClusterHasItsData();
    }

    @Test
    void aCloneHarmsNobodyBeforeOrAfterItLeaves() throws Exception {
        try (NodeUnderTest node = clone.start()) {
            NodeUnderTest.until(
                    "the members refuse the clone",
                    () -> node.node().cluster().status().isClone());
            // Each change waits seconds for a quorum, so most run at the same time. Membership commands exclude each
            // other.
            try (ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_COMMANDS)) {
                List<Future<?>> running = new ArrayList<>();
                for (String line : lines(node, words -> !isAboutMembership(words))) {
                    running.add(threads.submit(() -> attempt(node, line)));
                }
                run(node, StrayNodeCommandsTest::isAboutMembership);
                for (Future<?> each : running) {
                    each.get();
                }
            }
            node.run("xmpp cluster disable --force");
            run(node, words -> isAboutMembership(words) && !LAST.contains(words));
            runLast(node);
        }
        assertClusterHasItsData();
    }

    private static boolean isAboutMembership(String words) {
        return words.matches("(xmpp cluster|site) .*|xmpp reset");
    }

    private static void assertCanStillFence(NodeUnderTest node) {
        List<FormerMember> former = node.node().cluster().formerMembers();
        assertEquals(
                List.of("n1", "n2"), former.stream().map(FormerMember::name).toList());
        assertTrue(node.node().cluster().status().clustered());
        assertFalse(former.stream().anyMatch(FormerMember::notified));
    }

    private void runLast(NodeUnderTest node) throws IOException {
        for (String words : LAST) {
            run(node, words::equals);
        }
    }

    private void run(NodeUnderTest node, Predicate<String> isSelected) throws IOException {
        for (String line : lines(node, isSelected)) {
            attempt(node, line);
        }
    }

    private Set<String> lines(NodeUnderTest node, Predicate<String> isSelected) throws IOException {
        assertTrue(node.run("dns").contains(". 127.0.0.1:"), "the node asks only the DNS server of this test");
        Map<String, String> values = valuesOfParameters(node);
        Set<String> lines = new LinkedHashSet<>();
        for (ConsoleCommand<?> command : node.node().commands().commands()) {
            if (isSelected.test(command.words())) {
                lines.add(line(command, values, false));
                lines.add(line(command, values, true));
            }
        }
        assertFalse(lines.isEmpty());
        return lines;
    }

    private NodeUnderTest.Result attempt(NodeUnderTest node, String line) throws IOException {
        NodeUnderTest.Result result = node.attempt(line);
        assertFalse(wasInterrupted.get(), () -> "the cluster was interrupted by or before " + line);
        assertFalse((result.text() + result.notes()).contains("internal error"), () -> line + ": " + result);
        return result;
    }

    /** Returns the command with its required arguments, or with all. A port is always given, because its default is not ours. */
    private String line(ConsoleCommand<?> command, Map<String, String> values, boolean isComplete) {
        List<String> words = new ArrayList<>(List.of(command.words()));
        for (Usage.Parameter parameter : command.usage().arguments()) {
            if (isComplete || parameter.required() || parameter.name().equals("port")) {
                String value = parameter.choices().isEmpty()
                        ? values.getOrDefault(command.words() + " " + parameter.name(), values.get(parameter.name()))
                        : parameter.choices().getFirst();
                assertNotNull(value, () -> "add a value for <" + parameter.name() + "> of " + command.words());
                words.add(value);
            }
        }
        for (Usage.Parameter option : command.usage().options()) {
            switch (option.name()) {
                case "--for", "--wait" -> words.add(option.name() + " 1s");
                case "--resolver" -> words.add("--resolver 127.0.0.1:" + RefusingPort.shared());
                default -> {}
            }
        }
        return String.join(" ", words);
    }

    /** The keys are the names of parameters, alone or behind a command. Names refer to the serving cluster wherever they can. */
    private Map<String, String> valuesOfParameters(NodeUnderTest node) throws IOException {
        String member = "127.0.0.1:" + one.clusterPort;
        String refusing = Integer.toString(RefusingPort.shared());
        Map<String, String> values = new HashMap<>();
        Map.ofEntries(
                        Map.entry("address", member),
                        Map.entry("node from-node to-node site", "n1"),
                        Map.entry("host interface", "127.0.0.1"),
                        Map.entry("network", "127.0.0.0/8"),
                        Map.entry("port", refusing),
                        Map.entry("server-ip", "127.0.0.1:" + refusing),
                        Map.entry("url", "https://127.0.0.1:" + refusing + "/test"),
                        Map.entry("domain host-name ticket-or-domain", "other.example"),
                        Map.entry("domain-name realm", "example.com"),
                        Map.entry("jid link-or-jid peer", "alice@example.com"),
                        Map.entry("room", ROOM),
                        Map.entry("space call", "board"),
                        Map.entry("name", "cb1"),
                        Map.entry("backup-file", "night.bak"),
                        Map.entry(
                                "destination",
                                Files.createTempDirectory(place, "backups").toString()),
                        Map.entry("count days epoch id lines number value", "100"),
                        Map.entry("duration time", "5m"),
                        Map.entry("password shared-secret", "a-long-secret-of-this-test"),
                        Map.entry("affiliation", "member"),
                        Map.entry("attribute", "CN:example.com"),
                        Map.entry(
                                "access-key basename bundle client crt-bundle crt-file csv-file file fingerprint group instance issuer "
                                        + "key-file message mode part path privilege record report role root subject text token user "
                                        + "username users who",
                                "other"))
                .forEach((names, value) -> List.of(names.split(" ")).forEach(name -> values.put(name, value)));
        values.put("xmpp cluster fence node", "n1 n2");
        values.put("xmpp cluster form address", "127.0.0.1:" + node.clusterPort + " " + member);
        values.put("xmpp cluster relocate address", "n1=" + member);
        values.put("site forget name", "n1");
        values.put("turn public-ip address", "127.0.0.1");
        return values;
    }

    private static List<String> dataOf(NodeUnderTest member) throws IOException {
        List<String> outputs = new ArrayList<>();
        for (String line : DATA) {
            outputs.add(member.run(line));
        }
        return outputs;
    }

    private void assertClusterHasItsData() throws IOException {
        for (NodeUnderTest member : List.of(one, two)) {
            assertFalse(member.node().cluster().isSuperseded());
            assertEquals(3, member.node().cluster().status().voters());
            assertEquals(data, dataOf(member));
        }
        two.run("xmpp user add carol");
        one.run("xmpp user del carol");
        assertFalse(wasInterrupted.get());
    }
}
