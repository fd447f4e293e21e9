package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.trestle.cluster.log.MemberTopology.LeaderRank;

/**
 * Saves a distant voter the round trip in which it would wait for the commit index. When all but one member of a quorum
 * have flushed an entry, the leader reports it to that voter. The voter applies the entry when it has
 * flushed it too in the same term, so it completes the quorum by then. Runs on the Raft thread.
 */
final class EarlyCommitNotifier {
    private final RaftContext raft;
    private final TopologyView topology;
    private final CommitNotifier notifier;
    private final BooleanSupplier settled;
    private final Map<MemberId, Long> reported = new HashMap<>();
    private long term;

    /** @param settled whether this node leads and has committed the entries of all earlier terms */
    EarlyCommitNotifier(RaftContext raft, TopologyView topology, CommitNotifier notifier, BooleanSupplier settled) {
        this.raft = raft;
        this.topology = topology;
        this.notifier = notifier;
        this.settled = settled;
    }

    /** Call this after the leader has flushed entries, and after a follower has acknowledged some. */
    void update() {
        // While the membership changes, only the leader decides what a quorum is.
        if (!settled.getAsBoolean()
                || raft.getCluster().getConfiguration().index() > raft.getCommitIndex()
                || topology.span(raft) == 0) {
            return;
        }
        if (term != raft.getTerm()) {
            term = raft.getTerm();
            reported.clear();
        }

        List<RaftMemberContext> voters = raft.getCluster()
                .getActiveMemberStates(Comparator.comparingLong(RaftMemberContext::getMatchIndex)
                        .reversed());
        for (RaftMemberContext voter : voters) {
            MemberId id = voter.getMember().memberId();
            long index = lacksOnly(voter, voters);
            if (index > Math.max(raft.getCommitIndex(), reported.getOrDefault(id, 0L))
                    && voter.getFailureCount() == 0
                    && topology.distance(id) > 0
                    && topology.rank(id) != LeaderRank.WITNESS) {
                reported.put(id, index);
                notifier.send(MemberIds.node(id), index);
            }
        }
    }

    /**
     * Returns the last index that a quorum has if {@code voter} has it.
     *
     * @param voters all voters except the leader, by descending match index
     */
    private long lacksOnly(RaftMemberContext voter, List<RaftMemberContext> voters) {
        long index = CachingRaftLog.flusherOf(raft).flushedIndex();
        int missing = raft.getCluster().getQuorum() - 2;
        for (RaftMemberContext other : voters) {
            if (missing > 0 && !other.equals(voter)) {
                index = Math.min(index, other.getMatchIndex());
                missing--;
            }
        }
        return index;
    }
}
