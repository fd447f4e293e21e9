package org.trestle.cluster.raft;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Flushes the files of one log. The simulations replace it with a disk that takes simulated time. */
interface LogDisk {
    /** Waits until the earlier writes to the file are on disk, and returns the duration of the flush in nanoseconds. */
    long flush(FileChannel file) throws IOException;

    /** Like {@link #flush}, but returns at once. Writes that follow this call may not be covered. */
    CompletableFuture<Long> flushInBackground(FileChannel file);

    /** Like {@link #flush}, for the {@link TermFile} instead of a segment. */
    default long flushTerm(FileChannel file) throws IOException {
        return flush(file);
    }

    /** Returns the threads that flush in the background. */
    List<Thread> threads();

    void close();
}
