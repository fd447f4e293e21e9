package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import java.util.Collection;
import org.trestle.base.time.Timers;
import org.trestle.cluster.log.LogStatus;

/**
 * Builds the current status of the log. Its indexes are command numbers as the state machine counts them, not Raft log
 * indexes. Thread-safe.
 */
record LogStatusBuilder(
        RaftContext raft,
        RaftMessageDispatcher handler,
        QuorumContactTracker clock,
        DeduplicatingStateMachine replica,
        RaftMemberList memberList,
        LeadershipTransfer leadershipTransfer,
        Timers timers) {

    LogStatus status() {
        MemberId self = raft.getCluster().getMember().memberId();
        RaftMember leader = raft.getLeader();
        Collection<RaftMember> members = raft.getCluster().getMembers();
        long position = replica.position();
        long behind = Math.max(0, raft.getCommitIndex() - raft.getLastApplied());
        return new LogStatus(
                handler.settled(),
                raft.getTerm(),
                leader == null ? null : MemberIds.node(leader.memberId()),
                position + behind,
                position,
                clock.quorumHeard(self, members, timers.nanos()),
                memberList.get(),
                leadershipTransfer.transferredTerm());
    }
}
