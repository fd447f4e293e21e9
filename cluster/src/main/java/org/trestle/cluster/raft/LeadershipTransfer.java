package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.TransferRequest;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.log.MemberTopology.LeaderRank;

/**
 * Transfers leadership without an election timeout. The leader commits its entries, steps down, tells the voters that
 * they may grant votes, and asks the most up-to-date voter to start an election. Runs on the Raft thread.
 *
 * <p>Atomix alone rejects all commands after a failed transfer. No test targets that workaround, because {@code EngineConformance} has only
 * transfers that succeed.
 */
final class LeadershipTransfer {
    /**
     * The message that a leader sends to the other voters when it transfers leadership. Voters normally refuse votes
     * while they have a healthy leader; this message allows them to vote for a successor.
     */
    static final String RELEASE = "release";
    /** Message from the leader to its successor: start an election now. */
    static final String START_ELECTION = "stand";
    /** The response of a node that declines to become the next leader because it is a witness or is about to stop. */
    static final String DECLINED = "aside";

    /**
     * The note in the vote requests of a successor, which voters grant although they have just heard the leader. {@link #RELEASE} is not
     * enough, because it can overtake the leader's last heartbeat.
     */
    static final long SUCCESSOR = 1;

    private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final RaftContext raft;
    private final RaftMessageSender link;
    private final QuorumContactTracker clock;
    private final Timers timers;
    private volatile long transferredTerm;
    private static final Duration CATCH_UP_CHECK = Duration.ofMillis(2);

    private final LeadershipAvoidance avoidance;
    private final TopologyView topology;
    private boolean waitingForSuccessor;

    LeadershipTransfer(
            RaftContext raft,
            RaftMessageSender link,
            QuorumContactTracker clock,
            Timers timers,
            LeadershipAvoidance avoidance,
            TopologyView topology) {
        this.topology = topology;
        this.raft = raft;
        this.link = link;
        this.clock = clock;
        this.timers = timers;
        this.avoidance = avoidance;
    }

    /** Returns the last term in which this node transferred leadership, or 0 if it never did. Thread-safe. */
    long transferredTerm() {
        return transferredTerm;
    }

