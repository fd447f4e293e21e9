package org.trestle.deploy.support;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An edge that forwards clients to a cluster, by default on 127.0.0.4. It has no TURN relay. */
public final class EdgeProcess implements AutoCloseable {
    /** The port to which the nodes connect if the edge has its own machine. */
    public static final int TUNNEL_PORT = 5291;

    private static final String LOOPBACK = "127.0.0.4";

    private final Path config;
    private final List<String> wrapper;
    private final String address;
    private final int tunnelPort;
    private @Nullable Process process;

    /** Starts the edge of a distribution and adds it to the node's cluster. */
    public EdgeProcess(Path distribution, NodeProcess node) throws IOException, InterruptedException {
        this(distribution, node, "");
    }

    /** @param options additional lines for the configuration file */
    public EdgeProcess(Path distribution, NodeProcess node, String options) throws IOException, InterruptedException {
        this(
                distribution,
                node,
                List.of(),
                LOOPBACK,
                Ports.free(2, List.of(LOOPBACK)),
                "trestle.edge.timeout = 30 s\n" + options);
    }

    /** Starts an edge with the default timeout on a machine of its own. */
    public EdgeProcess(NodeProcess node, Namespaces network, int machine) throws IOException, InterruptedException {
        this(NodeProcess.DISTRIBUTION, node, network.wrapper(machine), network.address(machine), TUNNEL_PORT, "");
    }

    private EdgeProcess(
            Path distribution, NodeProcess node, List<String> wrapper, String address, int tunnelPort, String options)
            throws IOException, InterruptedException {
        this.wrapper = wrapper;
        this.address = address;
        this.tunnelPort = tunnelPort;
        config = node.directory().resolveSibling("edge.conf");
        Files.writeString(
                config,
                """
                trestle {
                  edge { data = "%s", inner = %s, outer = %s, tunnel = %d, client = %d, https = null, http = null }
                  turn.enabled = false
                }
                """.formatted(
                                        config.resolveSibling("edge"),
                                        address,
                                        address,
                                        tunnelPort,
                                        clients().getPort())
                        + options);
        String[] instructions =
                Shell.run(command(distribution, "init").toArray(String[]::new)).split("\\s+");
        start(distribution);
        try {
            node.command("edge", "add", "edge1", address + ":" + tunnelPort, instructions[instructions.length - 1]);
        } catch (AssertionError refused) {
            close();
            throw refused;
        }
    }

    public InetSocketAddress clients() {
        return new InetSocketAddress(address, tunnelPort + 1);
    }

    /** Stops the edge with SIGTERM, and starts that of another distribution with the same data. */
    public void upgrade(Path distribution) throws IOException {
        if (process != null) {
            process.destroy();
            process.onExit().join();
        }
        start(distribution);
    }

    private void start(Path distribution) throws IOException {
        Path log = config.resolveSibling("edge.log");
        ProcessBuilder builder = new ProcessBuilder(command(distribution, "run"));
        builder.environment().put("TRESTLE_JAVA_OPTS", NodeProcess.CHEAP_JAVA);
        process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the edge is ready; it logs:\n" + read(log),
                () -> read(log).contains("READY"));
    }

    private static String read(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException unreadable) {
            return unreadable.toString();
        }
    }

    private List<String> command(Path distribution, String verb) {
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(
                List.of(distribution.resolve("bin/trestle").toString(), "edge", verb, "--config", config.toString()));
        return command;
    }

    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }
}
