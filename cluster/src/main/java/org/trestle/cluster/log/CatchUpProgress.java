package org.trestle.cluster.log;

/**
 * How far a node has got in catching up with the log. The indexes count log entries, not commands.
 *
 * @param snapshotBytes the bytes of snapshots that it has received since the log was opened
 * @param received the index of the last entry in its log
 * @param applied the index of the last entry that it has applied
 * @param committed the highest index that it knows to be committed, even if it lacks that entry
 */
public record CatchUpProgress(long snapshotBytes, long received, long applied, long committed) {

    public static final CatchUpProgress NONE = new CatchUpProgress(0, 0, 0, 0);

    /**
     * Returns whether the node has advanced since an earlier reading, and is still behind. A node that only follows the
     * current traffic does not count, so that traffic cannot extend a timeout without end.
     */
    public boolean isCatchingUpSince(CatchUpProgress earlier) {
        return snapshotBytes > earlier.snapshotBytes
                || ((applied > earlier.applied || (received > earlier.received && earlier.received < earlier.committed))
                        && applied < (earlier.committed == 0 ? committed : earlier.committed));
    }

    /** Returns the progress since an earlier reading, in words for the operator. */
    public String describeSince(CatchUpProgress earlier) {
        return snapshotBytes > earlier.snapshotBytes
                ? "catching up: received " + (snapshotBytes >> 10) + " KiB of the cluster's state"
                : "catching up: applied " + applied + " of " + committed + " log entries";
    }
}
