package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.web.login.TestAdminAccounts;
import org.trestle.base.time.Timers;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** A complete node with a relay in this process, which can restart and need not have a quorum. */
final class NodeUnderTest implements AutoCloseable {
    static final String PASSWORD = "a long password";

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    final int clientPort = SshConsoleFixture.freePort();
    final int clusterPort = clientPort + 2;
    final int sshPort = clientPort + 3;
    final Path data;

    private final Path config;
    private final Map<String, byte[]> files;
    private @Nullable Node node;

    /** @param notes what the command has printed to standard error */
    record Result(int exit, String text, String notes) {}

    /** @param files the operator's files, which several nodes can share */
    NodeUnderTest(Path place, String name, Map<String, byte[]> files) throws IOException {
        this.files = files;
        data = Files.createDirectory(place.resolve(name)).resolve("data");
        config = Files.writeString(data.resolveSibling("node.conf"), """
                trestle {
                  data = data
                  node { name = %s, address = 127.0.0.1 }
                  listen { address = 127.0.0.1, client = %d, component = %d, cluster = %d, web = null, ssh = %d }
                  turn { port = %d, tls-port = %d, icmp = false, peers.loopback = true }
                }
                """.formatted(
                        name, clientPort, clientPort + 1, clusterPort, sshPort, clientPort + 4, clientPort + 5));
    }

    /** Adds an option below {@code trestle}, which takes effect at the next start. */
    NodeUnderTest with(String option) throws IOException {
        Files.writeString(config, Files.readString(config) + "trestle." + option + "\n");
        return this;
    }

    NodeUnderTest start() throws Exception {
        return start(UnaryOperator.identity());
    }

    NodeUnderTest start(UnaryOperator<Timers> timers) throws Exception {
        node = Node.start(NodeOptions.load(config, null), timers);
        return this;
    }

    NodeUnderTest awaitServing() throws Exception {
        node().startup().serving().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        return this;
    }

    Node node() {
        return Objects.requireNonNull(node, "the node is not running");
    }

    void join(NodeUnderTest member) throws IOException {
        String token = member.run("xmpp cluster invite --json").replaceAll("(?s).*\"token\":\"([^\"]+)\".*", "$1");
        run("xmpp cluster join 127.0.0.1:" + member.clusterPort + " " + token + " --drop-data");
    }

    /** Runs a command that must succeed, and returns its output. */
    String run(String line) throws IOException {
        Result result = attempt(line);
        assertEquals(0, result.exit(), line + ": " + result);
        return result.text();
    }

    Result attempt(String line) throws IOException {
        StringBuilder text = new StringBuilder();
        StringBuilder notes = new StringBuilder();
        int exit = node().commands()
                .run(new CommandLineInvocation("trestle", List.of(line.split(" "))), new Terminal() {
                    @Override
                    public void out(String part) {
                        text.append(part);
                    }

                    @Override
                    public void err(String part) {
                        notes.append(part);
                    }

                    @Override
                    public byte[] file(String name) throws ConsoleException {
                        byte[] content = files.get(name);
                        if (content == null) {
                            throw new ConsoleException("there is no file " + name);
                        }
                        return content;
                    }

                    @Override
                    public AtomicFileOutputStream create(String name, boolean replace) {
                        return inMemory(name);
                    }

                    @Override
                    public String secret(String prompt) {
                        return PASSWORD;
                    }
                });
        return new Result(exit, text.toString(), notes.toString());
    }

    private AtomicFileOutputStream inMemory(String name) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        return new AtomicFileOutputStream() {
            @Override
            public void write(byte[] bytes, int offset, int length) {
                content.write(bytes, offset, length);
            }

            @Override
            public String finish() {
                files.put(name, content.toByteArray());
                return name;
            }
        };
    }

    /** Passes a request from this host to the route that serves it. {@code operator} logs in with {@link #PASSWORD}. */
    HttpRouteResponse request(String method, String path, String form, @Nullable String operator) throws Exception {
        HttpHeaders headers = new DefaultHttpHeaders().add("X-Trestle", "1");
        if (!form.isEmpty()) {
            headers.add("Content-Type", "application/x-www-form-urlencoded");
        }
        if (operator != null) {
            headers.add("Authorization", TestAdminAccounts.basic(operator + ":" + PASSWORD));
        }
        return node().routes().stream()
                .filter(route -> route.serves(path))
                .findFirst()
                .orElseThrow()
                .answer(new HttpRequest(
                        method,
                        path,
                        Map.of(),
                        path,
                        headers,
                        form.getBytes(UTF_8),
                        ConnectionPeer.direct(new InetSocketAddress("127.0.0.1", 1)),
                        true,
                        "example.com",
                        new CompletableFuture<>(),
                        () -> {}))
                .toCompletableFuture()
                .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    HttpRouteResponse get(String path) throws Exception {
        return request("GET", path, "", null);
    }

    static String text(HttpRouteResponse response) {
        return new String(response.content(), UTF_8);
    }

    /** Waits for a condition that the node offers no event for. */
    static void until(String what, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.call()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("timed out waiting until " + what);
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    @Override
    public void close() {
        Node running = node;
        node = null;
        if (running != null) {
            running.close();
        }
    }
}
