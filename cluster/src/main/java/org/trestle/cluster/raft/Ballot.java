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
 * Decides whether to grant pre-votes and votes. They are refused while there is a healthy leader, so that a returning
 * node cannot depose it. Runs on the Raft thread.
 */
final class Ballot {
    /** Interval at which a deferred pre-vote is evaluated again. */
    private static final Duration LOOK = Duration.ofMillis(10);

    private final RaftContext raft;
    private final Guards guards;
    private final QuorumClock clock;
    private final Timers timers;
    /**
     * A leader that refuses connections counts as silent after this time, when its next heartbeat is overdue, instead
     * of after a full election timeout.
     */
    private final Duration brief;

    private final Predicate<MemberId> abandoned;

    /** Until this time, candidates with a later turn wait for the election that this node has started. */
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

    /** Notes that this node starts an election in its {@linkplain LeaderLoss turn}. */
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
        // The leader refuses connections from the candidate. Wait for this node's next heartbeat to confirm that it is
        // gone.
        CompletableFuture<PollResponse> later = new CompletableFuture<>();
        await(request, patience, timers.nanos() + patience, later);
        return later;
    }

    /**
     * Returns whether the candidate has a later turn but started its pre-vote before it received this node's, as
     * happens on a busy host. If they granted each other's pre-votes, they would split the vote. A candidate with a
     * longer log is not delayed, because it would not vote for this node.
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

    /**
     * Defers the response until the leader has been silent long enough, this node has detected its loss, or {@code end}
     * is reached.
     */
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
        return PollResponse.builder()
                .withStatus(RaftResponse.Status.OK)
                .withTerm(raft.getTerm())
                .withAccepted(false)
                .build();
    }
}
