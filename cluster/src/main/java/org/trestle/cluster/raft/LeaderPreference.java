package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.log.MemberTopology.LeaderRank;

/**
 * Decides when a leader hands over to a member in the preferred site, or to one with a faster disk. That member must have answered for some time, so
 * that an unstable link does not move the leadership back and forth. Runs on the Raft thread.
 */
final class LeaderPreference {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderPreference.class);
    private static final long MIN_WAIT_NANOS = ElectionBackoff.STABLE_TIME.toNanos();
    private static final long MAX_WAIT_NANOS = Duration.ofMinutes(10).toNanos();

    private final RaftContext raft;
    private final TopologyView topology;
    private final QuorumContactTracker clock;
    private final LightweightHeartbeats heartbeats;
    private final TimedLogDisk disk;
    private final SlowDiskPolicy disks;

    /** Doubles with each attempt, because the member may reach this leader but no quorum. */
    private long waitNanos = MIN_WAIT_NANOS;

    private @Nullable MemberId candidate;
    private long candidateSince;
    private long term;
    private long termSince;

    LeaderPreference(
            RaftContext raft, TopologyView topology, QuorumContactTracker clock, LightweightHeartbeats heartbeats) {
        this.raft = raft;
        this.topology = topology;
        this.clock = clock;
        this.heartbeats = heartbeats;
        this.disk = CachingRaftLog.flusherOf(raft).disk();
        this.disks = new SlowDiskPolicy(disk);
    }

    /**
     * Returns the member in the preferred site to which this node should hand over now, or null. Call this periodically in every role.
     *
     * @param leads whether this node is the leader and accepts commands
     */
    @Nullable
    MemberId successor(boolean leads, long now) {
        if (term != raft.getTerm()) {
            term = raft.getTerm();
            termSince = now;
            candidate = null;
        }
        RaftMember leader = raft.getLeader();
        boolean satisfied = leader != null && topology.rank(leader.memberId()) == LeaderRank.PREFERRED;
        if (satisfied && now - termSince >= MIN_WAIT_NANOS) {
            waitNanos = MIN_WAIT_NANOS;
        }
        if (!leads || satisfied) {
            candidate = null;
        } else if (candidate == null || !qualifies(candidate, now)) {
            candidateSince = now;
            candidate = raft.getCluster().getActiveMemberStates().stream()
                    .map(voter -> voter.getMember().memberId())
                    .filter(voter -> qualifies(voter, now))
                    .findFirst()
                    .orElse(null);
        } else if (now - candidateSince >= waitNanos) {
            waitNanos = Math.min(MAX_WAIT_NANOS, 2 * waitNanos);
            candidateSince = now;
            return candidate;
        }
        return null;
    }

    /** Like {@link #successor}, for a leader whose disk is persistently slow. */
    @Nullable
    MemberId fasterSuccessor(boolean leads, long now) {
        SlowDiskPolicy.Voter faster = disks.successor(
                leads ? voters(now) : List.of(), raft.getCluster().getQuorum(), now);
        if (faster == null) {
            return null;
        }
        LOG.warn(
                "This leader hands over because its disk is slow: a flush takes {} ms here and {} ms on node={}; see \"trestle doctor\"",
                Duration.ofNanos(disk.flushNanos()).toMillis(),
                Duration.ofNanos(faster.flushNanos()).toMillis(),
                faster.id().id());
        return faster.id();
    }

    private List<SlowDiskPolicy.Voter> voters(long now) {
        List<SlowDiskPolicy.Voter> voters = new ArrayList<>();
        for (RaftMemberContext voter : raft.getCluster().getActiveMemberStates()) {
            MemberId id = voter.getMember().memberId();
            long flushNanos = heartbeats.flushNanos(id);
            if (heartbeats.offersDisk(id) && answers(id, now)) {
                voters.add(new SlowDiskPolicy.Voter(id, topology.rank(id), flushNanos, topology.distance(id)));
            }
        }
        return voters;
    }

    private boolean qualifies(MemberId member, long now) {
        return answers(member, now)
                && topology.rank(member) == LeaderRank.PREFERRED
                && !disks.isTooSlowToLead(member, voters(now), raft.getCluster().getQuorum());
    }

    private boolean answers(MemberId member, long now) {
        RaftMemberContext state = raft.getCluster().getMemberState(member);
        long silence = now - clock.answered(member, 0) - clock.idleDelay();
        return state != null
                && state.getMatchIndex() > 0
                && silence < 2 * raft.getElectionTimeout().toNanos();
    }
}
