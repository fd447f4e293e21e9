package org.trestle.operations.diagnostics.alarms.notify;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.DurableFiles;

/**
 * A file that exists while the end of this node's loss of quorum has yet to be reported. The loss cannot be recorded in
 * the log, and the node is often restarted before it ends. Thread-safe.
 */
final class QuorumLossMarker {
    private static final Logger log = LoggerFactory.getLogger(QuorumLossMarker.class);

    private final Object lock = new Object();
    private final Path file;
    private final Executor threads;
    private final AtomicBoolean set;

    QuorumLossMarker(Path data, Executor threads) {
        this.file = data.resolve("quorum-loss-reported");
        this.threads = threads;
        this.set = new AtomicBoolean(Files.exists(file));
    }

    boolean isSet() {
        return set.get();
    }

    void set(boolean value) {
        if (set.getAndSet(value) != value) {
            threads.execute(this::save);
        }
    }

    private void save() {
        synchronized (lock) {
            try {
                if (set.get()) {
                    DurableFiles.write(file, new byte[0]);
                } else {
                    Files.deleteIfExists(file);
                }
            } catch (IOException failure) {
                log.warn(
                        "cannot update {}, so a restart may omit or repeat a notification about the quorum: {}",
                        file,
                        FailureCauses.describe(failure));
            }
        }
    }
}
