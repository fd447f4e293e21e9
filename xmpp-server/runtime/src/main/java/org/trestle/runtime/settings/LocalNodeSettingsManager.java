package org.trestle.runtime.settings;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Holds this node's local settings and serializes changes to them on a dedicated thread, which may block. A change is
 * written to disk before it is applied, and is rolled back if it cannot be applied.
 */
public final class LocalNodeSettingsManager implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(LocalNodeSettingsManager.class);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private final Path data;
    private final Consumer<String> onUnusedDirectory;
    private final ExecutorService thread = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("node").daemon().factory());
    private final MeterRegistry registry;
    private final Map<String, BackgroundTaskHealth> monitors = new ConcurrentHashMap<>();
    private volatile LocalNodeSettings state;

    /**
     * An action that the manager runs as part of a settings change, and that may fail with a message for the operator.
     */
    @FunctionalInterface
    public interface Step {
        void run() throws ConsoleException;
    }

    /**
     * Creates the manager.
     *
     * @param onUnusedDirectory receives the certificate directories that are no longer in use
     */
    public LocalNodeSettingsManager(
            Path data, LocalNodeSettings state, Consumer<String> onUnusedDirectory, MeterRegistry registry) {
        this.registry = registry;
        this.data = data;
        this.state = state;
        this.onUnusedDirectory = onUnusedDirectory;
    }

    /** Returns the current settings. Thread-safe. */
    public LocalNodeSettings current() {
        return state;
    }

    /** Queues {@code task} behind the pending changes and returns immediately. Thread-safe. */
    public void submit(Runnable task) {
        try {
            thread.execute(task);
        } catch (RejectedExecutionException stopping) {
            log.debug("ignoring a settings change because the node is shutting down");
        }
    }

    /**
     * Runs a step in a background task. If the step fails, an alarm is raised for {@code task} until a later run
     * succeeds.
     */
    public void runMonitored(String task, Step step) {
        BackgroundTaskHealth monitor = monitors.computeIfAbsent(task, name -> new BackgroundTaskHealth(name, registry));
        try {
            step.run();
            monitor.succeeded();
        } catch (ConsoleException refused) {
            monitor.failed(refused);
        }
    }

    /** Queues {@code change} behind the pending changes and waits for it to complete. */
    public void runAndWait(Step change) throws ConsoleException {
        Callable<Boolean> task = () -> {
            change.run();
            return true;
        };
        try {
            thread.submit(task).get();
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof ConsoleException refused) {
                throw refused;
            }
            throw new IllegalStateException(failed.getCause());
        } catch (InterruptedException | RejectedExecutionException stopping) {
            throw new ConsoleException("this node is shutting down", stopping);
        }
    }

    /**
     * Saves {@code after} to disk and applies it by running the given step. If the step fails, the previous settings
     * are restored. Must be called on the thread that serializes changes.
     */
    public void saveAndApply(LocalNodeSettings after, Step apply) throws ConsoleException {
        LocalNodeSettings before = state;
        write(after);
        String difference = after.difference(before);
        if (!difference.isEmpty()) {
            log.info("local settings changed: {}", difference);
        }
        try {
            apply.run();
        } catch (ConsoleException refused) {
            write(before);
            throw new ConsoleException(refused.getMessage() + "; this node keeps its previous settings", refused);
        }
        before.folders().stream()
                .filter(folder -> !after.folders().contains(folder))
                .forEach(onUnusedDirectory);
    }

    private void write(LocalNodeSettings current) throws ConsoleException {
        try {
            current.write(data);
            state = current;
        } catch (IOException unwritable) {
            throw new ConsoleException(
                    "cannot write the node's settings in " + data + ": " + unwritable.getMessage(), unwritable);
        }
    }

    @Override
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                thread.shutdownNow();
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }
}
