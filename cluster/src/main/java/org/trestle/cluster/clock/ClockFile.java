package org.trestle.cluster.clock;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.DurableFiles;

/** Keeps a node's {@link SavedTime} in its data directory. Thread-safe. */
public final class ClockFile {
    private static final Logger LOG = LoggerFactory.getLogger(ClockFile.class);
    private static final String NAME = "time";

    private final Path file;
    private final ClusterClock clock;
    private final Executor files;
    private final AtomicBoolean queued = new AtomicBoolean();

    /** Confined to the executor. */
    private boolean failing;

    /** @param files a serial executor that may block */
    public ClockFile(Path data, ClusterClock clock, Executor files) {
        this.file = data.resolve(NAME);
        this.clock = clock;
        this.files = files;
    }

    /** Returns the saved time, or null if there is none that can be read. Blocks. */
    public static @Nullable SavedTime read(Path data) {
        Path file = data.resolve(NAME);
        try {
            String[] fields = Files.readString(file).strip().split(" ", -1);
            return new SavedTime(Instant.parse(fields[0]), Instant.parse(fields[1]), Long.parseLong(fields[2]));
        } catch (NoSuchFileException firstStart) {
            return null;
        } catch (IOException | DateTimeException | NumberFormatException | IndexOutOfBoundsException unreadable) {
            LOG.warn(
                    "cannot read {}, so a jump of the clock since the last run goes unnoticed: {}",
                    file,
                    unreadable.toString());
            return null;
        }
    }

    /** Saves the clock's state in the background. Requests do not accumulate while the disk is slow. */
    public void save() {
        if (queued.compareAndSet(false, true)) {
            files.execute(this::write);
        }
    }

    private void write() {
        queued.set(false);
        SavedTime saved = clock.saved();
        try {
            if (saved == null) {
                DurableFiles.delete(file);
            } else {
                String line = saved.confirmed() + " " + saved.highest() + " " + saved.generation() + "\n";
                DurableFiles.write(file, line.getBytes(StandardCharsets.US_ASCII));
            }
            failing = false;
        } catch (IOException unwritable) {
            // An outdated file is safe: after a restart, the node only delays its deletions for longer.
            if (!failing) {
                LOG.warn("cannot write {}; will retry: {}", file, unwritable.toString());
            }
            failing = true;
        }
    }
}
