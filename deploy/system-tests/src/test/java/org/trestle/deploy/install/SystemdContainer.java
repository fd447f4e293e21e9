package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.testing.SkipPolicy;

/** A root file system in which systemd runs as a container. Unless it is given a network, it has only loopback. */
final class SystemdContainer implements AutoCloseable {
    private final Process machine;
    private final Path log;

    private SystemdContainer(Process machine, Path log) {
        this.machine = machine;
        this.log = log;
    }

    /** Boots the container. Prints the reason and returns null if systemd cannot be started. */
    static @Nullable SystemdContainer boot(Path disk, Path log) throws IOException {
        return start(log, Stream.of(disk.toString(), "--private-network"));
    }

    /** Boots the container in an existing network namespace, in which it may add addresses, as keepalived does. */
    static @Nullable SystemdContainer boot(Path disk, Path log, Path namespace) throws IOException {
        return start(
                log, Stream.of(disk.toString(), "--network-namespace-path=" + namespace, "--capability=CAP_NET_ADMIN"));
    }

    /** Boots a container whose systemd can apply CPU weights, with options of systemd-nspawn. It shares the test's loopback. */
    static @Nullable SystemdContainer bootWithWeights(Path disk, Path log, String... options) throws IOException {
        return start(log, Stream.concat(Stream.of("--weights", disk.toString()), Stream.of(options)));
    }

    private static @Nullable SystemdContainer start(Path log, Stream<String> arguments) throws IOException {
        if (!Programs.has("systemd-nspawn")) {
            SkipPolicy.skipPart("systemd-nspawn", "the program is not installed");
            return null;
        }
        Process process = new ProcessBuilder(
                        Stream.concat(Stream.of("unshare", "--mount", "system-tests/src/test/sh/boot"), arguments)
                                .toList())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        SystemdContainer booted = new SystemdContainer(process, log);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "systemd is running; its output:\n" + booted.output(),
                () -> !process.isAlive() || booted.isUp());
        if (!process.isAlive()) {
            SkipPolicy.skipPart("systemd-boot", "systemd does not start in a container here: " + booted.output());
            return null;
        }
        return booted;
    }

    /** Returns the command prefix that runs a command in the container. */
    List<String> wrapper() {
        return init().map(
                        first -> List.of("nsenter", "--target", Long.toString(first.pid()), "--all", "--root", "--wd"))
                .orElse(List.of("false"));
    }

    private Optional<ProcessHandle> init() {
        return machine.descendants()
                .filter(each -> each.info().command().orElse("").endsWith("/systemd"))
                .findFirst();
    }

    /** Ends all processes of the container at once, without a shutdown. */
    void cutPower() {
        init().ifPresent(ProcessHandle::destroyForcibly);
    }

    void awaitEnd() throws InterruptedException {
        assertTrue(machine.waitFor(60, TimeUnit.SECONDS), this::output);
    }

    private boolean isUp() {
        try {
            String state = Shell.tryRun(Stream.concat(wrapper().stream(), Stream.of("systemctl", "is-system-running"))
                            .toArray(String[]::new))
                    .text();
            return state.contains("running") || state.contains("degraded");
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private String output() {
        try {
            return Files.readString(log);
        } catch (IOException gone) {
            return gone.toString();
        }
    }

    @Override
    public void close() throws InterruptedException {
        machine.destroy();
        awaitEnd();
    }
}
