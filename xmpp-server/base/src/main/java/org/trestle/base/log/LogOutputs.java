package org.trestle.base.log;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * Tracks the outputs that write the log of this process from a queue. It is static because the log belongs to the
 * process, and any module may have to end the process. Thread-safe.
 */
public final class LogOutputs {
    /** How long an exit waits for outputs whose readers are blocked. */
    public static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(2);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final Set<Output> OUTPUTS = ConcurrentHashMap.newKeySet();
    private static final LongAdder DROPPED = new LongAdder();

    private LogOutputs() {}

    /** An output with a queue and a thread of its own. */
    @FunctionalInterface
    public interface Output {
        /** Returns whether a line is queued or being written. It must not block. */
        boolean hasPendingLines();
    }

    public static void register(Output output) {
        OUTPUTS.add(output);
    }

    public static void unregister(Output output) {
        OUTPUTS.remove(output);
    }

    /** Records that an output has dropped a line because its queue was full. */
    public static void countDroppedLine() {
        DROPPED.increment();
    }

    public static long droppedLines() {
        return DROPPED.sum();
    }

    /** Waits until all outputs have written their lines, but at most {@link #FLUSH_TIMEOUT}. Call it before the process ends. */
    public static void flush() {
        long deadline = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
        for (Output output : OUTPUTS) {
            while (output.hasPendingLines() && System.nanoTime() - deadline < 0) {
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }
}
