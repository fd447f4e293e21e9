package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.JoinRequest;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.protocol.VoteRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.transport.PeerException;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Sends Raft messages, each with an explicit timeout, and reports the responses to the {@link QuorumContactTracker}.
 * Thread-safe.
 */
final class RaftMessageSender implements RaftProtocolAdapter.Sender {
    static final String SUBJECT = "raft";
    /** The response that tells the sender of a Raft message that it has been removed from the cluster. */
    static final String RETIRED = "retired";

    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(5);
    private static final long MAX_FLUSH_NANOS = Duration.ofSeconds(5).toNanos();

    private final PeerTransport transport;
    private final PeerTransport entries;
    private final Timers timers;
    private final ElectionBackoff backoff;
    private final QuorumContactTracker clock;
    private final MemberClocks memberClocks;
    private final LeaderLossDetector loss;
    private volatile @Nullable RaftContext context;
    private volatile @Nullable BiFunction<MemberId, RaftCodec.Envelope, CompletableFuture<RaftCodec.Envelope>> local;
    private volatile @Nullable HistoryGuard history;
    private volatile ToLongFunction<MemberId> flushNanos = member -> 0;
    private volatile boolean closed;
    private volatile boolean retired;
    private volatile long successorTerm;

    /** @param entries the links for append requests and commands */
    RaftMessageSender(
            PeerTransport transport,
            PeerTransport entries,
            Timers timers,
            ElectionBackoff backoff,
            QuorumContactTracker clock,
            MemberClocks memberClocks,
            LeaderLossDetector loss) {
        this.transport = transport;
        this.entries = entries;
        this.timers = timers;
        this.backoff = backoff;
        this.clock = clock;
        this.memberClocks = memberClocks;
        this.loss = loss;
    }

    void attach(
            RaftContext raft,
            HistoryGuard guard,
            ToLongFunction<MemberId> reportedFlushNanos,
            BiFunction<MemberId, RaftCodec.Envelope, CompletableFuture<RaftCodec.Envelope>> handler) {
        context = raft;
        history = guard;
        flushNanos = reportedFlushNanos;
        local = handler;
    }

    void close() {
        closed = true;
    }

    /** Returns whether this node was removed, either by leaving or according to another member's response. */
    boolean retired() {
        return retired;
    }

    void retire() {
        retired = true;
    }

    /** Marks the vote requests of this term as those of a {@link LeadershipTransfer#SUCCESSOR}. */
    void standAsSuccessor(long term) {
        successorTerm = term;
    }

    @Override
    public <T> CompletableFuture<T> send(MemberId to, Object message, Class<T> answer) {
        return switch (message) {
            case AppendRequest request -> sendAsLeader(request.term(), to, message, answer);
            case ConfigureRequest request -> sendAsLeader(request.term(), to, message, answer);
            case InstallRequest request -> sendAsLeader(request.term(), to, message, answer);
            default -> sendNow(to, message, answer);
        };
    }

    /** Runs on the Raft thread. */
    private <T> CompletableFuture<T> sendAsLeader(long term, MemberId to, Object message, Class<T> answer) {
        return inTerm(term, Objects.requireNonNull(history).ifHarmless(to, term, () -> sendNow(to, message, answer)));
    }

    private <T> CompletableFuture<T> sendNow(MemberId to, Object message, Class<T> answer) {
        long sent = timers.nanos();
        return request(to, message).thenApply(envelope -> {
            if (envelope.hasClock()) {
                recordClock(to, envelope.second());
            }
            recordResponse(to, message, envelope.message(), sent);
            return answer.cast(envelope.message());
        });
    }

    /**
     * Wraps the future of a leader's request so that it never completes if {@code term} has ended when the response
     * arrives. This works around an Atomix bug. Atomix resets its count of in-flight requests per member in each term,
     * but decrements it for responses from earlier terms too. The count then becomes negative, and Atomix stops sending
     * heartbeats.
     */
    private <T> CompletableFuture<T> inTerm(long term, CompletableFuture<T> answered) {
        RaftContext raft = context;
        if (raft == null) {
            return answered;
        }
        CompletableFuture<T> current = new CompletableFuture<>();
        answered.whenCompleteAsync(
                (answer, error) -> {
                    if (raft.getTerm() != term) {
                        return;
                    }
                    if (error == null) {
                        current.complete(answer);
                    } else {
                        current.completeExceptionally(error);
                    }
                },
                raft.getThreadContext());
        return current;
    }

    /**
     * Sends {@code message} and completes with the response and its metadata, or fails at the message's timeout at the
     * latest.
     */
    CompletableFuture<RaftCodec.Envelope> request(MemberId to, Object message) {
        return request(to, message, note(to, message));
    }

