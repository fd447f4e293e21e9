package org.trestle.xmpp.endpoint.admission;

import java.time.Duration;

/**
 * Decides how much work a node may have in flight to the log, so that a commit queues for about {@link #QUEUE_DELAY}.
 * Like the congestion window of TCP Vegas, it compares the duration of commits with that of a commit which has not
 * queued. One unit of work is a small stanza. Not thread-safe.
 */
final class CommitWindow {
    static final Duration QUEUE_DELAY = Duration.ofMillis(50);
    static final int MIN_SIZE = 16;
    static final int INITIAL_SIZE = 128;

    /** A full window must fit into the budgets for uncommitted stanzas, which refuse what exceeds them. */
    static final int MAX_SIZE = 1024;

    /** Growing by a constant and shrinking by a factor makes the windows of competing nodes converge. */
    private static final int GROWTH = 4;

    private int size = INITIAL_SIZE;
    private long unqueuedNanos = Long.MAX_VALUE;

    // The measurements since the last adjustment.
    private long roundStartNanos;
    private long totalNanos;
    private long shortestNanos = Long.MAX_VALUE;
    private int commits;
    private int mostInFlight;

    CommitWindow(long nowNanos) {
        roundStartNanos = nowNanos;
    }

    int size() {
        return size;
    }

    /** Records a finished commit. {@code inFlight} is the work that was in flight when it started, including itself. */
    void record(long startNanos, long nowNanos, int inFlight) {
        totalNanos += nowNanos - startNanos;
        shortestNanos = Math.min(shortestNanos, nowNanos - startNanos);
        commits++;
        mostInFlight = Math.max(mostInFlight, inFlight);
        // Only a commit that has started after an adjustment shows its effect.
        if (startNanos - roundStartNanos >= 0 && nowNanos - roundStartNanos >= QUEUE_DELAY.toNanos()) {
            adjust();
            roundStartNanos = nowNanos;
            totalNanos = 0;
            shortestNanos = Long.MAX_VALUE;
            commits = 0;
            mostInFlight = 0;
        }
    }

    private void adjust() {
        // If commits are slow although the window cannot shrink, the disks or the network have become slower.
        boolean hasNoQueue = size == MIN_SIZE && mostInFlight <= 2 * MIN_SIZE;
        unqueuedNanos = hasNoQueue ? shortestNanos : Math.min(unqueuedNanos, shortestNanos);
        double headroom = (unqueuedNanos + QUEUE_DELAY.toNanos()) / Math.max(1.0, (double) totalNanos / commits);
        // Correct only half of the error, because the measurements lag behind the window.
        int next = (int) (size * Math.min(2, (1 + headroom) / 2)) + (headroom >= 1 ? GROWTH : 0);
        // A window that is not used says nothing about the capacity.
        int limit = Math.min(MAX_SIZE, Math.max(INITIAL_SIZE, 2 * mostInFlight));
        size = Math.max(MIN_SIZE, Math.min(limit, next));
    }
}
