package org.trestle.cluster.log;

import java.time.Duration;

/**
 * Timeouts and limits of the log. The defaults suit a LAN; on slower networks, raise election and heartbeat together.
 *
 * @param election the election timeout; a follower starts an election after one to two times this long without a
 *     message
 * @param heartbeat the heartbeat interval of a new leader, until {@link #heartbeatInterval} applies
 * @param request the timeout of one request
 * @param submit how long a command may wait while none of this node's commands completes; it then fails because the
 *     cluster is unavailable
 * @param pending the maximum bytes of queued commands on one node; further commands fail immediately
 * @param idleDelay the delay added to {@link #heartbeatInterval} while no client is connected
 */
public record LogTuning(
        Duration election, Duration heartbeat, Duration request, Duration submit, long pending, Duration idleDelay) {

    /** Queued commands may use at most a sixteenth of the heap. */
    private static final long PENDING = Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 16);

    public static final LogTuning LAN = new LogTuning(
            Duration.ofMillis(300), Duration.ofMillis(25), Duration.ofMillis(500), Duration.ofSeconds(5), PENDING);

    /** Creates a tuning that does not slow heartbeats down in an idle cluster. */
    public LogTuning(Duration election, Duration heartbeat, Duration request, Duration submit, long pending) {
        this(election, heartbeat, request, submit, pending, Duration.ZERO);
    }

    public LogTuning {
        if (heartbeat.multipliedBy(3).compareTo(election) > 0) {
            throw new IllegalArgumentException("the election timeout must be at least three heartbeats");
        }
    }

    /**
     * Returns the heartbeat interval when there are no entries to replicate. A follower misses three heartbeats before
     * it starts an election.
     */
    public Duration heartbeatInterval() {
        return election.dividedBy(3);
    }

    /**
     * Returns a copy of this tuning with the longest idle delay that is safe for {@code lease}. The idle delay is the
     * extra time between heartbeats in an idle cluster. It is chosen so that two heartbeat intervals, including the
     * delay, fit into half of the lease.
     *
     * <p>The reason is that a follower measures its lease from the leader's last contact with a quorum. That contact is
     * already one interval old when a heartbeat reports it, and two intervals old when the next heartbeat arrives.
     */
    public LogTuning forLease(Duration lease) {
        Duration max = lease.dividedBy(4).minus(heartbeatInterval());
        Duration delay = max.isNegative() ? Duration.ZERO : max.compareTo(election) < 0 ? max : election;
        return new LogTuning(election, heartbeat, request, submit, pending, delay);
    }

    /** Returns the time after which the next heartbeat is overdue. */
    public Duration heartbeatOverdue() {
        return election.dividedBy(2);
    }
}
