package org.trestle.deploy.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.trestle.deploy.histories.Fault;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;

/** A real one-node Kubernetes in namespaces of its own, which has the image of this build. */
public final class Kubernetes implements AutoCloseable {

    /** The limit for anything that starts pods, which takes minutes on a host with two busy cores. */
    static final Duration TIMEOUT = Duration.ofMinutes(8);

    private final Path state;
    private final Process process;

    Kubernetes(Path state, Path image) throws IOException {
        this.state = state;
        Path log = state.resolveSibling("kubernetes.log");
        process = new ProcessBuilder("system-tests/src/test/sh/kubernetes", state.toString(), image.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            Await.untilTrue(TIMEOUT, () -> "Kubernetes is ready: " + read(log), () -> {
                assertTrue(process.isAlive(), () -> read(log));
                return read(log).contains("Kubernetes is ready");
            });
        } catch (AssertionError failure) {
            process.destroyForcibly();
            throw failure;
        }
    }

    public static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the command line that runs a program in the network of Kubernetes. */
    public List<String> inside(String... command) {
        List<String> line = new ArrayList<>(List.of(
                "nsenter",
                "--target",
                Long.toString(process.pid()),
                "--net",
                "env",
                "HOME=" + state,
                "KUBECONFIG=" + state.resolve("kubeconfig"),
                "DOMAIN=" + ProcessCluster.DOMAIN));
        line.addAll(List.of(command));
        return line;
    }

    Shell.Result tryRun(String... command) {
        try {
            return Shell.tryRun(inside(command).toArray(String[]::new));
        } catch (IOException | InterruptedException failure) {
            throw new AssertionError(failure);
        }
    }

    /** Runs a program that must succeed, and returns its output. */
    public String run(String... command) {
        Shell.Result result = tryRun(command);
        assertEquals(0, result.exit(), () -> String.join(" ", command) + ": " + result.text() + describe());
        return result.text().strip();
    }

    /** Runs kubectl with arguments that contain no spaces. */
    public String kubectl(String arguments) {
        return run(("kubectl " + arguments).split(" "));
    }

    /** Waits until the output of kubectl contains a match. It polls slowly, because each call competes with the pods for the CPU. */
    void await(String arguments, String regex) {
        String[] command = ("kubectl " + arguments).split(" ");
        Await.untilTrue(TIMEOUT, () -> arguments + " prints " + regex + ": " + tryRun(command) + describe(), () -> {
            boolean found =
                    Pattern.compile(regex).matcher(tryRun(command).text()).find();
            if (!found) {
                Fault.pause(4_000);
            }
            return found;
        });
    }

    private String describe() {
        return "\n" + tryRun("kubectl", "get", "pods").text()
                + tryRun("kubectl", "events", "--types=Warning").text()
                + tryRun(
                                "kubectl",
                                "logs",
                                "--selector=app.kubernetes.io/name",
                                "--all-containers",
                                "--prefix",
                                "--tail=15")
                        .text();
    }

    /** Kills the first process of the namespaces, which ends all others and removes their mounts. */
    @Override
    public void close() throws InterruptedException {
        process.children().forEach(ProcessHandle::destroyForcibly);
        process.waitFor();
    }
}
