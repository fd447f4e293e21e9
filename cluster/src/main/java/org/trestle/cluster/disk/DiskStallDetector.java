package org.trestle.cluster.disk;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.DiskCondition;

/**
 * Detects a disk that makes no progress, by sampling the threads that use it. A thread is blocked in the kernel if Java
 * reports it as runnable while its CPU time stands still. A {@link DiskProbe} adds a thread that writes regularly, so
 * that an idle node notices a stall too.
 *
 * <p>The detector counts samples and reads no clock. A paused process therefore takes no samples, and on an overloaded
 * host a busy thread still gets some CPU time between the samples of the detector's own thread.
 */
public final class DiskStallDetector implements AutoCloseable {
    public static final Duration SAMPLE_INTERVAL = Duration.ofMillis(500);

    /** The result of a thread's sample if the thread is not running, for example because it waits for work. */
    static final long IDLE = -1;

    private final int stallSamples;
    private final Supplier<List<DiskThread>> threads;
    private final ToLongFunction<Thread> cpuNanos;
    private final BiConsumer<DiskCondition, Path> listener;
    private final ScheduledExecutorService sampler =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("disk-watchdog", true));
    private @Nullable DiskProbe probe;

    // These fields are confined to the sampling thread.
    private Map<Thread, Sample> previous = Map.of();
    private DiskCondition condition = DiskCondition.HEALTHY;
    private Path directory = Path.of("");
    private int healthySamples;

    /** A thread that blocks in the kernel only for the files in {@code directory}. */
    public record DiskThread(Thread thread, Path directory) {}

    /** @param blocked the number of sample intervals for which the CPU time has not changed */
    private record Sample(long cpuNanos, int blocked) {}

    DiskStallDetector(
            Duration timeout,
            Supplier<List<DiskThread>> threads,
            ToLongFunction<Thread> cpuNanos,
            BiConsumer<DiskCondition, Path> listener) {
        this.stallSamples = (int) Math.max(2, timeout.dividedBy(SAMPLE_INTERVAL));
        this.threads = threads;
        this.cpuNanos = cpuNanos;
        this.listener = listener;
    }

    /**
     * Starts watching the threads, and the file systems of the directories.
     *
     * @param listener receives the condition and the affected directory after each sample while the disk is not
     *     healthy, and once when it has recovered. It must not block
     */
    public static DiskStallDetector start(
            Duration timeout,
            List<Path> directories,
            Supplier<List<DiskThread>> threads,
            BiConsumer<DiskCondition, Path> listener) {
        DiskProbe probe = new DiskProbe(directories, SAMPLE_INTERVAL.multipliedBy(2));
        DiskStallDetector detector = new DiskStallDetector(
                timeout,
                () -> {
                    List<DiskThread> all = new ArrayList<>(probe.threads());
                    all.addAll(threads.get());
                    return all;
                },
                DiskStallDetector::cpuNanosOf,
                listener);
        detector.probe = probe;
        long millis = SAMPLE_INTERVAL.toMillis();
        detector.sampler.scheduleWithFixedDelay(detector::sample, millis, millis, TimeUnit.MILLISECONDS);
        return detector;
    }

    static long cpuNanosOf(Thread thread) {
        return thread.getState() == Thread.State.RUNNABLE
                ? ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId())
                : IDLE;
    }

    void sample() {
        Map<Thread, Sample> samples = new HashMap<>();
        int longest = 0;
        for (DiskThread watched : threads.get()) {
            long nanos = cpuNanos.applyAsLong(watched.thread());
            Sample before = previous.get(watched.thread());
            int blocked = nanos != IDLE && before != null && before.cpuNanos() == nanos ? before.blocked() + 1 : 0;
            samples.put(watched.thread(), new Sample(nanos, blocked));
            if (blocked > longest) {
                longest = blocked;
                directory = watched.directory();
            }
        }
        previous = samples;
        healthySamples = longest == 0 ? Math.min(healthySamples + 1, stallSamples) : 0;
        DiskCondition before = condition;
        // A stall ends only after a whole timeout without a blocked thread, so that the clients do not move back and
        // forth because of a disk that works for a moment now and then.
        if (longest >= stallSamples || (before == DiskCondition.STALLED && healthySamples < stallSamples)) {
            condition = DiskCondition.STALLED;
        } else {
            condition = longest >= stallSamples / 2 ? DiskCondition.SUSPECTED : DiskCondition.HEALTHY;
        }
        if (condition != DiskCondition.HEALTHY || before != DiskCondition.HEALTHY) {
            listener.accept(condition, directory);
        }
    }

    @Override
    public void close() {
        sampler.shutdown();
        if (probe != null) {
            probe.close();
        }
    }
}
