package org.trestle.deploy.support;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs short-lived programs. */
public final class Shell {

    /** A program's exit status and its combined output and error streams. */
    public record Result(int exit, String text) {}

    private Shell() {}

    /** Runs a program that must succeed, and returns its output. */
    public static String run(String... command) throws IOException, InterruptedException {
        Result result = tryRun(command);
        if (result.exit() != 0) {
            throw new IOException(String.join(" ", command) + " exits with " + result.exit() + ": " + result.text());
        }
        return result.text();
    }

    public static Result tryRun(String... command) throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(List.of(command)).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (!process.waitFor(60, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new IOException(String.join(" ", command) + " does not exit");
        }
        return new Result(process.exitValue(), text);
    }
}
