package org.trestle.deploy.support;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An edge on 127.0.0.4 that forwards clients to a cluster on the loopback interface. It has no TURN relay. */
public final class EdgeProcess implements AutoCloseable {
    private static final String ADDRESS = "127.0.0.4";

    private final Path config;
    private final int tunnelPort = Ports.free(2, List.of(ADDRESS));
    private @Nullable Process process;

    /** Starts the edge of a distribution and adds it to the node's cluster. */
    public EdgeProcess(Path distribution, NodeProcess node) throws IOException, InterruptedException {
        this(distribution, node, "");
    }

    /** @param options additional lines for the configuration file */
    public EdgeProcess(Path distribution, NodeProcess node, String options) throws IOException, InterruptedException {
        config = node.directory().resolveSibling("edge.conf");
        Files.writeString(
                config,
                """
                trestle {
                  edge { data = "%s", inner = %s, outer = %s, tunnel = %d, client = %d, https = null, http = null, timeout = 30 s }
                  turn.enabled = false
                }
                """.formatted(
                                        config.resolveSibling("edge"),
                                        ADDRESS,
                                        ADDRESS,
                                        tunnelPort,
                                        clients().getPort())
                        + options);
        String[] instructions = Shell.run(program(distribution), "edge", "init", "--config", config.toString())
                .split("\\s+");
        start(distribution);
        try {
            node.command("edge", "add", "edge1", ADDRESS + ":" + tunnelPort, instructions[instructions.length - 1]);
        } catch (AssertionError refused) {
            close();
            throw refused;
        }
    }

    public InetSocketAddress clients() {
        return new InetSocketAddress(ADDRESS, tunnelPort + 1);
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
        ProcessBuilder builder =
                new ProcessBuilder(program(distribution), "edge", "run", "--config", config.toString());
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

    private static String program(Path distribution) {
        return distribution.resolve("bin/trestle").toString();
    }

    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }
}
