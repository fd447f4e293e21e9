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
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.log.LogTuning;

/**
 * Decides whether to grant pre-votes and votes. They are refused while there is a healthy leader, so that a returning
 * node cannot depose it. Runs on the Raft thread.
 */
final class PreVotePolicy {
    /** Interval at which a deferred pre-vote is evaluated again. */
    private static final Duration RECHECK_INTERVAL = Duration.ofMillis(10);

    private final RaftContext raft;
    private final RaftSafetyGuards guards;
    private final QuorumContactTracker clock;
    private final Timers timers;
    /**
     * How long a leader that refuses connections must be silent before this node grants pre-votes. This is the time
     * after which the next heartbeat is overdue, which is shorter than the election timeout.
     */
    private final Duration overdueAfter;

    private final Predicate<MemberId> abandoned;
    private final Runnable staleCandidate;

    /**
     * The time until which this node gives its own candidacy precedence. Until then it does not grant pre-votes to
     * candidates with a higher node ID, so that its own election can finish first.
     */
    private long candidacyUntil;

    /**
     * The request that this node has just granted. Others may have asked for pre-votes while it was flushing the term, and would depose
     * the winner before its first message.
     */
    private @Nullable VoteRequest recentVote;

    /** @param staleCandidate runs when the leader is gone and a candidate lacks entries that this node has */
    PreVotePolicy(
            RaftContext raft,
            RaftSafetyGuards guards,
            QuorumContactTracker clock,
            Timers timers,
            Predicate<MemberId> abandoned,
            LogTuning tuning,
            Runnable staleCandidate) {
        this.staleCandidate = staleCandidate;
        this.raft = raft;
        this.guards = guards;
        this.clock = clock;
        this.timers = timers;
        this.overdueAfter = tuning.heartbeatOverdue();
        this.abandoned = abandoned;
        this.candidacyUntil = timers.nanos();
    }

    /**
     * Records that this node has started an election after losing its leader. For one election timeout, it then refuses
     * pre-votes to candidates with a higher node ID, whose {@linkplain LeaderLossDetector turn} comes later.
     */
    void beginCandidacy() {
        candidacyUntil = timers.nanos() + raft.getElectionTimeout().toNanos();
    }

    CompletableFuture<PollResponse> poll(PollRequest request, boolean leaderRefused) {
        if (!isMember(request.candidate()) || hasJustVotedForAnother(request.candidate())) {
            return CompletableFuture.completedFuture(refusePoll());
        }
        if (hasLaterTurn(request)) {
            CompletableFuture<PollResponse> later = new CompletableFuture<>();
            recheckLater(() -> poll(request, leaderRefused).thenAccept(later::complete));
            return later;
        }
        long timeoutNanos = (leaderRefused ? overdueAfter : raft.getElectionTimeout()).toNanos();
        if (silence() >= timeoutNanos || isLeaderGone()) {
            return delegatePreVote(request);
        }
        if (!leaderRefused) {
            return CompletableFuture.completedFuture(refusePoll());
        }
        // The candidate reports that the leader refuses its connections. Defer the response until this node can confirm
        // that the leader is gone, for example because the next heartbeat does not arrive.
        CompletableFuture<PollResponse> later = new CompletableFuture<>();
        await(request, timeoutNanos, timers.nanos() + timeoutNanos, later);
        return later;
    }

