package org.trestle.deploy.support;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The connector, running as a process of the distribution with the configuration from {@code connector init}. */
public final class ConnectorProcess implements AutoCloseable {
    private static final Pattern PEAK_MEMORY = Pattern.compile("VmHWM:\\s*(\\d+) kB");

    private final Path directory;
    private final int componentPort;
    private Path distribution = NodeProcess.DISTRIBUTION;
    private @Nullable Process process;

    /** @param bridges the call bridges that may connect */
    public ConnectorProcess(NodeProcess node, String name, String... bridges) throws IOException {
        this(initialize(node, name, bridges));
    }

    /** @param directory a directory that already contains {@code connector.conf} */
    public ConnectorProcess(Path directory) throws IOException {
        this.directory = directory;
        componentPort = Ports.free(2, List.of("127.0.0.1"));
        configure("component-port = " + componentPort + ", client-port = " + clientPort() + ", srv-domain = null");
    }

    private static Path initialize(NodeProcess node, String name, String... bridges) throws IOException {
        Path directory = Files.createDirectory(node.directory().resolveSibling(name));
        node.command(Stream.concat(Stream.of("connector", "init"), Stream.of(bridges))
                .toArray(String[]::new));
        Files.move(node.directory().resolve("connector.conf"), directory.resolve("connector.conf"));
        return directory;
    }

    /** Adds options to the section {@code trestle.connector}, from the next start. */
    public void configure(String options) throws IOException {
        Files.writeString(config(), Files.readString(config()) + "trestle.connector { " + options + " }\n");
    }

    /** Selects another build, such as an earlier release, from the next start. */
    public void useDistribution(Path other) {
        distribution = other;
    }

    /** Removes all nodes and fingerprints but the first from the configuration. */
    public void keepOnlyFirstNode() throws IOException {
        Files.writeString(
                config(), Files.readString(config()).replaceAll("((?:nodes|fingerprints) = \\[\"[^\"]*\").*", "$1]"));
    }

    private Path config() {
        return directory.resolve("connector.conf");
    }

    public int componentPort() {
        return componentPort;
    }

    public int clientPort() {
        return componentPort + 1;
    }

    /** Returns the self-signed certificate of the client port. */
    public Path certificate() {
        return directory.resolve("connector-certificate/tls/self.crt");
    }

    /** Starts the process, and waits until its ports are open. */
    public void start() throws IOException {
        start(List.of());
    }

    /** @param wrapper the command prefix that selects the machine */
    public void start(List<String> wrapper) throws IOException {
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(NodeProcess.RESTORE_SIGHUP);
        command.addAll(
                List.of(distribution.resolve("bin/trestle").toString(), "connector", "--config", config().toString()));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        Await.untilTrue(
                Await.TIMEOUT, () -> "the connector is ready; it logs:\n" + log(), () -> log().contains("READY"));
    }

    /** Sends the process a signal, such as {@code STOP}. */
    public void signal(String name) throws IOException, InterruptedException {
        Shell.run(
                "kill",
                "-" + name,
                Long.toString(Objects.requireNonNull(process).pid()));
    }

    /** Sends SIGTERM, and waits for the process to exit. */
    public void stop() {
        Process running = Objects.requireNonNull(process);
        running.destroy();
        running.onExit().join();
        process = null;
    }

    /** Returns the name under which the cluster lists this connector. */
    public String instance() {
        return Pattern.compile("this instance is ([\\w-]+)")
                .matcher(log())
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    public String log() {
        try {
            return Files.readString(directory.resolve("log"));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the text of the file in which the connector keeps what it has learned about the nodes. */
    public String savedNodes() {
        Path file = directory.resolve("connector-nodes");
        try {
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the address of the node to which this peer has connected last. */
    public String nodeOf(String peer) {
        return Pattern.compile("connected to ([0-9.]+):\\d+ as " + Pattern.quote(peer))
                .matcher(log())
                .results()
                .reduce((earlier, later) -> later)
                .orElseThrow(() -> new AssertionError(log()))
                .group(1);
    }

    /** Returns the highest resident memory of the running process so far. */
    public long peakMemoryMib() throws IOException {
        String status = Files.readString(
                Path.of("/proc", Long.toString(Objects.requireNonNull(process).pid()), "status"));
        return Long.parseLong(PEAK_MEMORY
                        .matcher(status)
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group(1))
                >> 10;
    }

    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
            process = null;
        }
    }
}
