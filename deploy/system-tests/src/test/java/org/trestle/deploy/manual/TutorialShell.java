package org.trestle.deploy.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;

/** A bash process that keeps its variables, functions and background jobs from one step of a tutorial to the next. */
final class TutorialShell implements AutoCloseable {
    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(180);
    private static final String FAILED = "[a command failed with status";

    private final Path scratch;
    private final Process bash;
    private final Writer input;
    private final Thread shutdownHook = new Thread(this::killProcesses);
    private int steps;

    /** Starts the shell behind the command prefix {@code wrapper}. The commands and the output of each step are kept in {@code scratch}. */
    TutorialShell(Path scratch, String... wrapper) throws IOException {
        this.scratch = scratch;
        ProcessBuilder builder = new ProcessBuilder(
                        Stream.concat(Stream.of(wrapper), Stream.of("bash")).toList())
                .directory(scratch.toFile())
                .redirectErrorStream(true)
                .redirectOutput(scratch.resolve("shell.out").toFile());
        builder.environment().put("TRESTLE_JAVA_OPTS", NodeProcess.CHEAP_JAVA);
        builder.environment().put("no_proxy", "*");
        bash = builder.start();
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        input = bash.outputWriter(UTF_8);
        input.write("trap 'echo \"" + FAILED + " $?]\"' ERR\n");
    }

    /** Runs the commands and returns their output. Fails if one of them fails, or if they do not finish in time. */
    String run(String commands) throws IOException {
        Path script = Files.writeString(scratch.resolve("step" + ++steps), commands);
        Path output = Files.createFile(Path.of(script + ".out"));
        Path done = Path.of(script + ".done");
        input.write("source '" + script + "' </dev/null >>'" + output + "' 2>&1; : >'" + done + "'\n");
        input.flush();
        Await.untilTrue(
                STEP_TIMEOUT,
                () -> "these commands finish:\n" + commands + "Output:\n" + read(output),
                () -> Files.exists(done));
        String text = read(output);
        if (text.contains(FAILED)) {
            throw new AssertionError(commands + "Output:\n" + text);
        }
        return text;
    }

    /** Returns the processes that the commands have started and that are still running. */
    List<ProcessHandle> processes() {
        return bash.descendants().toList();
    }

    @Override
    public void close() {
        killProcesses();
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
    }

    private void killProcesses() {
        // The children are listed first, because they are no longer descendants once the shell has exited.
        List<ProcessHandle> children = processes();
        bash.destroyForcibly();
        children.forEach(ProcessHandle::destroyForcibly);
    }

    private static String read(Path file) {
        try {
            return new String(Files.readAllBytes(file), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
