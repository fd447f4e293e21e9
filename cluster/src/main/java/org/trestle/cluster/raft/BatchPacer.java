package org.trestle.cluster.raft;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Decides when a batch may follow those in flight, from the measured commit times. Pipelining hides the time that a commit
 * waits for disks and links. It cannot hide a lack of CPU time, which further batches would make worse. Runs on the Raft thread.
 */
final class BatchPacer {
    /** The result of {@link #waitNanos} if the next batch must wait until one in flight has been committed. */
    static final long UNTIL_COMMIT = Long.MAX_VALUE;

    static final int BATCHES_PER_COMMIT = 8;

    /** The leader starts no more replication rounds than this anyway. */
    private static final long MIN_INTERVAL_NANOS = GroupCommit.MAX_INTERVAL.toNanos();

    /** The bytes in flight suffice to fill a link of 1 Gbit/s. More would only delay urgent commands. */
    private static final long LINK_BYTES_PER_MILLISECOND = 125_000;

    private final RecentDurations commits = new RecentDurations();
    private final LongSupplier spanNanos;
    private final LongSupplier flushNanos;
    private long lastSentAt;
    private long bytesInFlight;

    /**
     * @param spanNanos supplies the longest round-trip time to a voter, or 0 if all are close
     * @param flushNanos supplies the flush time of the slowest member
     */
    BatchPacer(LongSupplier spanNanos, LongSupplier flushNanos) {
        this.spanNanos = spanNanos;
        this.flushNanos = flushNanos;
    }

    void sent(long now, int bytes) {
        lastSentAt = now;
        bytesInFlight += bytes;
    }

    void committed(long durationNanos, int bytes) {
        commits.add(durationNanos);
        bytesInFlight -= bytes;
    }

    /**
     * Returns how long the next batch must wait.
     *
     * @param oldestSentAt when the oldest batch in flight was sent
     */
    long waitNanos(long now, long oldestSentAt, boolean urgent) {
        long span = spanNanos.getAsLong();
        long maxBytes = CommandBatcher.BATCH_BYTES + Duration.ofNanos(span).toMillis() * LINK_BYTES_PER_MILLISECOND;
        if (!urgent && bytesInFlight >= maxBytes) {
            return UNTIL_COMMIT;
        }
        // Without a queue, the fastest commit takes at most two flushes and round trips, and others twice as long.
        long fastest = Math.max(span, Math.min(commits.min(), 2 * (flushNanos.getAsLong() + span)));
        long queuing = Math.max(0, commits.median() - 2 * fastest);
        long interval = Math.max(MIN_INTERVAL_NANOS, fastest / BATCHES_PER_COMMIT) + queuing;
        long wait = urgent ? 0 : Math.max(0, lastSentAt + interval - now);
        // An overdue commit may mean that the quorum is lost. Commands that stay queued then fail without an effect.
        boolean overdue = now + wait - oldestSentAt >= 2 * Math.max(commits.median(), span);
        return overdue ? UNTIL_COMMIT : wait;
    }
}
