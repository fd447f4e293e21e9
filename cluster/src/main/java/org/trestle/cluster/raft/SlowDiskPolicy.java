package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.log.MemberTopology.LeaderRank;

/**
 * Decides when a leader hands over because of its disk. Every commit waits for the leader's flush, but only for the
 * fastest followers. A transfer therefore helps if the other voters form a much faster quorum. {@link BlockedLeaderHandler} acts
 * sooner if a single flush is very long. Runs on the Raft thread.
 *
 * <p>Each member of that quorum must need less than half of the leader's mean flush time, after subtracting 5 ms, for 10 s. That wait doubles
 * with each such transfer.
 */
final class SlowDiskPolicy {
    private static final long MARGIN_NANOS = Duration.ofMillis(5).toNanos();
    private static final long MIN_WAIT_NANOS = ElectionBackoff.STABLE_TIME.toNanos();
    private static final long MAX_WAIT_NANOS = Duration.ofHours(1).toNanos();

    /**
     * A voter other than the leader that has recently reported its flush time.
     *
     * @param distanceNanos the round-trip time from the leader
     */
    record Voter(MemberId id, LeaderRank rank, long flushNanos, long distanceNanos) {
        long responseNanos() {
            return flushNanos + distanceNanos;
        }
    }

    private final TimedLogDisk disk;

    /** Grows with each transfer, because a disk may be slow only while its node leads. */
    private long waitNanos = MIN_WAIT_NANOS;

    private long handedOverAt;
    private boolean slow;
    private long slowSince;
    private long flushesAtHalfTime;

    /** @param disk this node's disk */
    SlowDiskPolicy(TimedLogDisk disk) {
        this.disk = disk;
    }

    /** Returns the voter to which this node should hand over now, or null. Call this periodically, with no voters unless this node leads. */
    @Nullable
    Voter successor(List<Voter> voters, int quorum, long now) {
        List<Voter> faster = voters.stream()
                .filter(voter -> disk.flushNanos() > 2 * voter.responseNanos() + MARGIN_NANOS)
                .toList();
        if (faster.size() < quorum) {
            slow = false;
            return null;
        }
        if (!slow) {
            slow = true;
            slowSince = now;
            waitNanos = now - handedOverAt > 3 * MAX_WAIT_NANOS ? MIN_WAIT_NANOS : waitNanos;
        }
        // An idle log keeps the times of a short disturbance, so all samples must be from the second half of the wait.
        if (now - slowSince < waitNanos / 2) {
            flushesAtHalfTime = disk.count();
        }
        if (now - slowSince < waitNanos || disk.count() - flushesAtHalfTime < TimedLogDisk.MIN_FLUSHES) {
            return null;
        }
        slow = false;
        handedOverAt = now;
        waitNanos = Math.min(MAX_WAIT_NANOS, 2 * waitNanos);
        return faster.stream()
                .filter(voter -> voter.rank() != LeaderRank.WITNESS)
                .min(Comparator.comparing(Voter::rank).thenComparingLong(Voter::responseNanos))
                .orElse(null);
    }

    /** Returns whether a voter would soon hand the leadership back. The threshold is lower than that for a transfer. */
    boolean isTooSlowToLead(MemberId candidate, List<Voter> voters, int quorum) {
        for (Voter voter : voters) {
            if (voter.id().equals(candidate)) {
                // The candidate's distances are unknown here, except the one to this node, which stands for all.
                long limit = (voter.flushNanos() - MARGIN_NANOS / 2) * 2 / 3 - voter.distanceNanos();
                long faster = voters.stream()
                        .filter(other -> other.flushNanos() < limit)
                        .count();
                return faster + (disk.flushNanos() < limit ? 1 : 0) >= quorum;
            }
        }
        return false;
    }
}