    /**
     * Returns whether to refuse a candidate's pre-vote so that this node's own election can finish first. Followers
     * start elections in the order of their IDs. On a busy host, however, a follower with a higher ID may start before
     * it has received this node's pre-vote request. If the two granted each other's pre-votes, they would split the
     * vote.
     *
     * <p>A candidate with a more up-to-date log is never refused for this reason, because it would not vote for this
     * node.
     */
    private boolean hasLaterTurn(PollRequest request) {
        Indexed<RaftLogEntry> last = raft.getLogWriter().getLastEntry();
        return timers.nanos() - candidacyUntil < 0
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

    private void recheckLater(Runnable task) {
        timers.after(RECHECK_INTERVAL, () -> raft.getThreadContext().execute(task));
    }

    /**
     * Defers the response to a pre-vote request until the leader has been silent for {@code timeoutNanos}, this node
     * has detected the leader's loss, or the deadline {@code end} is reached.
     */
    private void await(PollRequest request, long timeoutNanos, long end, CompletableFuture<PollResponse> later) {
        if (silence() >= timeoutNanos || isLeaderGone()) {
            delegatePreVote(request).thenAccept(later::complete);
        } else if (timers.nanos() - end >= 0) {
            later.complete(refusePoll());
        } else {
            recheckLater(() -> await(request, timeoutNanos, end, later));
        }
    }

    private CompletableFuture<PollResponse> delegatePreVote(PollRequest request) {
        // Treat the current leader as lost from now on. Otherwise this node could grant the pre-vote and then refuse
        // the candidate's actual vote request.
        clock.giveUpLeader();
        boolean isStale = lacksOwnEntries(request.lastLogIndex(), request.lastLogTerm());
        if (isStale) {
            staleCandidate.run();
        }
        if (isLearner()) {
            return CompletableFuture.completedFuture(pollResponse(!isStale && request.term() >= raft.getTerm()));
        }
        return raft.getRaftRole().onPoll(request);
    }

    private boolean lacksOwnEntries(long lastIndex, long lastTerm) {
        Indexed<RaftLogEntry> last = raft.getLogWriter().getLastEntry();
        return last != null
                && (lastTerm == last.entry().term()
                        ? lastIndex < last.index()
                        : lastTerm < last.entry().term());
    }

    /**
     * Returns whether this node is joining, and has entries. Only a candidate whose log has this node's promotion asks for its vote,
     * and may need it to send that entry. Atomix refuses such a request.
     */
    private boolean isLearner() {
        return raft.getRole() == RaftServer.Role.PROMOTABLE
                && raft.getLogWriter().getLastEntry() != null;
    }

    private CompletableFuture<VoteResponse> voteAsLearner(VoteRequest request) {
        boolean isNewTerm = request.term() > raft.getTerm();
        raft.setTerm(request.term());
        boolean grants = isNewTerm && !lacksOwnEntries(request.lastLogIndex(), request.lastLogTerm());
        if (grants) {
            raft.setLastVotedFor(request.candidate());
        }
        return voteResponse(grants);
    }

    private CompletableFuture<VoteResponse> voteResponse(boolean voted) {
        return CompletableFuture.completedFuture(VoteResponse.builder()
                .withStatus(RaftResponse.Status.OK)
                .withTerm(raft.getTerm())
                .withVoted(voted)
                .build());
    }

    /** @param isSuccessor whether the leader of the previous term has stepped down in favor of the candidate */
    CompletableFuture<VoteResponse> vote(VoteRequest request, boolean isSuccessor) {
        if (isSuccessor && request.term() > raft.getTerm()) {
            clock.giveUpLeader();
        }
        boolean led = silence() < raft.getElectionTimeout().toNanos();
        if (led
                || !isMember(request.candidate())
                || !guards.mayVote(
                        request.term(), request.candidate(), request.lastLogIndex(), request.lastLogTerm())) {
            return voteResponse(false);
        }
        return (isLearner() ? voteAsLearner(request) : raft.getRaftRole().onVote(request)).thenApply(response -> {
            if (response.voted()) {
                guards.voted(request.term(), request.candidate());
                recentVote = request;
                raft.getThreadContext().schedule(overdueAfter, () -> {
                    if (recentVote != null && recentVote.term() == request.term()) {
                        recentVote = null;
                    }
                });
            }
            return response;
        });
    }

    private boolean hasJustVotedForAnother(MemberId candidate) {
        return recentVote != null
                && raft.getLeader() == null
                && !recentVote.candidate().equals(candidate);
    }

    private boolean isLeaderGone() {
        RaftMember leader = raft.getLeader();
        return raft.getRole() == RaftServer.Role.FOLLOWER && leader != null && abandoned.test(leader.memberId());
    }

    /** Returns the time since this node last knew of a leader with a quorum. */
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
        return pollResponse(false);
    }

    private PollResponse pollResponse(boolean accepted) {
        return PollResponse.builder()
                .withStatus(RaftResponse.Status.OK)
                .withTerm(raft.getTerm())
                .withAccepted(accepted)
                .build();
    }
}
