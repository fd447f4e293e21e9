package org.trestle.cluster.raft;

import io.atomix.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the process when a write or flush of the log's files fails. Atomix would swallow the exception, and continue with a state
 * that is not on disk. A retry is no remedy, because Linux reports a lost write only once. Thread-safe.
 *
 * <p>Linux keeps the lost data in its cache. At every start, a node therefore copies its term, its flushed index and its two newest segments
 * to new files before it verifies them, which needs 8 MiB of free space. The log is not memory-mapped, because a disk error would then crash
 * the JVM.
 */
record LogWriteGuard(Path directory, ProcessHalter halt) {
    private static final Logger LOG = LoggerFactory.getLogger(LogWriteGuard.class);

    /** A change to the files. */
    interface Write {
        void run() throws IOException;
    }

    void run(Write write) {
        try {
            write.run();
        } catch (StorageException.TooLarge | StorageException.OutOfDiskSpace refusedBeforeWriting) {
            throw refusedBeforeWriting;
        } catch (IOException | StorageException failure) {
            throw stop(failure);
        }
    }

    /** Returns only in tests, with an exception for the caller to throw. */
    StorageException stop(Throwable failure) {
        LOG.error("Disk failure: the log in {} cannot be written; this node stops", directory, failure);
        halt.halt("the log cannot be written: " + failure);
        return new StorageException(failure);
    }
}
