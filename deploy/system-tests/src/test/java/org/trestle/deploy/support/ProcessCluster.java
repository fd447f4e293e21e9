package org.trestle.deploy.support;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Nodes, usually three, that form a cluster through the console commands. */
public final class ProcessCluster implements AutoCloseable {
    public static final String DOMAIN = "trestle.test";

    private static final Duration LIMIT = Duration.ofSeconds(120);
    private static final Duration PORT_DELAY = Duration.ofSeconds(10);
    private static final Pattern TOKEN = Pattern.compile("trestle-[A-Za-z0-9_-]+");
    private static final Pattern SECRET = Pattern.compile("Secret *: *(\\S+)");
    private static final Pattern PEER = Pattern.compile("(?m)^\\S+:\\d+( \\(Leader\\))?$");

    private final Path directory;
    private final List<NodeProcess> nodes;

    private ProcessCluster(Path directory, List<NodeProcess> nodes) {
        this.directory = directory;
        this.nodes = List.copyOf(nodes);
    }

    /** Creates nodes on 127.0.0.1 to 127.0.0.3, with free ports. */
    public static ProcessCluster onLoopback() throws IOException {
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1", "127.0.0.2", "127.0.0.3"));
        return of(base, i -> "127.0.0." + i, i -> List.of());
    }

    /** Creates nodes 1 to 3. {@code wrapper} supplies the command prefix for each node's process. */
    public static ProcessCluster of(int base, IntFunction<String> address, IntFunction<List<String>> wrapper)
            throws IOException {
        return of(3, base, address, wrapper);
    }

