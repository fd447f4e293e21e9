package org.trestle.cluster.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.roles.CandidateRole;
import io.atomix.utils.concurrent.Scheduled;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Ends an undecided election only when a quorum has had the chance to vote. A voter flushes the new term before it answers. Atomix starts
 * the next term after a fixed time, so it gives a slow disk ever more to flush, and discards each vote as outdated.
 *
 * <p>After the election timeout, the candidate sends the voters a request that needs no flush. A voter answers in order, so its vote
 * arrives first. If a quorum answers and the election is still open, the candidate begins again with a pre-vote. Runs on the Raft thread.
 */
record CandidateTimer(RaftContext raft, RaftMessageSender link, ElectionTimer followerTimer) {
    /** Replaces Atomix's timer if this node has just become a candidate. */
    void roleChanged() {
        if (raft.getRaftRole() instanceof CandidateRole role) {
            ((Scheduled) read(role, "currentTimer")).cancel();
            Duration timeout = raft.getElectionTimeout();
            long jitterNanos = (long) (((Random) read(role, "random")).nextDouble() * timeout.toNanos());
            raft.getThreadContext().schedule(timeout.plusNanos(jitterNanos), () -> probeVoters(role));
        }
    }

    private void probeVoters(CandidateRole role) {
        if (raft.getRaftRole() != role) {
            return;
        }
        AtomicInteger missing = new AtomicInteger(raft.getCluster().getQuorum() - 1);
        for (RaftMemberContext voter : raft.getCluster().getActiveMemberStates()) {
            link.request(voter.getMember().memberId(), RaftMessageDispatcher.MEMBER_STARTED)
                    .thenRunAsync(
                            () -> {
                                if (missing.decrementAndGet() == 0 && raft.getRaftRole() == role) {
                                    raft.transition(RaftServer.Role.FOLLOWER);
                                    followerTimer.fire();
                                }
                            },
                            raft.getThreadContext());
        }
        raft.getThreadContext().schedule(raft.getElectionTimeout(), () -> probeVoters(role));
    }

    private static Object read(CandidateRole role, String field) {
        try {
            return CachingRaftLog.field(CandidateRole.class, field).get(role);
        } catch (ReflectiveOperationException otherVersion) {
            throw new IllegalStateException("unsupported version of the Atomix Raft library", otherVersion);
        }
    }
}
