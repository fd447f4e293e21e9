package org.trestle.deploy.support;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The packaged call bridge, running as a process of the distribution with the configuration from {@code bridge init}. */
public final class BridgeProcess implements AutoCloseable {
    private static final Pattern JANUS_PID = Pattern.compile("Janus is running as process (\\d+)");

    private final String name;
    private final Path config;
    private final Path log;
    private final List<String> wrapper;
    private @Nullable Process process;

    /**
     * @param options additional lines for the configuration file
     * @param wrapper a command prefix, such as one that enters a network namespace
     */
    public BridgeProcess(NodeProcess node, String name, String options, List<String> wrapper) throws IOException {
        this.name = name;
        this.config = node.directory().resolveSibling(name + ".conf");
        this.log = node.directory().resolveSibling(name + ".log");
        this.wrapper = List.copyOf(wrapper);
        node.command("bridge", "init", name);
        Files.move(node.directory().resolve("bridge.conf"), config);
        Files.writeString(config, Files.readString(config).replaceAll("srv-domain = .*", "") + options + "\n");
    }

    public String domain() {
        return name + "." + ProcessCluster.DOMAIN;
    }

    /** Starts the process without waiting for it. */
    public void start() throws IOException {
        start(NodeProcess.DISTRIBUTION);
    }

    /** Starts the bridge of another distribution without waiting for it. */
    public void start(Path distribution) throws IOException {
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(
                List.of(distribution.resolve("bin/trestle").toString(), "bridge", "--config", config.toString()));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    /** Waits until the cluster has accepted the running process as a host of spaces. */
    public void awaitReady() {
        Await.untilTrue(Await.TIMEOUT, () -> name + " is ready; it logs:\n" + log(), () -> log().contains("READY"));
    }

    public String log() {
        try {
            return Files.readString(log);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the Janus process that the bridge has started last. */
    public ProcessHandle janus() {
        String pid = JANUS_PID
                .matcher(log())
                .results()
                .reduce((earlier, later) -> later)
                .orElseThrow(() -> new AssertionError(log()))
                .group(1);
        return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    }

    /** Sends SIGKILL and waits for the process to exit. */
    public void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
            process = null;
        }
    }

    @Override
    public void close() {
        kill();
    }
}
