package org.trestle.cluster.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.simulation.runtime.SimHost;
import org.trestle.deploy.simulation.runtime.SimLoop;
import org.trestle.deploy.simulation.runtime.World;

/** The disk of a simulated process. Its flushes take simulated time, and cover only what was written before they began. */
final class HostedLogDisk implements LogDisk {
    private final World world;
    private final SimHost host;
    private final long usualNanos;
    private long delayNanos;
    private long stalledUntilNanos;
    private FileChannel segment;
    private long durableEnd;
    private long flushes;
    private boolean closed;

    /** Half of the disks are so slow that the log flushes them in the background. */
    HostedLogDisk(World world, SimHost host) {
        this.world = world;
        this.host = host;
        usualNanos = world.chance(50) ? 200_000 : 3_000_000;
    }

    /** Adds this time to each flush. */
    void delay(Duration delay) {
        delayNanos = delay.toNanos();
    }

    /** Lets no flush finish within this time. */
    void stall(Duration time) {
        stalledUntilNanos = world.nanos() + time.toNanos();
    }

    private long beginFlush() {
        flushes++;
        long stallNanos = Math.max(0, stalledUntilNanos - world.nanos());
        return stallNanos + delayNanos + world.random().nextLong(usualNanos, 2 * usualNanos);
    }

    @Override
    public long flush(FileChannel file) {
        long nanos = beginFlush();
        segment = file;
        durableEnd = position(file);
        host.raft().block(nanos, SimLoop.Blocking.SYSTEM_CALL);
        return nanos;
    }

    @Override
    public CompletableFuture<Long> flushInBackground(FileChannel file) {
        CompletableFuture<Long> done = new CompletableFuture<>();
        long nanos = beginFlush();
        long number = flushes;
        long end = position(file);
        Runnable finish = () -> {
            durableEnd = number == flushes ? end : durableEnd;
            done.complete(nanos);
        };
        host.worker().schedule(finish, nanos, TimeUnit.NANOSECONDS);
        return done;
    }

    /** Reports the usual time without waiting for it; {@code SlowDiskTest} covers elections with slow disks. */
    @Override
    public long flushTerm(FileChannel file) {
        return usualNanos + delayNanos;
    }

    private static long position(FileChannel file) {
        try {
            return file.position();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    void loseUnflushedEntries() {
        try {
            segment.write(ByteBuffer.allocate((int) (segment.position() - durableEnd)), durableEnd);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    boolean isClosed() {
        return closed;
    }

    @Override
    public List<Thread> threads() {
        return List.of();
    }

    @Override
    public void close() {
        closed = true;
    }
}
