package org.trestle.cluster.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import java.time.Duration;
import org.trestle.base.time.Timers;

/**
 * Makes a witness stand for election when a candidate lacks entries that it has. The witness may be the only survivor
 * with the newest entries, and then leads until another member has them. Runs on the Raft thread.
 */
record WitnessCandidacy(
        RaftContext raft,
        TopologyView topology,
        QuorumContactTracker clock,
        LeadershipAvoidance avoidance,
        ElectionTimer election,
        Timers timers) {

    void onStaleCandidate() {
        if (!avoidance.isWitness()) {
            return;
        }
        long term = raft.getTerm();
        // A member that has the same entries may already be standing.
        raft.getThreadContext().schedule(LeaderLossDetector.TURN.plus(Duration.ofNanos(topology.span(raft))), () -> {
            if (raft.getTerm() == term && clock.leaderSilence(timers.nanos()) == Long.MAX_VALUE) {
                avoidance.standNow();
                election.fire();
            }
        });
    }
}
