package org.trestle.operations.restart;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The result of a program that has ended. {@code output} includes its standard error. */
record Subprocess(int exit, String output) {

    /** Runs a program with a short input. Blocks, and throws if the program cannot be started or does not end in time. */
    static Subprocess run(ProcessBuilder builder, String input, Duration timeout) throws IOException {
        Process process = builder.redirectErrorStream(true).start();
        CompletableFuture<Process> exit = process.onExit().orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
        CompletableFuture<Process> ended = exit.exceptionally(late -> process.destroyForcibly());
        try {
            try (OutputStream in = process.getOutputStream()) {
                in.write(input.getBytes(UTF_8));
            }
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            int status = ended.join().waitFor();
            if (exit.isCompletedExceptionally()) {
                throw new IOException("it has not finished within " + timeout.toSeconds() + " s");
            }
            return new Subprocess(status, output.strip());
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the wait was interrupted");
        } finally {
            process.destroyForcibly();
        }
    }

    String lastLine() {
        return output.substring(output.lastIndexOf('\n') + 1);
    }
}
