package org.trestle.cluster.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.sim.SimProcess;

/** A disk whose flushes take simulated time, and cover only what was written before they began. */
final class SimDisk implements LogDisk {
    private final SimProcess process;
    private final Supplier<Duration> flushTime;
    private @Nullable FileChannel segment;
    private long durableEnd;
    private long flushes;

    /** Whether the flushes in the background lose their entries and fail. */
    boolean failing;

    SimDisk(SimProcess process, Supplier<Duration> flushTime) {
        this.process = process;
        this.flushTime = flushTime;
    }

    @Override
    public long flush(FileChannel file) throws IOException {
        Duration time = flushTime.get();
        file.force(false);
        flushes++;
        segment = file;
        durableEnd = file.position();
        SimContext.blockFor(time);
        return time.toNanos();
    }

    @Override
    public CompletableFuture<Long> flushInBackground(FileChannel file) {
        CompletableFuture<Long> done = new CompletableFuture<>();
        Duration time = flushTime.get();
        long number = ++flushes;
        long end = position(file);
        // The crash tests record the real flush. At half time, it covers neither an early response nor a late write.
        process.after(time.dividedBy(2), () -> {
            try {
                file.force(false);
            } catch (IOException failure) {
                done.completeExceptionally(failure);
            }
        });
        process.after(time, () -> {
            if (failing) {
                done.completeExceptionally(new IOException("Input/output error"));
                return;
            }
            durableEnd = number == flushes ? end : durableEnd;
            done.complete(time.toNanos());
        });
        return done;
    }

    @Override
    public long flushTerm(FileChannel file) throws IOException {
        Duration time = flushTime.get();
        file.force(false);
        SimContext.blockFor(time);
        return time.toNanos();
    }

    private static long position(FileChannel file) {
        try {
            return file.position();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    void loseUnflushedEntries() {
        FileChannel file = Objects.requireNonNull(segment);
        try {
            file.write(ByteBuffer.allocate((int) (file.position() - durableEnd)), durableEnd);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public List<Thread> threads() {
        return List.of();
    }

    @Override
    public void close() {}
}
