package org.trestle.bridge.janus.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs Janus as a child process of the bridge, for hosts without the package's systemd units. If the bridge runs as root,
 * Janus runs as the user {@code nobody}. The kernel kills Janus when the thread that started it ends.
 */
final class ChildJanusLauncher implements JanusLauncher {
    private static final int NOBODY = 65_534;

    private final Path directory;
    private final boolean changesUser = canChangeUser();
    private final List<String> command = new ArrayList<>();

    ChildJanusLauncher(Path directory) throws IOException {
        this.directory = directory;
        // Janus raises its own limit for core dumps, so the hard limit must be zero.
        command.addAll(List.of(program("prlimit"), "--core=0:0", program("setpriv"), "--no-new-privs"));
        if (changesUser) {
            command.addAll(List.of("--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
        }
        command.addAll(List.of("--pdeathsig", "KILL", "/bin/sh", "-s"));
    }

    private static String program(String name) throws IOException {
        return Stream.of("/usr/bin/", "/bin/")
                .map(folder -> folder + name)
                .filter(file -> Files.isExecutable(Path.of(file)))
                .findFirst()
                .orElseThrow(() -> new IOException(name + " was not found; install util-linux"));
    }

    /** Returns whether this process has CAP_CHOWN, CAP_KILL, CAP_SETGID and CAP_SETUID, and nobody's ID is mapped. */
    private static boolean canChangeUser() throws IOException {
        long needed = 1L | 1L << 5 | 1L << 6 | 1L << 7;
        Matcher effective =
                Pattern.compile("CapEff:\\s*(\\p{XDigit}+)").matcher(Files.readString(Path.of("/proc/self/status")));
        return effective.find()
                && (Long.parseUnsignedLong(effective.group(1), 16) & needed) == needed
                && Files.readAllLines(Path.of("/proc/self/uid_map")).stream()
                        .map(line -> line.strip().split("\\s+"))
                        .anyMatch(range -> Long.parseLong(range[0]) <= NOBODY
                                && NOBODY < Long.parseLong(range[0]) + Long.parseLong(range[2]));
    }

    @Override
    public Running start(String script) throws IOException {
        // Only the bridge's user can enter the outer directory. Janus inherits the inner one as its working directory,
        // so other processes of the user nobody cannot open its files by their path.
        Path working = Files.createDirectories(directory.resolve("run"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
        if (changesUser) {
            Files.setAttribute(working, "unix:uid", NOBODY);
        }
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(working.toFile()).redirectErrorStream(true);
        builder.environment().clear();
        Process process = builder.start();
        try (OutputStream input = process.getOutputStream()) {
            input.write(script.getBytes(StandardCharsets.UTF_8));
        } catch (IOException exited) {
            // The process has failed before it read the script. Its output and exit status give the reason.
        }
        return new Child(process);
    }

    @Override
    public @Nullable String warning() {
        return changesUser
                ? null
                : "Janus runs as the same user as the call bridge, and can read that user's secrets; "
                        + "trestle-bridge.service of the Debian package runs it as a user of its own";
    }

    private record Child(Process process) implements Running {
        @Override
        public String description() {
            return "process " + process.pid();
        }

        @Override
        public InputStream output() {
            return process.getInputStream();
        }

        @Override
        public void kill() {
            process.toHandle().destroyForcibly();
        }

        @Override
        public String awaitExit() throws InterruptedException {
            return "exit status " + process.waitFor();
        }
    }
}