    /** Creates nodes 1 to {@code count}. */
    public static ProcessCluster of(int count, int base, IntFunction<String> address, IntFunction<List<String>> wrapper)
            throws IOException {
        Path directory = Files.createTempDirectory(
                "trestle-it-"); // The path must be short, because a socket path is limited to 107 characters.
        List<NodeProcess> nodes = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            nodes.add(
                    new NodeProcess(directory.resolve("n" + i), "node" + i, address.apply(i), base, wrapper.apply(i)));
        }
        return new ProcessCluster(directory, nodes);
    }

    /** Gives all nodes the product's timeouts, from their next start. */
    public ProcessCluster withDefaultTimeouts() {
        nodes.forEach(NodeProcess::useDefaultTimeouts);
        return this;
    }

    /** Gives all nodes {@link NodeProcess#CHEAP_JAVA}, from their next start. */
    public ProcessCluster withCheapJava() {
        nodes.forEach(NodeProcess::withCheapJava);
        return this;
    }

    /** Like {@link #withCheapJava}, but keeps the shipped options with {@code -Dtrestle.shipped=true}, as in the release check. */
    public ProcessCluster withCheapJavaUnlessShipped() {
        return Boolean.getBoolean("trestle.shipped") ? this : withCheapJava();
    }

    public NodeProcess node(int number) {
        return nodes.get(number - 1);
    }

    public List<NodeProcess> nodes() {
        return nodes;
    }

    /** Starts the nodes and forms a cluster for the test domain. */
    public void form() throws IOException {
        for (NodeProcess node : nodes) {
            node.start();
        }
        nodes.forEach(NodeProcess::awaitConsole);
        node(1).command("xmpp", "domain", DOMAIN);
        node(1).command("xmpp", "cluster", "initialize");
        nodes.stream().skip(1).forEach(node -> join(node, node(1)));
        awaitHealthy();
    }

    public void join(NodeProcess newcomer, NodeProcess member, String... options) {
        Matcher token = TOKEN.matcher(member.command("xmpp", "cluster", "invite"));
        if (!token.find()) {
            throw new AssertionError("no token in the answer to invite");
        }
        String target = member.address() + ":" + member.clusterPort();
        List<String> words = new ArrayList<>(List.of("xmpp", "cluster", "join", target, token.group()));
        words.addAll(List.of(options));
        newcomer.command(words.toArray(String[]::new));
    }

    /** Waits until every node is ready and reports all nodes as up, all but a witness as peers, and a leader. */
    public void awaitHealthy() {
        int count = nodes.size();
        long servers = nodes.stream().filter(node -> !node.isWitness()).count();
        for (NodeProcess node : nodes) {
            Await.untilTrue(LIMIT, () -> node + " reports all nodes up: " + status(node) + node.tail(), () -> {
                String status = status(node);
                return status.matches("(?s)State: (LEADER|FOLLOWER)\n.*")
                        && status.contains(count + " of " + count + " up")
                        && status.contains("(Leader)")
                        && peers(status).size() == servers;
            });
            // A node opens its XMPP ports a moment after it has a quorum again. One that is draining keeps them closed.
            long deadline = System.nanoTime() + PORT_DELAY.toNanos();
            Await.untilTrue(
                    LIMIT,
                    () -> node + " listens",
                    () -> node.isWitness() || node.listens() || System.nanoTime() > deadline);
        }
    }

    /** Returns the peer lines of {@code xmpp cluster status}. */
    public static List<String> peers(String status) {
        return PEER.matcher(status).results().map(line -> line.group()).toList();
    }

    public String status(NodeProcess node) {
        AdminSocket.Answer answer = node.tryCommand("xmpp", "cluster", "status");
        return answer == null ? "no answer" : answer.text();
    }

    /**
     * Waits until {@code xmpp cluster journal} on every node reports how {@code node} ended, in the line of its term or
     * in a separate line.
     */
    public void awaitJournalEntry(NodeProcess node, String end) {
        Pattern received =
                Pattern.compile("(?m)^(term \\d+  " + node + " led from .*; it|  \\S+  " + node + ") " + end);
        for (NodeProcess each : nodes) {
            Await.untilTrue(
                    LIMIT,
                    () -> each + " tells " + received + ": " + each.command("xmpp", "cluster", "journal"),
                    () -> received.matcher(each.command("xmpp", "cluster", "journal"))
                            .find());
        }
    }

    public NodeProcess leader() {
        return Await.until(LIMIT, () -> "a leader", this::leaderNow);
    }

    /** Returns any follower. */
    public NodeProcess follower() {
        NodeProcess leader = leader();
        return nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
    }

    @Nullable
    NodeProcess leaderNow() {
        return nodes.stream()
                .filter(node -> node.alive() && node.state().equals("LEADER"))
                .findFirst()
                .orElse(null);
    }

    /** Waits for another leader without querying {@code except}, which may be paused. */
    public NodeProcess leaderExcept(NodeProcess except, Duration limit) {
        return Await.until(
                limit,
                () -> "a leader other than " + except,
                () -> nodes.stream()
                        .filter(node ->
                                node != except && node.alive() && node.state().equals("LEADER"))
                        .findFirst()
                        .orElse(null));
    }

    public void addUser(String name, String password) {
        node(2).commandWithInput(password + "\n", "xmpp", "user", "add", name + "@" + DOMAIN, "--password-file", "-");
    }

    /** Adds a call bridge and returns its secret. */
    public String addBridge(String name) {
        return addBridge(node(3), name);
    }

    public String addBridge(NodeProcess node, String name) {
        Matcher secret = SECRET.matcher(node.command("xmpp", "callbridge", "add", name));
        if (!secret.find()) {
            throw new AssertionError("no secret in the answer to callbridge add");
        }
        return secret.group(1);
    }

    public InetSocketAddress components(int node) {
        return new InetSocketAddress(node(node).address(), node(node).componentPort());
    }

    @Override
    public void close() throws IOException {
        for (NodeProcess node : nodes) {
            try {
                if (node.alive()) {
                    node.kill();
                }
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        if (System.getProperty("trestle.keep") == null) {
            delete(directory);
        }
    }

    public static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
