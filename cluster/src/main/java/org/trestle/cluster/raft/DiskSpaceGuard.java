package org.trestle.cluster.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;

/**
 * Stops this node while there is still enough disk space for a consistent log, because Atomix would continue with
 * partially written records. Checks the disk at most ten times per second. Runs on the Raft thread.
 */
final class DiskSpaceGuard {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceGuard.class);
    private static final long INTERVAL = Duration.ofMillis(100).toNanos();

    private final Path directory;
    private final LongSupplier usable;
    private final long reserve;
    private final Timers timers;
    private final ProcessHalter halt;
    private long lastChecked;
    private boolean full;
    private boolean halting;

    /**
     * @param usable supplies the free space in bytes
     * @param reserve the disk counts as full with less free space than this
     */
    DiskSpaceGuard(Path directory, LongSupplier usable, long reserve, Timers timers, ProcessHalter halt) {
        this.directory = directory;
        this.usable = usable;
        this.reserve = reserve;
        this.timers = timers;
        this.halt = halt;
        this.lastChecked = timers.nanos() - INTERVAL;
    }

    /** Aborts the current operation, because this node is about to stop. */
    static final class Full extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        Full() {
            super("disk full");
        }
    }

    void check() {
        long now = timers.nanos();
        if (now - lastChecked >= INTERVAL) {
            lastChecked = now;
            full = usable.getAsLong() < reserve;
        }
        if (full && !halting) {
            halting = true;
            LOG.error(
                    "disk full: fewer than {} MiB are left for the log in {}; this node stops so that it does not "
                            + "damage the log. Free some space and start it again.",
                    reserve >> 20,
                    directory);
            halt.halt("disk full");
        }
        if (halting) {
            throw new Full();
        }
    }
}
