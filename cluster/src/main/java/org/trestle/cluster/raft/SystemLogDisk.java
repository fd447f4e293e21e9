package org.trestle.cluster.raft;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Flushes through the operating system. Its thread starts with the first flush in the background. Thread-safe. */
final class SystemLogDisk implements LogDisk {
    private final ExecutorService executor =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("raft-flush", true));
    private final LongConsumer durations;
    private final Object lock = new Object();
    private volatile List<Thread> threads = List.of();

    /** Linux reports a lost write to only one flush, so flushes take turns, and none succeeds after a failure. */
    private @Nullable IOException failure;

    /** @param durations receives the nanoseconds of each flush */
    SystemLogDisk(LongConsumer durations) {
        this.durations = durations;
    }

    @Override
    public long flush(FileChannel file) throws IOException {
        synchronized (lock) {
            if (failure != null) {
                throw failure;
            }
            long started = System.nanoTime();
            try {
                file.force(false);
            } catch (ClosedChannelException deletedSegment) {
                throw deletedSegment;
            } catch (IOException lostWrite) {
                failure = lostWrite;
                throw lostWrite;
            }
            long nanos = System.nanoTime() - started;
            durations.accept(nanos);
            return nanos;
        }
    }

    @Override
    public CompletableFuture<Long> flushInBackground(FileChannel file) {
        CompletableFuture<Long> flushed = new CompletableFuture<>();
        executor.execute(() -> {
            threads = List.of(Thread.currentThread());
            try {
                flushed.complete(flush(file));
            } catch (IOException | RuntimeException failed) {
                flushed.completeExceptionally(failed);
            }
        });
        return flushed;
    }

    @Override
    public List<Thread> threads() {
        return threads;
    }

    @Override
    public void close() {
        executor.shutdown();
    }
}
