package org.trestle.deploy.edge;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;

/** A node, call bridge or edge on a simulated host. This class stands in for its systemd unit. */
public final class HostService {
    private static final int TAIL_LINES = 25;

    private final List<String> host;
    private final List<String> arguments;
    private final Path log;
    private @Nullable Process process;
    private int logOffset;

    /**
     * @param host the command prefix that enters the host
     * @param arguments the arguments of the program {@code trestle}
     */
    public HostService(List<String> host, Path log, String... arguments) {
        this.host = host;
        this.log = log;
        this.arguments = List.of(arguments);
    }

    public static List<String> command(List<String> host, List<String> arguments) {
        List<String> command = new ArrayList<>(host);
        command.addAll(List.of(
                "env",
                "TRESTLE_JAVA_OPTS=" + (TimeLimits.ENFORCED ? NodeProcess.SHIPPED_JAVA : NodeProcess.CHEAP_JAVA),
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString()));
        command.addAll(arguments);
        return command;
    }

    /** Starts the process without waiting for it. */
    public void start() throws IOException {
        start(List.of());
    }

    /** Starts the process with an additional command prefix. */
    void start(List<String> wrapper) throws IOException {
        logOffset = log().length();
        process = new ProcessBuilder(
                        command(Stream.concat(host.stream(), wrapper.stream()).toList(), arguments))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    public void awaitReady() {
        Await.untilTrue(Await.TIMEOUT.multipliedBy(2), () -> "READY in " + tail(), () -> {
            if (!isRunning()) {
                throw new AssertionError("the process has exited: " + tail());
            }
            return log().indexOf("READY", logOffset) >= 0;
        });
    }

    public boolean isRunning() {
        return process != null && process.isAlive();
    }

    /** Sends SIGTERM and waits for the process to exit. */
    void stop() {
        Process running = Objects.requireNonNull(process);
        running.destroy();
        Await.untilTrue(Await.TIMEOUT, () -> "the process exits: " + tail(), () -> !running.isAlive());
    }

    /** Sends SIGKILL to the process and its children, and waits for the process to exit. */
    public void kill() {
        if (process != null) {
            List<ProcessHandle> children = process.descendants().toList();
            process.destroyForcibly().onExit().join();
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }

    long residentBytes() throws IOException {
        return ResourceUsage.of(List.of(Objects.requireNonNull(process).pid())).memoryBytes();
    }

    long descriptors() {
        try (Stream<Path> open = Files.list(
                Path.of("/proc", Long.toString(Objects.requireNonNull(process).pid()), "fd"))) {
            return open.count();
        } catch (IOException exited) {
            throw new UncheckedIOException(exited);
        }
    }

    String log() {
        try {
            return Files.exists(log) ? new String(Files.readAllBytes(log), StandardCharsets.UTF_8) : "";
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    String tail() {
        List<String> lines = log().lines().toList();
        return log + "\n" + String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()));
    }
}
