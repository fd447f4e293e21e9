package org.trestle.cluster.log;

/**
 * The position of the last entry in a node's Raft log, whether or not it is committed.
 *
 * @param term 0 if the log is empty, because a snapshot has just replaced it
 */
public record LastEntry(long term, long index) {
    /** Returns whether this log is more up to date than the other, as section 5.4.1 of the Raft paper defines it. */
    public boolean isNewerThan(LastEntry other) {
        boolean termsDecide = term != other.term && term != 0 && other.term != 0;
        return termsDecide ? term > other.term : index > other.index;
    }
}
