package org.trestle.runtime.shell;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a spare file descriptor, so that the console can accept one command when the process has no other descriptor
 * left. That is exactly when an operator needs to ask what is wrong. Thread-safe.
 */
final class ConsoleFileDescriptorReserve implements Closeable {
    private static final Logger log = LoggerFactory.getLogger(ConsoleFileDescriptorReserve.class);
    private static final Path NULL_DEVICE = Path.of("/dev/null");

    private final AtomicReference<@Nullable FileChannel> spare = new AtomicReference<>();

    ConsoleFileDescriptorReserve() {
        acquire();
    }

    /** Acquires a spare descriptor again if one is available. */
    void acquire() {
        if (spare.get() != null) {
            return;
        }
        try {
            FileChannel fresh = FileChannel.open(NULL_DEVICE);
            if (!spare.compareAndSet(null, fresh)) {
                fresh.close();
            }
        } catch (IOException failure) {
            log.debug("cannot reserve a file descriptor for the console: {}", failure.getMessage());
        }
    }

    /** Releases the spare descriptor, and returns whether there was one. */
    boolean release() throws IOException {
        FileChannel channel = spare.getAndSet(null);
        if (channel != null) {
            channel.close();
        }
        return channel != null;
    }

    @Override
    public void close() throws IOException {
        release();
    }
}
