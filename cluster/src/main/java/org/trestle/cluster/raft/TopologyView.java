package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import java.time.Duration;
import org.trestle.cluster.log.MemberTopology;
import org.trestle.cluster.log.MemberTopology.LeaderRank;

/** The current {@link MemberTopology} in Atomix's terms. It is flat until the node sets it. Thread-safe. */
final class TopologyView {
    /** Below this round-trip time, a member counts as close. */
    private static final Duration DISTANT = Duration.ofMillis(4);

    private volatile MemberTopology topology = MemberTopology.FLAT;

    void set(MemberTopology current) {
        topology = current;
    }

    LeaderRank rank(MemberId member) {
        return topology.rank(MemberIds.node(member));
    }

    /** Returns the round-trip time to a member in nanoseconds, or 0 if it is not distant. */
    long distance(MemberId member) {
        Duration distance = topology.distance(MemberIds.node(member));
        return distance.compareTo(DISTANT) < 0 ? 0 : distance.toNanos();
    }

    /** Returns the longest round-trip time to another voter in nanoseconds, or 0 if none is distant. Runs on the Raft thread. */
    long span(RaftContext raft) {
        long longest = 0;
        for (RaftMemberContext voter : raft.getCluster().getActiveMemberStates()) {
            longest = Math.max(longest, distance(voter.getMember().memberId()));
        }
        return longest;
    }

    boolean mayDiscard(long index) {
        return topology.mayDiscard(index);
    }
}
