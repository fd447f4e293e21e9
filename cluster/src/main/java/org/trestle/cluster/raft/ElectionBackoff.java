package org.trestle.cluster.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import java.time.Duration;
import org.trestle.cluster.log.LogTuning;

/**
 * Adapts the election and request timeouts to a slow host. If responses take longer than the election timeout, each
 * election is superseded by the next, and no leader emerges. The timeouts therefore grow while elections keep
 * recurring, and shrink again once a leader is stable. The first election after a stable period uses the configured
 * timeout. Modified only on the Raft thread.
 */
final class ElectionBackoff {
    /** A leader that lasts this long counts as stable. */
    static final Duration STABLE_TIME = Duration.ofSeconds(10);
    /**
     * How long a leader's messages must keep arriving within the configured election timeout for the leader to count as
     * responsive.
     *
     * <p>If a responsive leader fails, the following election does not increase the timeouts, because they were
     * evidently long enough. If every leader failure increased them, they would soon exceed the lease, and the next
     * leader failure would fence all nodes.
     */
    private static final Duration RESPONSIVE_TIME = Duration.ofMillis(1500);

    /** Timeouts grow to at most this multiple of the configured value. */
    private static final int MAX_FACTOR = 8;

    private static final int MAX_DOUBLINGS = Integer.numberOfTrailingZeros(MAX_FACTOR);

    private final LogTuning tuning;
    private volatile int factor = 1;
    private long term;
    private long since;
    private boolean stable = true;
    private long responsiveSince;
    private boolean wasResponsive;
    /**
     * Consecutive elections without a stable leader. The first does not increase the timeouts, because it may be a
     * split vote or a leadership transfer.
     */
    private int failedElections;

    ElectionBackoff(LogTuning tuning) {
        this.tuning = tuning;
    }

    /**
     * Returns the request timeout. It is normally the configured value. If backoff has raised the election timeout
     * above that value, the election timeout is returned instead.
     */
    Duration requestTimeout() {
        Duration election = tuning.election().multipliedBy(factor);
        return factor == 1 || tuning.request().compareTo(election) > 0 ? tuning.request() : election;
    }

    /**
     * Returns the timeout of pre-vote requests, which equals the longest possible election timeout. A shorter
     * one would have no benefit, because a response is useful until the next election starts.
     */
    Duration preVoteTimeout() {
        return tuning.election().multipliedBy(MAX_FACTOR);
    }

    /**
     * Updates the timeouts. Call periodically.
     *
     * @param silence the time since this node's last contact with a quorum
     */
    void update(RaftContext raft, long now, long silence) {
        if (raft.getTerm() != term) {
            failedElections = stable ? 0 : Math.min(failedElections + (wasResponsive ? 0 : 1), MAX_DOUBLINGS + 1);
            wasResponsive = false;
            responsiveSince = now;
            stable = false;
            term = raft.getTerm();
            since = now;
        } else if (silence >= election(failedElections - 1).toNanos()) {
            // The quorum has been silent for so long that the next shorter election timeout would have expired. Restart
            // the stability period, which postpones the switch to that shorter timeout.
            since = now;
        } else if (now - since >= STABLE_TIME.toNanos()) {
            failedElections = Math.max(0, failedElections - 1);
            stable = failedElections == 0;
            since = now;
        }
        if (silence >= tuning.election().toNanos()) {
            responsiveSince = now;
        }
        wasResponsive |= now - responsiveSince >= RESPONSIVE_TIME.toNanos();
        factor = factor(failedElections);
        raft.setElectionTimeout(election(failedElections));
    }

    private Duration election(int after) {
        return tuning.election().multipliedBy(factor(after));
    }

    private static int factor(int failedElections) {
        return 1 << Math.max(0, failedElections - 1);
    }
}
