package org.trestle.deploy.history;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.trestle.deploy.history.HistoryEvent.EventType;

/** Writes a history. Lines appear in the order of the calls. Thread-safe. */
public final class HistoryFile implements AutoCloseable {
    private static final long WATCH_MILLIS = 20;
    private static final long PAUSE_THRESHOLD_MICROS = 100_000;

    private final ReentrantLock writing = new ReentrantLock();
    private final BufferedWriter out;
    private final long startNanos = System.nanoTime();
    private final ScheduledExecutorService watch = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "history");
        thread.setDaemon(true);
        return thread;
    });
    private long watched = startNanos;
    private long lines;
    private boolean closed;

    public HistoryFile(Path file) throws IOException {
        out = Files.newBufferedWriter(file);
        watch.scheduleWithFixedDelay(this::watch, WATCH_MILLIS, WATCH_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Writes an event if this process was paused since the previous call. Other events get late timestamps during a
     * pause, so the rules that check the history must know about it.
     */
    private void watch() {
        long now = System.nanoTime();
        long pausedMicros = (now - watched) / 1000;
        watched = now;
        if (pausedMicros > PAUSE_THRESHOLD_MICROS) {
            write("history", HistoryEvent.NO_NODE, EventType.STOOD_STILL, Long.toString(pausedMicros));
        }
    }

    /** Converts a value of {@link System#nanoTime} to the clock of this history. */
    public String micros(long nanos) {
        return Long.toString((nanos - startNanos) / 1000);
    }

    public void write(String actor, String node, EventType type, String... arguments) {
        writing.lock();
        try {
            if (!closed) {
                long micros = (System.nanoTime() - startNanos) / 1000;
                out.write(new HistoryEvent(++lines, micros, actor, node, type, List.of(arguments)) + "\n");
            }
        } catch (IOException full) {
            throw new UncheckedIOException(full);
        } finally {
            writing.unlock();
        }
    }

    @Override
    public void close() throws IOException {
        watch.shutdownNow();
        writing.lock();
        try {
            closed = true;
            out.close();
        } finally {
            writing.unlock();
        }
    }
}
