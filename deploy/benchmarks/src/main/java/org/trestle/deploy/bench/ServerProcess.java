package org.trestle.deploy.bench;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts a server process, waits until it is ready, and stops it together with its children. */
public final class ServerProcess {
    private static final int START_SECONDS = 180;
    private static final int END_SECONDS = 15;

    private @Nullable Process process;
    private @Nullable Path log;

    /** Starts the process and appends its output to {@code log}. */
    public void start(ProcessBuilder builder, Path log) throws IOException {
        this.log = log;
        process = builder.redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
                .start();
    }

    /** Waits until the address accepts connections. Throws if the process exits or three minutes pass. */
    public void awaitPort(InetSocketAddress address) throws IOException {
        long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS);
        while (true) {
            try (Socket socket = new Socket()) {
                socket.connect(address, 1000);
                return;
            } catch (IOException notYet) {
                if (process == null || awaitExit(process, 100) || System.nanoTime() > until) {
                    throw new IOException("nothing listens on " + address + "; see " + log, notYet);
                }
            }
        }
    }

    /** Like {@link #awaitPort}, for a Unix socket. Its file exists before it accepts connections. */
    public void awaitSocket(Path file) throws IOException {
        long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS);
        while (true) {
            try {
                SocketChannel.open(UnixDomainSocketAddress.of(file)).close();
                return;
            } catch (IOException notYet) {
                if (process == null || awaitExit(process, 100) || System.nanoTime() > until) {
                    throw new IOException("nothing listens on " + file + "; see " + log, notYet);
                }
            }
        }
    }

    /** Sends SIGTERM and then SIGKILL to the process and its descendants. Does nothing if it is not running. */
    public void stop() throws IOException {
        stop(Duration.ofSeconds(END_SECONDS));
    }

    /** Like {@link #stop()}, with the time that the process gets before SIGKILL. */
    public void stop(Duration grace) throws IOException {
        Process running = process;
        if (running == null) {
            return;
        }
        process = null;
        List<ProcessHandle> all = Stream.concat(running.descendants(), Stream.of(running.toHandle()))
                .toList();
        all.forEach(ProcessHandle::destroy);
        awaitExit(running, grace.toMillis());
        all.forEach(ProcessHandle::destroyForcibly);
        awaitExit(running, TimeUnit.SECONDS.toMillis(END_SECONDS));
    }

    /** Sends SIGKILL to the process and its descendants. Does nothing if it is not running. */
    public void kill() throws IOException {
        Process running = process;
        if (running != null) {
            process = null;
            List<ProcessHandle> descendants = running.descendants().toList();
            running.destroyForcibly();
            descendants.forEach(ProcessHandle::destroyForcibly);
            awaitExit(running, TimeUnit.SECONDS.toMillis(END_SECONDS));
        }
    }

    /** Returns the process ID, or an empty list if the process is stopped. */
    public List<Long> ids() {
        return process == null ? List.of() : List.of(process.pid());
    }

    /** Runs a program with the given input and returns its output. Throws if the program fails. */
    public static String run(ProcessBuilder builder, String input) throws IOException {
        Process program = builder.redirectErrorStream(true).start();
        String output = communicate(program, input);
        if (!awaitExit(program, TimeUnit.SECONDS.toMillis(START_SECONDS)) || program.exitValue() != 0) {
            throw new IOException(String.join(" ", builder.command()) + " failed: " + output);
        }
        return output;
    }

    private static String communicate(Process program, String input) throws IOException {
        try (var in = program.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        }
        return new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Returns a program's help text, regardless of its exit status. Throws if the program is missing. */
    public static String help(String program) throws IOException {
        return communicate(
                new ProcessBuilder(program, "--help").redirectErrorStream(true).start(), "");
    }

    /** Returns a program's output, or an empty string if it is missing or fails. */
    public static String outputOrEmpty(String... command) {
        try {
            return run(new ProcessBuilder(command), "").strip();
        } catch (IOException missing) {
            return "";
        }
    }

    /** Waits at most {@code millis} for the process, and returns whether it has exited. */
    public static boolean awaitExit(Process process, long millis) throws IOException {
        try {
            return process.waitFor(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException(interrupted);
        }
    }

    /** Creates an empty directory, deleting any existing content. */
    public static Path recreateDirectory(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
            }
        }
        return Files.createDirectories(directory);
    }
}
