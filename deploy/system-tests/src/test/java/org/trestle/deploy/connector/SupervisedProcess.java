package org.trestle.deploy.connector;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A program that is started again a second after each exit, as a service manager does. Thread-safe. */
final class SupervisedProcess implements AutoCloseable {
    private final Object lock = new Object();
    private final ProcessBuilder builder;
    private Process process;
    private boolean isStopped;
    private boolean isClosed;

    SupervisedProcess(ProcessBuilder builder) {
        this.builder = builder;
        startIfDue();
    }

    private void startIfDue() {
        synchronized (lock) {
            if (isClosed || isStopped || (process != null && process.isAlive())) {
                return;
            }
            try {
                process = builder.start();
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
            process.onExit().thenRunAsync(this::startIfDue, CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS));
        }
    }

    /** Sends {@code STOP} or {@code CONT}. A program that has just exited is not started in between. */
    void signal(String name) throws IOException, InterruptedException {
        synchronized (lock) {
            isStopped = name.equals("STOP");
            if (process.isAlive()) {
                new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                        .start()
                        .waitFor();
            }
            startIfDue();
        }
    }

    @Override
    public void close() {
        synchronized (lock) {
            isClosed = true;
            process.destroyForcibly().onExit().join();
        }
    }

    @Override
    public String toString() {
        synchronized (lock) {
            return process.toString();
        }
    }
}
