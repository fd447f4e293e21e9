package org.trestle.cluster.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import java.time.Duration;
import org.trestle.cluster.log.LogException;
import org.trestle.cluster.time.Timers;

/** The periodic tasks that Atomix's roles omit and that require reflection. Runs on the Raft thread. */
record RoleUpkeep(ElectionTimer election, Heartbeats heartbeats, LateCommits commits) {

    static RoleUpkeep of(RaftContext raft, QuorumClock clock, Timers timers, QuietBeats quiet, Duration silence)
            throws LogException {
        try {
            return new RoleUpkeep(
                    new ElectionTimer(raft, clock, timers),
                    new Heartbeats(raft, quiet, timers, silence),
                    new LateCommits(raft));
        } catch (ReflectiveOperationException otherVersion) {
            throw new LogException("unsupported version of the Atomix Raft library", otherVersion);
        }
    }

    void keep() {
        election.keep();
        heartbeats.keep();
        commits.keep();
    }
}
