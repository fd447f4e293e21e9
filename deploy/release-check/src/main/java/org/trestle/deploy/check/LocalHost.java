package org.trestle.deploy.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Runs jobs as processes. As under Surefire, the classes of a module share JVMs, unless they start nodes or have failed. */
final class LocalHost implements Host, AutoCloseable {
    /** The longest time that {@link #close} takes. */
    static final Duration STOP_TIME = Duration.ofSeconds(2 * TestJvm.CLEANUP_SECONDS + 5);

    private static final Duration IDLE_TIME = Duration.ofSeconds(3);
    private static final Duration SIGNAL_DELAY = Duration.ofMillis(500);

    /** A {@link TestJvm}, and the stream of its output. */
    private record Jvm(List<String> command, Process process, InputStream output) {}

    private final Path root;
    private final CountDownLatch interruption;
    private final OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    private final List<Process> commands = new ArrayList<>();
    private final List<Jvm> jvms = new ArrayList<>();
    private final List<Jvm> idleJvms = new ArrayList<>();
    private Instant sampleStart = Instant.now();

    /** @param interruption is released when the check receives a signal */
    LocalHost(Path root, CountDownLatch interruption) {
        this.root = root;
        this.interruption = interruption;
    }

    @Override
    public int cores() {
        return Runtime.getRuntime().availableProcessors();
    }

    @Override
    public Instant now() {
        return Instant.now();
    }

    @Override
    public boolean hasIdleCore() {
        return now().isAfter(sampleStart.plus(IDLE_TIME)) && sampleIdleCores() >= 1;
    }

    /** Returns the average since the previous sample, or zero if the system does not measure it. */
    private double sampleIdleCores() {
        sampleStart = now();
        double load = system.getCpuLoad();
        return load < 0 ? 0 : (1 - load) * cores();
    }

    @Override
    public boolean confirmsInterruption() throws InterruptedException {
        return interruption.await(SIGNAL_DELAY.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public Execution start(Job job, int fork, Path log) throws IOException {
        var _ = sampleIdleCores();
        Files.createDirectories(log.toAbsolutePath().getParent());
        Files.write(log, new byte[0]);
        return job.tests().isEmpty() ? startCommand(job.command(), log) : startTests(job, fork, log);
    }

    /** Starts a command in the root of the checkout. */
    Execution startCommand(List<String> command, Path log) throws IOException {
        String text = String.join(" ", command);
        Files.writeString(log, text + "\n");
        // With env, a program that is missing fails its job like any other error.
        List<String> words = new ArrayList<>(List.of("env"));
        words.addAll(command);
        Process process = start(words, root, log);
        process.getOutputStream().close();
        commands.add(process);
        return () -> {
            boolean isFinished = !process.isAlive();
            return new Progress(
                    isFinished,
                    isFinished && process.exitValue() != 0
                            ? List.of("\"" + text + "\" exited with " + process.exitValue())
                            : List.of(),
                    List.of());
        };
    }

    private static Process start(List<String> command, Path directory, Path output) throws IOException {
        return new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
                .start();
    }

    private Execution startTests(Job job, int fork, Path log) throws IOException {
        Jvm jvm = jvmFor(job, fork);
        Path events = log.resolveSibling("events").toAbsolutePath();
        Files.write(events, new byte[0]);
        try {
            OutputStream requests = jvm.process().getOutputStream();
            requests.write((events + "\t" + String.join("\t", job.tests()) + "\n").getBytes(UTF_8));
            requests.flush();
        } catch (IOException exited) {
            jvm.process().destroyForcibly(); // The first poll reports the exit.
        }
        return () -> poll(job, jvm, events, log);
    }

    private Jvm jvmFor(Job job, int fork) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-Dtrestle.fork=" + fork);
        command.addAll(job.command());
        command.add(TestJvm.class.getName());
        while (!idleJvms.isEmpty()) {
            Jvm idle = idleJvms.removeLast();
            if (idle.command().equals(command) && idle.process().isAlive()) {
                return idle;
            }
            retire(idle);
        }
        // A pipe would block the JVM while nobody reads it. The file exists only as long as it is open.
        Path output = Files.createTempFile("release-check", ".log");
        Jvm jvm = new Jvm(command, start(command, root.resolve(job.directory()), output), Files.newInputStream(output));
        Files.delete(output);
        jvms.add(jvm);
        return jvm;
    }

    private Progress poll(Job job, Jvm jvm, Path events, Path log) throws IOException {
        boolean hasExited = !jvm.process().isAlive();
        String text = new String(Files.readAllBytes(events), UTF_8);
        List<String> lines =
                text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
        try (OutputStream copy = Files.newOutputStream(log, StandardOpenOption.APPEND)) {
            copy.write(jvm.output().readAllBytes());
        }
        List<String> failures = new ArrayList<>(withPrefix(TestJvm.FAILED, lines));
        boolean isComplete = lines.contains(TestJvm.FINISHED);
        if (hasExited && !isComplete) {
            failures.add("the JVM exited with " + jvm.process().exitValue() + " before its tests had finished");
        }
        if (isComplete || hasExited) {
            Files.delete(events);
            if (failures.isEmpty() && job.load() == Job.Load.PROCESS) {
                idleJvms.add(jvm);
            } else {
                retire(jvm);
            }
        }
        return new Progress(isComplete || hasExited, failures, withPrefix(TestJvm.SKIPPED, lines));
    }

    private static List<String> withPrefix(String prefix, List<String> lines) {
        return lines.stream()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()))
                .toList();
    }

    private static void retire(Jvm jvm) throws IOException {
        jvm.output().close();
        try {
            jvm.process().getOutputStream().close();
        } catch (IOException exited) {
            jvm.process().destroyForcibly();
        }
    }

    /** Stops everything that this host has started. */
    @Override
    public void close() throws IOException {
        Instant deadline = now().plus(STOP_TIME);
        List<Process> processes = new ArrayList<>(commands);
        for (Process command : commands) {
            if (command.isAlive()) {
                List<ProcessHandle> descendants = command.descendants().toList();
                command.destroy();
                descendants.forEach(ProcessHandle::destroy);
            }
        }
        for (Jvm jvm : jvms) {
            retire(jvm);
            processes.add(jvm.process());
        }
        try {
            for (Process process : processes) {
                if (!process.waitFor(Duration.between(now(), deadline).toMillis(), TimeUnit.MILLISECONDS)) {
                    process.descendants().forEach(ProcessHandle::destroyForcibly);
                    process.destroyForcibly();
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }
}
