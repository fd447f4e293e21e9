package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.log.entry.KeepAliveEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;

/**
 * Starts a new log segment early while the cluster is idle, so that the old segment can be compacted. Atomix takes
 * snapshots only of closed segments. An idle cluster writes only keep-alive entries and needs weeks to fill a segment,
 * so a restart would replay all those entries. Runs on the Raft thread.
 */
final class IdleSegmentRoller {
    /**
     * The minimum number of entries that a log segment must have before it is rolled early. The keep-alives of three
     * idle nodes produce this many in three hours.
     */
    static final int ENTRIES = 1_000;

    /** This many consecutive keep-alives mean that the cluster is idle. */
    private static final int IDLE_KEEP_ALIVES = 10;

    private final SegmentSwitcher segments;
    private int keepAlives;

    IdleSegmentRoller(SegmentSwitcher segments) {
        this.segments = segments;
    }

    /**
     * Counts consecutive keep-alive entries, and may start a new segment if they show that the cluster is idle. Called
     * before {@code entry} is appended.
     */
    void before(RaftLogEntry entry) {
        keepAlives = entry instanceof KeepAliveEntry ? keepAlives + 1 : 0;
        if (keepAlives < IDLE_KEEP_ALIVES) {
            return;
        }
        keepAlives = 0;
        if (segments.current().length() >= ENTRIES) {
            segments.roll();
        }
    }
}
