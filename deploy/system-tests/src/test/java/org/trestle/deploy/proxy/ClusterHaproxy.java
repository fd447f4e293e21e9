package org.trestle.deploy.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.DomainCertificate;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;

/**
 * HAProxy on its own machine in front of the machines 1 to 3. It runs the example of the distribution, with the replacements that the
 * example's first comment asks for.
 */
public final class ClusterHaproxy implements AutoCloseable {
    /** The sections of the example that carry long-lived connections. */
    static final List<String> STREAM_BACKENDS = List.of("trestle_clients", "trestle_components", "trestle_websockets");

    private static final Path EXAMPLE = NodeProcess.DISTRIBUTION.resolve("conf/examples/haproxy.cfg");

    /** The column of {@code show stat} that has a server's status. */
    private static final int STATUS_COLUMN = 17;

    private final Path socket;
    private final Path log;
    private final Process process;

    public ClusterHaproxy(Namespaces network, int machine, DomainCertificate tls, Path directory) throws IOException {
        socket = directory.resolve("haproxy.sock");
        log = directory.resolve("haproxy.log");
        Files.copy(tls.certificate(), directory.resolve("nodes-ca.pem"));
        Files.writeString(
                directory.resolve("combined.pem"), Files.readString(tls.certificate()) + Files.readString(tls.key()));
        String example = Files.readString(EXAMPLE)
                .replace("example.com", ProcessCluster.DOMAIN)
                .replace("/etc/ssl/xmpp", directory.toString());
        for (int node = 1; node <= 3; node++) {
            example = example.replace("10.0.0." + node, network.address(node));
        }
        // Debian's configuration, to which an operator appends the example, has such a socket too.
        Path config = Files.writeString(
                directory.resolve("haproxy.cfg"), "global\n    stats socket " + socket + " level admin\n" + example);
        List<String> command = new ArrayList<>(network.wrapper(machine));
        command.addAll(List.of("haproxy", "-W", "-db", "-n", "200", "-f", config.toString()));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Await.untilTrue(Await.TIMEOUT, () -> "HAProxy has started: " + log(), () -> {
            assertTrue(process.isAlive(), this::log);
            return Files.exists(socket);
        });
    }

    /** Returns the options that the example's first comment gives for the nodes. */
    public static String nodeOptions(String proxyAddress) throws IOException {
        StringBuilder options = new StringBuilder();
        Files.readAllLines(EXAMPLE).stream()
                .filter(line -> line.matches("# +trestle\\.\\S+ = .*"))
                .forEach(line -> options.append(line.substring(1).replace("10.0.0.9", proxyAddress))
                        .append('\n'));
        return options.toString();
    }

    /** Decides whether a node gets new streams. This affects neither its health checks nor its existing connections. */
    public void offer(int node, boolean offered) {
        for (String backend : STREAM_BACKENDS) {
            String answer = ask("set weight " + backend + "/node" + node + (offered ? " 1" : " 0"));
            assertEquals("", answer.strip());
        }
    }

    /** Waits until the streams of a node are no longer closed or refused because of its health check. */
    public void awaitUp(int node) {
        awaitStatus("trestle_alive", node, "UP");
    }

    void awaitStatus(String backend, int node, String status) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "node" + node + " is " + status + " in " + backend + ": " + log(),
                () -> ask("show stat")
                        .lines()
                        .filter(line -> line.startsWith(backend + ",node" + node + ","))
                        .anyMatch(line -> line.split(",", -1)[STATUS_COLUMN].equals(status)));
    }

    private String ask(String command) {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            channel.write(StandardCharsets.UTF_8.encode(command + "\n"));
            return new String(Channels.newInputStream(channel).readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException failed) {
            throw new UncheckedIOException(log(), failed);
        }
    }

    /** Reloads as {@code systemctl reload haproxy} does, and waits until the former process has stopped its health checks. */
    void reload() throws IOException, InterruptedException {
        int logged = log().length();
        Shell.run("sh", "-c", "kill -USR2 " + process.pid());
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "HAProxy has reloaded: " + log(),
                () -> log().substring(logged).contains("trestle_alive stopped"));
    }

    public String log() {
        try {
            return Files.readString(log);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    @Override
    public void close() {
        List<ProcessHandle> workers = process.descendants().toList();
        process.destroyForcibly().onExit().join();
        workers.forEach(ProcessHandle::destroyForcibly);
    }
}
