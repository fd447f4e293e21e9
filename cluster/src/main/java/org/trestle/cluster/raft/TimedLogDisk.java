package org.trestle.cluster.raft;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures how slow a disk is at present. It looks at a period instead of a number of flushes, because a slower disk completes
 * fewer of them. Thread-safe.
 */
final class TimedLogDisk implements LogDisk {
    /** The mean covers at least this many flushes, however old they are. */
    static final int MIN_FLUSHES = 3;

    private static final long PERIOD_NANOS = Duration.ofSeconds(2).toNanos();
    /** A flush of this length counts by itself, because the fast ones before it would hide it in the mean. */
    private static final long LONG_FLUSH_NANOS = Duration.ofMillis(200).toNanos();

    private static final long UNFINISHED = Long.MAX_VALUE;

    private static final class Flush {
        final long startedAt;
        volatile long nanos = UNFINISHED;

        Flush(long startedAt) {
            this.startedAt = startedAt;
        }
    }

    private final LogDisk disk;
    private final LongSupplier clock;
    private final Object lock = new Object();
    private final Deque<Flush> recent = new ArrayDeque<>();
    private long recentNanos;
    private long count;
    private volatile @Nullable Flush foreground;
    private volatile @Nullable Flush background;

    TimedLogDisk(LogDisk disk, LongSupplier clock) {
        this.disk = disk;
        this.clock = clock;
    }

    @Override
    public long flush(FileChannel file) throws IOException {
        Flush flush = new Flush(clock.getAsLong());
        foreground = flush;
        finished(flush, disk.flush(file));
        return flush.nanos;
    }

    @Override
    public CompletableFuture<Long> flushInBackground(FileChannel file) {
        Flush flush = new Flush(clock.getAsLong());
        background = flush;
        CompletableFuture<Long> result = disk.flushInBackground(file);
        result.whenComplete((nanos, failure) -> finished(flush, failure == null ? nanos : 0));
        return result;
    }

    @Override
    public long flushTerm(FileChannel file) throws IOException {
        Flush flush = new Flush(clock.getAsLong());
        foreground = flush;
        finished(flush, disk.flushTerm(file));
        return flush.nanos;
    }

    private void finished(Flush flush, long nanos) {
        synchronized (lock) {
            flush.nanos = nanos;
            count++;
            recent.add(flush);
            recentNanos += nanos;
            while (recent.size() > MIN_FLUSHES && flush.startedAt + nanos - recent.element().startedAt > PERIOD_NANOS) {
                recentNanos -= recent.remove().nanos;
            }
        }
    }

    /** Returns the number of flushes that have ever finished. */
    long count() {
        synchronized (lock) {
            return count;
        }
    }

    /** Returns the mean time of the recent flushes, or the time of the latest or running one if that is long. */
    long flushNanos() {
        synchronized (lock) {
            long mean = recentNanos / Math.max(1, recent.size());
            long latest = Math.max(runningNanos(), recent.isEmpty() ? 0 : recent.getLast().nanos);
            return latest < LONG_FLUSH_NANOS ? mean : Math.max(mean, latest);
        }
    }

    /** Returns for how long a flush has been running, or 0 if none is. */
    long runningNanos() {
        return Math.max(runningNanos(foreground), runningNanos(background));
    }

    private long runningNanos(@Nullable Flush flush) {
        if (flush == null) {
            return 0;
        }
        long age = clock.getAsLong() - flush.startedAt;
        return age < flush.nanos ? age : 0;
    }

    @Override
    public List<Thread> threads() {
        return disk.threads();
    }

    @Override
    public void close() {
        disk.close();
    }
}
