package org.trestle.testing.crash;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The failure of one write or flush during a {@link FileRecording}. Thread-safe. */
public final class DiskFault {
    private static final int CONCURRENT_RUNS = 6;

    private final int number;
    private int remaining;
    private Predicate<Path> isTarget = path -> true;
    private @Nullable String failed;

    private DiskFault(int number) {
        this.number = number;
        remaining = number;
    }

    public static DiskFault none() {
        return new DiskFault(0);
    }

    /** Returns a failure of the next write or flush. */
    public static DiskFault immediate() {
        return new DiskFault(1);
    }

    /** Runs the test with a failure of its first write or flush, then of its second one, and so on, and finally without one. */
    public static void forEach(FileRecording.Step<DiskFault> test) {
        forEach(1, Runnable::run, test);
    }

    /** Like {@link #forEach}, for a test that mostly waits. Each run must derive its directories and addresses from {@link #number}. */
    public static void forEachConcurrently(FileRecording.Step<DiskFault> test) {
        forEach(CONCURRENT_RUNS, task -> new Thread(task, "disk-fault").start(), test);
    }

    private static void forEach(int runsAtOnce, Executor executor, FileRecording.Step<DiskFault> test) {
        List<DiskFault> faults = new ArrayList<>();
        while (faults.stream().allMatch(DiskFault::hasOccurred)) {
            CompletableFuture<?>[] runs = new CompletableFuture<?>[runsAtOnce];
            for (int i = 0; i < runs.length; i++) {
                DiskFault fault = new DiskFault(faults.size() + 1);
                faults.add(fault);
                runs[i] = CompletableFuture.runAsync(() -> fault.run(test), executor);
            }
            try {
                CompletableFuture.allOf(runs).join();
            } catch (CompletionException failed) {
                throw failed.getCause() instanceof Error error ? error : new AssertionError(failed);
            }
        }
        long occurred = faults.stream().filter(DiskFault::hasOccurred).count();
        assertTrue(occurred > 0, "the test neither writes nor flushes");
        System.out.println("measured: " + occurred + " failed writes and flushes");
    }

    private void run(FileRecording.Step<DiskFault> test) {
        try {
            test.run(this);
        } catch (Exception | AssertionError failure) {
            throw new AssertionError("after failure " + number + " (" + this + "): " + failure, failure);
        }
    }

    /** Returns the position of the failing operation, which starts at 1. */
    public int number() {
        return number;
    }

    /** Lets the operations on all other files and directories succeed, without counting them. */
    public synchronized DiskFault onlyFor(Predicate<Path> targets) {
        isTarget = targets;
        return this;
    }

    /** Counts an operation, and returns whether it fails. */
    synchronized boolean strikes(String operation, Path path) {
        if (!isTarget.test(path) || --remaining != 0) {
            return false;
        }
        failed = operation + " " + path.getFileName();
        return true;
    }

    public synchronized boolean hasOccurred() {
        return failed != null;
    }

    /** Lets all further operations succeed. */
    public synchronized void disarm() {
        remaining = 0;
    }

    /** Runs an operation, and repeats it if this fault has made it fail. */
    public <T> T retrying(Callable<T> operation) throws Exception {
        boolean occurredBefore = hasOccurred();
        try {
            return operation.call();
        } catch (Exception failure) {
            if (hasOccurred() == occurredBefore) {
                throw failure;
            }
            return operation.call();
        }
    }

    /** Returns the failed operation, such as {@code flush raft-1.log}. */
    @Override
    public synchronized String toString() {
        return failed == null ? "none" : failed;
    }
}
