package org.trestle.deploy.simulation.runtime;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.time.SimTimers;

/**
 * The scheduler, the random generator and the trace of one run. Everything runs on one thread. The rewritten classes
 * find the current run through {@link #current}, so one class loader runs one seed at a time.
 */
public final class World implements AutoCloseable {
    /** The character that makes a stanza large. The trace abbreviates its runs. */
    public static final String PADDING = "~";

    private static final Pattern PADDING_RUN = Pattern.compile(PADDING + "{64,}");

    private static World current = new World(0, null, "");

    private final SimTimers timers = new SimTimers();
    private final long startNanos = timers.nanos();
    private final SplittableRandom random;
    private final @Nullable Consumer<String> trace;
    private final String defect;
    private final List<String> problems = new ArrayList<>();
    private final StanzaCopies copies = new StanzaCopies(this);
    private final List<Runnable> cleanups = new ArrayList<>();
    private @Nullable Path directory;
    private @Nullable SimLoop loop;
    private int identities;
    private int loopsPerHost = 2;
    private long socketBufferBytes = Long.MAX_VALUE;

    private World(long seed, @Nullable Consumer<String> trace, String defect) {
        this.random = new SplittableRandom(seed);
        this.trace = trace;
        this.defect = defect;
    }

    /** Starts a run. {@code defect} names the defect to inject, or is empty. */
    public static World begin(long seed, @Nullable Consumer<String> trace, String defect) {
        current = new World(seed, trace, defect);
        return current;
    }

    public static World current() {
        return current;
    }

    public String defect() {
        return defect;
    }

    int loopsPerHost() {
        return loopsPerHost;
    }

    /** Sets the number of event loops of every process. Must be called before the first one starts. */
    public void loopsPerHost(int count) {
        loopsPerHost = count;
    }

    /** Returns the size of a {@link SimSocket}'s send buffer, and of its receive buffer. They are unlimited by default. */
    public long socketBufferBytes() {
        return socketBufferBytes;
    }

    /** Sets the size of the buffers of all later sockets. */
    public void socketBufferBytes(long bytes) {
        socketBufferBytes = bytes;
    }

    /** Returns a directory that lasts until this run is closed. It is on a RAM disk if there is one. */
    public Path directory() {
        if (directory == null) {
            Path memory = Path.of("/dev/shm");
            try {
                directory = Files.isWritable(memory)
                        ? Files.createTempDirectory(memory, "trestle-")
                        : Files.createTempDirectory("trestle-");
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
        return directory;
    }

    public void onClose(Runnable cleanup) {
        cleanups.add(cleanup);
    }

    /** Closes and deletes the files of this run. */
    @Override
    public void close() {
        cleanups.forEach(Runnable::run);
        if (directory != null) {
            try {
                DurableFiles.deleteTree(directory);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
    }

    public StanzaCopies copies() {
        return copies;
    }

    public SimTimers timers() {
        return timers;
    }

    public SplittableRandom random() {
        return random;
    }

    /** Returns the true date and time. */
    public Instant now() {
        return SimHost.BEGINNING.plusNanos(nanos());
    }

    /** Returns the true time since the start of the run. The clocks of the processes deviate from it. */
    public long nanos() {
        return timers.nanos() - startNanos;
    }

    public long millis() {
        return nanos() / 1_000_000;
    }

    public boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    public <T> T any(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    /** Returns a random duration between two numbers of milliseconds. */
    public Duration between(int fromMillis, int toMillis) {
        return Duration.ofNanos(random.nextLong(fromMillis * 1_000_000L, toMillis * 1_000_000L + 1));
    }

    /** Runs a task outside all processes, after a random time between two numbers of milliseconds. */
    public void after(int fromMillis, int toMillis, Runnable task) {
        timers.after(between(fromMillis, toMillis), task);
    }

    /** Returns the simulated thread that is running, or null outside all processes. */
    public @Nullable SimLoop loop() {
        return loop;
    }

    void enter(@Nullable SimLoop running) {
        loop = running;
    }

    /** Returns the next replacement for an identity hash code. */
    int nextIdentity() {
        return ++identities;
    }

    public boolean isTraced() {
        return trace != null;
    }

    public void trace(Supplier<String> line) {
        if (trace != null) {
            String text = PADDING_RUN
                    .matcher(line.get())
                    .replaceAll(run -> run.group().length() + PADDING);
            trace.accept(String.format(Locale.ROOT, "%10.6f %s", nanos() / 1e9, text));
        }
    }

    /** Records a reason for which this run fails. */
    public void fail(String problem) {
        trace(() -> "PROBLEM " + problem);
        problems.add(problem);
    }

    /** Records an exception that nothing has handled, or that was logged as an internal error. */
    public void fail(String where, Throwable failure) {
        fail("exception in " + where + ": " + failure + " at "
                + Arrays.stream(failure.getStackTrace()).limit(8).toList()
                + (failure.getCause() == null ? "" : ", caused by " + failure.getCause()));
    }

    public List<String> problems() {
        return problems;
    }
}
