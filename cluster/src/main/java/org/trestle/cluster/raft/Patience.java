package org.trestle.cluster.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import java.time.Duration;
import org.trestle.cluster.log.LogTuning;

/**
 * How long this node waits for the others. On a machine so busy that answers take longer than the election time-out, each
 * election would be overtaken by the next one, and nobody would ever lead. So time-outs grow when leaders do not last, and
 * fall back when one does. The first election after a calm time begins as early as configured. Changed on the Raft thread.
 */
final class Patience {
    /** A leader that lasts so long has brought calm. */
    static final Duration CALM = Duration.ofSeconds(10);
    /**
     * A leader that was heard within the configured time-out for so long has not gone because that is too short. Time-outs that grew with
     * each such failure would soon be longer than the lease, and the next one would fence all nodes.
     */
    private static final Duration QUICK = Duration.ofMillis(1500);

    /** Time-outs grow to this many times what is configured. */
    private static final int MOST = 8;

    private static final int MOST_DOUBLINGS = Integer.numberOfTrailingZeros(MOST);

    private final LogTuning tuning;
    private volatile int factor = 1;
    private long term;
    private long since;
    private boolean calm = true;
    private long quickSince;
    private boolean wasQuick;
    /** Elections in a row without calm; the first one is chance: a split vote, or a leader that was handed over. */
    private int fruitless;

    Patience(LogTuning tuning) {
        this.tuning = tuning;
    }

    /** How long a message may stay unanswered: a leader that waits long for its followers waits as long for each answer. */
    Duration request() {
        Duration election = tuning.election().multipliedBy(factor);
        return factor == 1 || tuning.request().compareTo(election) > 0 ? tuning.request() : election;
    }

    /** How long an answer about an election may take: it is of use until the next election, so nothing is gained by less. */
    Duration ballot() {
        return tuning.election().multipliedBy(MOST);
    }

    /**
     * To be called now and then.
     *
     * @param silence how long ago this node was in touch with a quorum
     */
    void look(RaftContext raft, long now, long silence) {
        if (raft.getTerm() != term) {
            fruitless = calm ? 0 : Math.min(fruitless + (wasQuick ? 0 : 1), MOST_DOUBLINGS + 1);
            wasQuick = false;
            quickSince = now;
            calm = false;
            term = raft.getTerm();
            since = now;
        } else if (silence >= election(fruitless - 1).toNanos()) {
            since = now; // with shorter time-outs this leader would have been given up
        } else if (now - since >= CALM.toNanos()) {
            fruitless = Math.max(0, fruitless - 1);
            calm = fruitless == 0;
            since = now;
        }
        if (silence >= tuning.election().toNanos()) {
            quickSince = now;
        }
        wasQuick |= now - quickSince >= QUICK.toNanos();
        factor = factor(fruitless);
        raft.setElectionTimeout(election(fruitless));
    }

    private Duration election(int after) {
        return tuning.election().multipliedBy(factor(after));
    }

    private static int factor(int fruitless) {
        return 1 << Math.max(0, fruitless - 1);
    }
}
