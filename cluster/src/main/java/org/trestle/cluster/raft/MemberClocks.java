package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits a follower's lease by a time on its own clock, so that a message which the network has delayed cannot prolong it.
 * Members add a reading of their monotonic clock to their responses. A response has left before it arrives, so a time that
 * the leader converts with that reading is never too late. Thread-safe.
 */
final class MemberClocks {
    /** The limit in a message that has none. */
    static final long NO_LIMIT = Long.MAX_VALUE;

    /** The limit for a member that has not responded yet. */
    static final long NO_LEASE = Long.MIN_VALUE;

    /** The rates of two clocks are assumed to differ by at most one part in this many. */
    private static final int DRIFT_DIVISOR = 10;

    private record Reading(long memberNanos, long arrivalNanos) {}

    private final Map<MemberId, Reading> readings = new ConcurrentHashMap<>();
    private final long toleranceNanos;

    /** @param tolerance the round trip that does not shorten a lease; the lease's margin must cover it */
    MemberClocks(Duration tolerance) {
        toleranceNanos = tolerance.toNanos();
    }

    void record(MemberId member, long memberNanos, long arrivalNanos) {
        readings.put(member, new Reading(memberNanos, arrivalNanos));
    }

    /** Returns the latest time on a member's clock from which it may count a lease that begins at {@code leaderNanos}. */
    long leaseLimit(MemberId member, long leaderNanos) {
        Reading reading = readings.get(member);
        if (reading == null) {
            return NO_LEASE;
        }
        long elapsed = leaderNanos - reading.arrivalNanos;
        return reading.memberNanos + elapsed - Math.abs(elapsed) / DRIFT_DIVISOR + toleranceNanos;
    }
}
