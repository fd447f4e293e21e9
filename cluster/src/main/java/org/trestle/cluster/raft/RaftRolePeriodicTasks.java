package org.trestle.cluster.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import java.time.Duration;
import org.trestle.base.time.Timers;
import org.trestle.cluster.log.LogException;

/**
 * Periodic tasks that correct Atomix's behavior through reflection: they keep the election timer and the heartbeats
 * running, and advance the commit index. Runs on the Raft thread.
 */
record RaftRolePeriodicTasks(ElectionTimer election, HeartbeatScheduler heartbeats, CommitAdvancer commits) {

    static RaftRolePeriodicTasks of(
            RaftContext raft,
            QuorumContactTracker clock,
            Timers timers,
            LightweightHeartbeats lightweightHeartbeats,
            BlockedLeaderHandler blocked,
            Duration silence)
            throws LogException {
        try {
            return new RaftRolePeriodicTasks(
                    new ElectionTimer(raft, clock, timers),
                    new HeartbeatScheduler(raft, lightweightHeartbeats, blocked, timers, silence),
                    new CommitAdvancer(raft));
        } catch (ReflectiveOperationException otherVersion) {
            throw new LogException("unsupported version of the Atomix Raft library", otherVersion);
        }
    }

    void run() {
        election.ensureRunning();
        heartbeats.ensureRunning();
        commits.advance();
    }
}
