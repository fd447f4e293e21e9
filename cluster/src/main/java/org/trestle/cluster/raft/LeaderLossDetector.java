package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogTuning;

/**
 * Makes a follower start an election before the election timeout if the leader refuses connections or its messages
 * {@linkplain QuorumContactTracker#leaderLags arrive too late}. The followers start their elections one after another, so that
 * they do not split the vote. Thread-safe.
 */
final class LeaderLossDetector {
    static final Duration TURN = Duration.ofMillis(60);
    /**
     * The maximum number of times that a follower checks again whether the leader is gone. Another check is needed if
     * the leader refused a connection but was still heard from recently.
     */
    private static final int CHECKS = 3;

    private final Timers timers;
    private final QuorumContactTracker clock;
    private final Runnable election;
    private final Predicate<MemberId> abandoned;
    /** A leader that refuses connections and is silent for this long is considered gone. */
    private final Duration silence;

    private final AtomicBoolean lagCheckScheduled = new AtomicBoolean();
    private volatile @Nullable RaftContext context;
    private volatile @Nullable MemberId refused;

    /**
     * @param election starts an election; called on a follower's Raft thread
     * @param abandoned tests whether all connections to a member were closed in a way that indicates process exit
     */
    LeaderLossDetector(
            Timers timers,
            QuorumContactTracker clock,
            Runnable election,
            Predicate<MemberId> abandoned,
            LogTuning tuning) {
        this.silence = tuning.heartbeatOverdue();
        this.timers = timers;
        this.clock = clock;
        this.election = election;
        this.abandoned = abandoned;
    }

    void attach(RaftContext raft) {
        context = raft;
    }

    /** Returns whether the last known leader has refused a connection and no leader has been heard since. */
    boolean leaderRefuses() {
        return refused != null;
    }

    void leaderHeard() {
        if (refused != null) {
            refused = null;
        }
        RaftContext raft = context;
        RaftMember leader = raft == null ? null : lagging(raft);
        if (raft != null && leader != null && lagCheckScheduled.compareAndSet(false, true)) {
            later(raft, TURN.multipliedBy(1 + turn(raft, leader.memberId())), () -> {
                lagCheckScheduled.set(false);
                if (leader.equals(lagging(raft))) {
                    election.run();
                }
            });
        }
    }

    /**
     * Returns the leader if its messages arrive so late that this follower's lease is about to expire, otherwise null.
     */
    private @Nullable RaftMember lagging(RaftContext raft) {
        return raft.getState() == RaftContext.State.READY && clock.leaderLags(timers.nanos(), raft.getElectionTimeout())
                ? raft.getLeader()
                : null;
    }

    /** Called when a connection to {@code node} was refused. */
    void onRefused(NodeId node) {
        RaftContext raft = context;
        if (raft != null) {
            raft.getThreadContext().execute(() -> check(raft, MemberIds.member(node)));
        }
    }

    private void check(RaftContext raft, MemberId node) {
        RaftMember leader = raft.getLeader();
        if (raft.getRole() != RaftServer.Role.FOLLOWER
                || leader == null
                || !leader.memberId().equals(node)) {
            return;
        }
        refused = node;
        clock.giveUpLeader();
        long term = raft.getTerm();
        later(raft, TURN.multipliedBy(turn(raft, node)), () -> elect(raft, node, term, CHECKS));
    }

    /**
     * Starts an election once it is clear that a leader which refused a connection is gone. If the way in which its
     * connections closed shows that its process exited, the election starts at once. Otherwise this method waits until
     * the leader has been silent for long enough. A recent message does not prove that the leader is alive, because it
     * may have been sent just before the exit.
     */
    private void elect(RaftContext raft, MemberId node, long term, int checks) {
        RaftMember leader = raft.getLeader();
        boolean sameLeader =
                raft.getTerm() == term && leader != null && leader.memberId().equals(node);
        if (!sameLeader || raft.getRole() != RaftServer.Role.FOLLOWER) {
            return;
        }
        long wait = abandoned.test(node) ? 0 : silence.toNanos() - clock.leaderSilence(timers.nanos());
        if (wait <= 0) {
            refused = node;
            clock.giveUpLeader();
            election.run();
        } else if (checks > 0) {
            later(raft, Duration.ofNanos(wait), () -> elect(raft, node, term, checks - 1));
        }
    }

    private void later(RaftContext raft, Duration delay, Runnable task) {
        timers.after(delay, () -> raft.getThreadContext().execute(task));
    }

    private static int turn(RaftContext raft, MemberId lostLeader) {
        List<MemberId> voters = raft.getCluster().getMembers().stream()
                .filter(member -> member.getType() == RaftMember.Type.ACTIVE)
                .map(RaftMember::memberId)
                .filter(id -> !id.equals(lostLeader))
                .sorted((a, b) -> a.id().compareTo(b.id()))
                .toList();
        return Math.max(0, voters.indexOf(raft.getCluster().getMember().memberId()));
    }
}
