package org.trestle.node.settings;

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
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.node.shell.ConsoleException;

/**
 * What was set for this node alone, and how it changes: one change after the other, on a thread of their own, which may
 * block. A change is on disk before it is made, and is taken back when it cannot be made.
 */
public final class NodeChanges implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(NodeChanges.class);
    private static final Duration STOP_PATIENCE = Duration.ofSeconds(10);

    private final Path data;
    private final Consumer<String> unused;
    private final ExecutorService thread = Executors.newSingleThreadExecutor(task -> {
        Thread made = new Thread(task, "node");
        made.setDaemon(true);
        return made;
    });
    private final MeterRegistry registry;
    private final Map<String, TaskMonitor> monitors = new ConcurrentHashMap<>();
    private volatile NodeState state;

    /** A part of a change. */
    @FunctionalInterface
    public interface Step {
        void take() throws ConsoleException;
    }

    /** @param unused takes the folders of certificates that nothing uses any more */
    public NodeChanges(Path data, NodeState state, Consumer<String> unused, MeterRegistry registry) {
        this.registry = registry;
        this.data = data;
        this.state = state;
        this.unused = unused;
    }

    /** What counts now. Any thread. */
    public NodeState now() {
        return state;
    }

    /** Does {@code task} after what is being done; from any thread, without waiting. */
    public void later(Runnable task) {
        try {
            thread.execute(task);
        } catch (RejectedExecutionException stopping) {
            log.debug("a change came while the node stops");
        }
    }

    /** Runs a step whose result no operator is waiting for. If it fails, the task has an alarm until a later run succeeds. */
    public void unattended(String task, Step step) {
        TaskMonitor monitor = monitors.computeIfAbsent(task, name -> new TaskMonitor(name, registry));
        try {
            step.take();
            monitor.succeeded();
        } catch (ConsoleException refused) {
            monitor.failed(refused);
        }
    }

    /** Does {@code change} after what is being done, and waits for it. */
    public void inTurn(Step change) throws ConsoleException {
        Callable<Boolean> task = () -> {
            change.take();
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
            throw new ConsoleException("this node is stopping", stopping);
        }
    }

    /** Keeps {@code after}, and does what it asks for; when that fails all is as before. Only in turn. */
    public void keep(NodeState after, Step made) throws ConsoleException {
        NodeState before = state;
        write(after);
        String difference = after.difference(before);
        if (!difference.isEmpty()) {
            log.info("changed on this node: {}", difference);
        }
        try {
            made.take();
        } catch (ConsoleException refused) {
            write(before);
            throw new ConsoleException(refused.getMessage() + "; this node goes on as before", refused);
        }
        before.folders().stream()
                .filter(folder -> !after.folders().contains(folder))
                .forEach(unused);
    }

    private void write(NodeState now) throws ConsoleException {
        try {
            now.write(data);
            state = now;
        } catch (IOException unwritable) {
            throw new ConsoleException(
                    "the node's state cannot be written in " + data + ": " + unwritable.getMessage(), unwritable);
        }
    }

    @Override
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(STOP_PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                thread.shutdownNow();
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }
}
