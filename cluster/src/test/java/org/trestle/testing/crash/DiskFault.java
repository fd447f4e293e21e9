package org.trestle.testing.crash;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** The failure of one write or flush during a {@link FileRecording}. Thread-safe. */
public final class DiskFault {
    private int remaining;
    private @Nullable String failed;

    private DiskFault(int number) {
        remaining = number;
    }

    public static DiskFault none() {
        return new DiskFault(0);
    }

    /** Runs the test with a failure of its first write or flush, then of its second one, and so on, and finally without one. */
    public static void forEach(FileRecording.Step<DiskFault> test) {
        int number = 0;
        DiskFault fault;
        do {
            fault = new DiskFault(++number);
            try {
                test.run(fault);
            } catch (Exception | AssertionError failure) {
                throw new AssertionError("after failure " + number + " (" + fault + "): " + failure, failure);
            }
        } while (fault.hasOccurred());
        assertTrue(number > 1, "the test neither writes nor flushes");
        System.out.println("measured: " + (number - 1) + " failed writes and flushes");
    }

    /** Counts an operation, and returns whether it fails. */
    synchronized boolean strikes(String operation, Path path) {
        if (--remaining != 0) {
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