    CompletableFuture<Void> begin() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        raft.getThreadContext().execute(() -> transfer(null, done));
        return done;
    }

    /** Transfers leadership now, to {@code favorite} unless another voter has more of the log. */
    void begin(MemberId favorite) {
        transfer(favorite, new CompletableFuture<>());
    }

    /**
     * Transfers leadership once {@code successor} has the whole log, and keeps it if that takes longer than an election
     * timeout. The leader accepts no commands meanwhile.
     */
    void beginWhenCaughtUp(MemberId successor) {
        awaitCatchUp(
                successor,
                raft.getTerm(),
                timers.nanos() + raft.getElectionTimeout().toNanos());
    }

    /** Ends this node's leadership of {@code term} without committing its entries, which would wait for its disk. */
    void resign(long term, MemberId favorite) {
        if (raft.getRole() == RaftServer.Role.LEADER && raft.getTerm() == term) {
            transferredTerm = term;
            raft.transition(RaftServer.Role.FOLLOWER);
            release(favorite, new CompletableFuture<>());
        }
    }

    boolean isWaitingForSuccessor() {
        return waitingForSuccessor;
    }

    private void awaitCatchUp(MemberId successor, long term, long deadline) {
        RaftMemberContext member = raft.getCluster().getMemberState(successor);
        waitingForSuccessor = false;
        if (member == null || raft.getTerm() != term || timers.nanos() - deadline > 0) {
            return;
        }
        if (member.getMatchIndex() >= raft.getLogWriter().getLastIndex()) {
            begin(successor);
        } else {
            waitingForSuccessor = true;
            raft.getThreadContext().schedule(CATCH_UP_CHECK, () -> awaitCatchUp(successor, term, deadline));
        }
    }

    private void transfer(@Nullable MemberId favorite, CompletableFuture<Void> done) {
        if (raft.getRole() != RaftServer.Role.LEADER) {
            done.complete(null);
            return;
        }
        List<MemberId> voters = voters(favorite);
        if (voters.isEmpty()) {
            done.completeExceptionally(
                    new ClusterUnavailableException("there is no other voting member to hand leadership to"));
            return;
        }
        long term = raft.getTerm();
        transferredTerm = term;
        Timers.Timer timer = timers.after(TIMEOUT, () -> raft.getThreadContext().execute(() -> giveUp(term, done)));
        TransferRequest request =
                TransferRequest.builder().withMember(voters.get(0)).build();
        raft.getRaftRole()
                .onTransfer(request)
                .whenCompleteAsync(
                        (response, error) -> {
                            timer.cancel();
                            if (error == null && response.status() == RaftResponse.Status.OK) {
                                release(favorite, done);
                            } else {
                                giveUp(term, done);
                            }
                        },
                        raft.getThreadContext());
    }

    /**
     * Steps down after a failed transfer. Atomix rejects all commands once a transfer has begun, so this node cannot
     * remain leader.
     */
    private void giveUp(long term, CompletableFuture<Void> done) {
        if (raft.getRole() == RaftServer.Role.LEADER && raft.getTerm() == term) {
            raft.setLeader(null);
            raft.transition(RaftServer.Role.FOLLOWER);
        }
        done.complete(null);
    }

    /** Returns the other voters by descending match index, then the favorite, and then by rank. Witnesses come last. */
    private List<MemberId> voters(@Nullable MemberId favorite) {
        Function<RaftMemberContext, LeaderRank> rank =
                voter -> topology.rank(voter.getMember().memberId());
        return raft
                .getCluster()
                .getActiveMemberStates(Comparator.comparing(
                                (RaftMemberContext voter) -> rank.apply(voter) == LeaderRank.WITNESS)
                        .thenComparingLong(voter -> -voter.getMatchIndex())
                        .thenComparing(voter -> !voter.getMember().memberId().equals(favorite))
                        .thenComparing(rank))
                .stream()
                .map(voter -> voter.getMember().memberId())
                .toList();
    }

    /** Announces the transfer to a voter. Does not wait for one that has stopped answering, such as in a failed site. */
    private CompletableFuture<?> announceTo(MemberId voter) {
        CompletableFuture<?> answered = link.request(voter, RELEASE).exceptionally(failure -> null);
        RaftMemberContext member = raft.getCluster().getMemberState(voter);
        return member != null && member.getMatchIndex() > 0 && member.getFailureCount() == 0
                ? answered
                : CompletableFuture.completedFuture(null);
    }

    private void release(@Nullable MemberId favorite, CompletableFuture<Void> done) {
        // Sort the voters again, because their match indexes may have changed while the entries were being committed.
        List<MemberId> voters = voters(favorite);
        if (voters.isEmpty()) {
            done.complete(null);
            return;
        }
        clock.giveUpLeader();
        CompletableFuture<?>[] notified =
                voters.stream().skip(1).map(this::announceTo).toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(notified).thenAccept(all -> askSuccessor(voters, 0, done));
    }

    /** Asks the voters in order until one starts an election. A voter that is about to stop declines. */
    private void askSuccessor(List<MemberId> voters, int next, CompletableFuture<Void> done) {
        if (next == voters.size()) {
            done.complete(null);
            return;
        }
        LOG.info("handing leadership over to node={}", voters.get(next).id());
        link.request(voters.get(next), START_ELECTION).whenComplete((answer, failure) -> {
            if (failure == null && !DECLINED.equals(answer.message())) {
                done.complete(null);
            } else {
                askSuccessor(voters, next + 1, done);
            }
        });
    }

    /**
     * Called on a follower when the leader announces a leadership transfer, after which the follower may vote for
     * another node.
     */
    void onRelease(MemberId from, long term) {
        if (isLeader(from, term)) {
            clock.giveUpLeader();
        }
    }

    /** Called on the successor when the leader has stepped down in its favor. Returns the response. */
    String onElectionRequest(MemberId from, long term) {
        if (isLeader(from, term) && raft.getRole() == RaftServer.Role.FOLLOWER) {
            clock.giveUpLeader();
            if (avoidance.isOn()) {
                return DECLINED;
            }
            raft.setLeader(null);
            link.standAsSuccessor(term + 1);
            raft.transition(RaftServer.Role.CANDIDATE);
        }
        return "";
    }

    private boolean isLeader(MemberId from, long term) {
        RaftMember leader = raft.getLeader();
        return leader != null && leader.memberId().equals(from) && raft.getTerm() == term;
    }
}
