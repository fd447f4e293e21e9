package org.trestle.cluster.raft;

import java.io.File;
import java.util.function.BooleanSupplier;

/**
 * Decides whether the closed log segments are large enough to justify a new snapshot. By default, Atomix takes a
 * snapshot for every closed segment. A steady flow of archived messages would then rewrite a large, unchanged state
 * every ten seconds.
 */
final class SnapshotPolicy {
    /** A snapshot is due when the log has reached the size of the previous snapshot divided by this number. */
    private static final int STATE_TO_LOG_RATIO = 2;

    private final File directory;
    private final long segmentBytes;
    private final BooleanSupplier machineAllows;

    SnapshotPolicy(File directory, long segmentBytes, BooleanSupplier machineAllows) {
        this.directory = directory;
        this.segmentBytes = segmentBytes;
        this.machineAllows = machineAllows;
    }

    boolean isDue(int closedSegments) {
        return machineAllows.getAsBoolean() && closedSegments * segmentBytes >= snapshotBytes() / STATE_TO_LOG_RATIO;
    }

    private long snapshotBytes() {
        File[] snapshots = directory.listFiles((folder, name) -> name.endsWith(".snapshot"));
        long bytes = 0;
        for (File snapshot : snapshots == null ? new File[0] : snapshots) {
            bytes = Math.max(bytes, snapshot.length());
        }
        return bytes;
    }
}
