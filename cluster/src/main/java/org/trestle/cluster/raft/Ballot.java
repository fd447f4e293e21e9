package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.time.Timers;

/**
 * Decides whether this node lets another one stand for election: never while there is a healthy leader, so that a node
 * that comes back deposes nobody. On the Raft thread.
 */
final class Ballot {
    /** How often this node looks whether it, too, finds that the leader is gone. */
    private static final Duration LOOK = Duration.ofMillis(10);

    private final RaftContext raft;
    private final Guards guards;
    private final QuorumClock clock;
    private final Timers timers;
    /** A leader whose connections are refused counts as silent when the next heartbeat is overdue, not after a whole time-out. */
    private final Duration brief;

    private final Predicate<MemberId> abandoned;

    /** Until when those whose turn comes later wait for the election that this node has asked for. */
    private long standsUntil;

    Ballot(
            RaftContext raft,
            Guards guards,
            QuorumClock clock,
            Timers timers,
            Predicate<MemberId> abandoned,
            LogTuning tuning) {
        this.raft = raft;
        this.guards = guards;
        this.clock = clock;
        this.timers = timers;
        this.brief = tuning.brief();
        this.abandoned = abandoned;
        this.standsUntil = timers.nanos();
    }

    /** This node asks for an election in its {@linkplain LeaderLoss turn}. */
    void stands() {
        standsUntil = timers.nanos() + raft.getElectionTimeout().toNanos();
    }

    CompletableFuture<PollResponse> poll(PollRequest request, boolean leaderRefused) {
        if (!isMember(request.candidate())) {
            return CompletableFuture.completedFuture(refusePoll());
        }
        if (comesLater(request)) {
            CompletableFuture<PollResponse> later = new CompletableFuture<>();
            look(() -> poll(request, leaderRefused).thenAccept(later::complete));
            return later;
        }
        long patience = (leaderRefused ? brief : raft.getElectionTimeout()).toNanos();
        if (silence() >= patience || isLeaderGone()) {
            return supported(request);
        }
        if (!leaderRefused) {
            return CompletableFuture.completedFuture(refusePoll());
        }
        // The leader refuses connections from the candidate: wait for the next heartbeat here before believing it.
        CompletableFuture<PollResponse> later = new CompletableFuture<>();
        await(request, patience, timers.nanos() + patience, later);
        return later;
    }

    /**
     * Whether it has asked in its turn before it heard of this node's, as on a busy machine. With each other's support both would stand
     * and share the votes. One that has more of the log is not kept waiting: it would not vote for this node.
     */
    private boolean comesLater(PollRequest request) {
        Indexed<RaftLogEntry> last = raft.getLogWriter().getLastEntry();
        return timers.nanos() - standsUntil < 0
                && raft.getLeader() == null
                && request.candidate()
                                .id()
                                .compareTo(
                                        raft.getCluster().getMember().memberId().id())
                        > 0
                && last != null
                && request.lastLogTerm() <= last.entry().term()
                && request.lastLogIndex() <= last.index();
    }

    private void look(Runnable again) {
        timers.after(LOOK, () -> raft.getThreadContext().execute(again));
    }

    /** Until the leader was silent for long enough, or this node has found itself that it is gone; or until {@code end}. */
    private void await(PollRequest request, long patience, long end, CompletableFuture<PollResponse> later) {
        if (silence() >= patience || isLeaderGone()) {
            supported(request).thenAccept(later::complete);
        } else if (timers.nanos() - end >= 0) {
            later.complete(refusePoll());
        } else {
            look(() -> await(request, patience, end, later));
        }
    }

    private CompletableFuture<PollResponse> supported(PollRequest request) {
        clock.giveUpLeader(); // so that the vote that follows is not refused
        return raft.getRaftRole().onPoll(request);
    }

    CompletableFuture<VoteResponse> vote(VoteRequest request) {
        boolean led = silence() < raft.getElectionTimeout().toNanos();
        if (led
                || !isMember(request.candidate())
                || !guards.mayVote(request.term(), request.candidate(), request.lastLogIndex())) {
            return CompletableFuture.completedFuture(VoteResponse.builder()
                    .withStatus(RaftResponse.Status.OK)
                    .withTerm(raft.getTerm())
                    .withVoted(false)
                    .build());
        }
        return raft.getRaftRole().onVote(request).thenApply(response -> {
            if (response.voted()) {
                guards.voted(request.term(), request.candidate());
            }
            return response;
        });
    }

    private boolean isLeaderGone() {
        RaftMember leader = raft.getLeader();
        return raft.getRole() == RaftServer.Role.FOLLOWER && leader != null && abandoned.test(leader.memberId());
    }

    /** How long ago there was a leader with a quorum, as far as this node knows. */
    private long silence() {
        long now = timers.nanos();
        if (raft.getRole() == RaftServer.Role.LEADER) {
            MemberId self = raft.getCluster().getMember().memberId();
            return now - clock.asLeader(self, raft.getCluster().getMembers(), now);
        }
        return clock.leaderLags(now, raft.getElectionTimeout()) ? Long.MAX_VALUE : clock.leaderSilence(now);
    }

    private boolean isMember(MemberId candidate) {
        return raft.getCluster().getMemberState(candidate) != null;
    }

    private PollResponse refusePoll() {
        return PollResponse.builder()
                .withStatus(RaftResponse.Status.OK)
                .withTerm(raft.getTerm())
                .withAccepted(false)
                .build();
    }
}