    /** Like {@link #request(MemberId, Object)}, with a number for the recipient in the envelope. */
    CompletableFuture<RaftCodec.Envelope> request(MemberId to, Object message, long note) {
        BiFunction<MemberId, RaftCodec.Envelope, CompletableFuture<RaftCodec.Envelope>> handler = local;
        if (closed || handler == null) {
            return CompletableFuture.failedFuture(
                    new PeerException(PeerException.Kind.UNREACHABLE, "this log is closed"));
        }
        if (to.id().equals(transport.self().value())) {
            return within(timeout(to, message), handler.apply(to, new RaftCodec.Envelope(message, note, 0)));
        }
        long leaseLimit = renewsLease(message) ? leaseLimit(to, note) : MemberClocks.NO_LIMIT;
        byte[] encoded = RaftCodec.encode(RaftCodec.Envelope.ofRequest(message, note, leaseLimit));
        return (message instanceof AppendRequest || message instanceof CommandRequest ? entries : transport)
                .request(MemberIds.node(to), SUBJECT, encoded, timeout(to, message))
                .toCompletableFuture()
                .thenApply(bytes -> {
                    RaftCodec.Envelope envelope = RaftCodec.decode(bytes);
                    if (RETIRED.equals(envelope.message())) {
                        retired = true;
                        throw new IllegalStateException("this node was removed from the cluster");
                    }
                    return envelope;
                });
    }

    private <T> CompletableFuture<T> within(Duration timeout, CompletableFuture<T> answer) {
        if (answer.isDone()) {
            return answer;
        }
        CompletableFuture<T> bounded = new CompletableFuture<>();
        Timers.Timer timer = timers.after(
                timeout,
                () -> bounded.completeExceptionally(
                        new PeerException(PeerException.Kind.TIMEOUT, "no answer in time")));
        answer.whenComplete((value, error) -> {
            timer.cancel();
            if (error != null) {
                bounded.completeExceptionally(error);
            } else {
                bounded.complete(value);
            }
        });
        return bounded;
    }

    private Duration timeout(MemberId to, Object message) {
        if (message instanceof AppendRequest) {
            // The response waits for two flushes of varying length. After a timeout, the member would get no entries
            // for a while.
            return backoff.requestTimeout().plusNanos(3 * Math.min(flushNanos.applyAsLong(to), MAX_FLUSH_NANOS));
        }
        if (message instanceof InstallRequest) {
            return SNAPSHOT_TIMEOUT;
        }
        if (message instanceof PollRequest) {
            return backoff.preVoteTimeout();
        }
        if (message instanceof VoteRequest) {
            // The voter may have to finish a flush of its log before it flushes the term.
            return backoff.preVoteTimeout().plusNanos(2 * MAX_FLUSH_NANOS);
        }
        boolean change = message instanceof JoinRequest
                || message instanceof LeaveRequest
                || message instanceof ReconfigureRequest;
        return change ? CHANGE_TIMEOUT : backoff.requestTimeout();
    }

    /**
     * Returns the age of the last quorum contact that this leader reports to member {@code to}. The member measures its
     * lease from that contact.
     *
     * <p>The age is the time since the leader last heard from a quorum, or since it last heard from this member,
     * whichever is longer. A member that can receive from the leader but cannot send to it therefore loses its lease.
     * That is necessary, because the leader will declare such a member lost.
     */
    long quorumAge(RaftContext raft, MemberId to) {
        long now = timers.nanos();
        long quorum = clock.asLeader(
                raft.getCluster().getMember().memberId(), raft.getCluster().getMembers(), now);
        long heard = transport.lastHeard(MemberIds.node(to));
        long answered = now - clock.answered(to, heard);
        return Math.max(now - quorum, heard == 0 ? answered : Math.min(answered, now - heard));
    }

    /** Returns the {@linkplain MemberClocks#leaseLimit limit} of the lease that a message with this age renews. */
    long leaseLimit(MemberId to, long quorumAge) {
        return memberClocks.leaseLimit(to, timers.nanos() - quorumAge);
    }

    void recordClock(MemberId member, long reading) {
        memberClocks.record(member, reading, timers.nanos());
    }

    private static boolean renewsLease(Object message) {
        return message instanceof AppendRequest || message instanceof InstallRequest;
    }

    private long note(MemberId to, Object message) {
        RaftContext raft = context;
        if (raft == null) {
            return 0;
        }
        if (renewsLease(message)) {
            return quorumAge(raft, to);
        }
        if (message instanceof VoteRequest request) {
            return request.term() == successorTerm ? LeadershipTransfer.SUCCESSOR : 0;
        }
        if (message instanceof String) {
            return raft.getTerm();
        }
        return message instanceof PollRequest && loss.leaderRefuses() ? 1 : 0;
    }

    private void recordResponse(MemberId from, Object message, Object answer, long sent) {
        RaftContext raft = context;
        if (raft == null
                || !(message instanceof AppendRequest request)
                || !(answer instanceof AppendResponse response)
                || response.status() != RaftResponse.Status.OK
                || request.term() != raft.getTerm()
                || raft.getRole() != RaftServer.Role.LEADER) {
            return;
        }
        if (response.term() == request.term()) {
            clock.acknowledged(from, sent);
        }
        if (RaftSafetyGuards.wantsSnapshot(request, response)) {
            // The member rejected the entries because they would leave a gap in its log. It therefore lacks the
            // snapshot, although Atomix believes that it was delivered. Make Atomix send the snapshot again.
            raft.getThreadContext().execute(() -> {
                RaftMemberContext member = raft.getCluster().getMemberState(from);
                if (member != null) {
                    member.setSnapshotIndex(0);
                }
            });
        }
    }
}
