package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.CommandResponse;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.InstallRequest;
import io.atomix.protocols.raft.protocol.JoinRequest;
import io.atomix.protocols.raft.protocol.KeepAliveRequest;
import io.atomix.protocols.raft.protocol.LeaveRequest;
import io.atomix.protocols.raft.protocol.LeaveResponse;
import io.atomix.protocols.raft.protocol.OpenSessionRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.storage.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;

/**
 * Dispatches every incoming Raft message through the safety guards to Atomix's current role, on the Raft thread. A disk
 * failure stops the process.
 */
final class RaftMessageDispatcher {
    /** Asks the leader for the voters in its stored configuration. The response is their IDs, separated by spaces. */
    static final String VOTERS = "voters";

    /** Sent by a node that has just started, is joining, or is waiting for votes. A leader responds with a heartbeat. */
    static final String MEMBER_STARTED = "hello";

    /** The logger name differs from the class name, so that operators' existing log filters keep working. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.raft.RaftDoor");

    private final RaftContext raft;
    private final Dependencies dependencies;
    private final GroupCommit groupCommit;
    private final BatchSequenceGuard sequences = new BatchSequenceGuard();
    private volatile long settledAt = Long.MAX_VALUE;

    /** The term of {@link #settledAt}. Atomix announces a new leader before it reports the change of the role. */
    private volatile long ledTerm;

    /** The objects that {@link RaftMessageDispatcher} needs to handle messages. */
    record Dependencies(
            AppendHandler appends,
            ConfigurationHandler configurations,
            CommitNotifier commitNotifier,
            PreVotePolicy preVotes,
            LeadershipTransfer leadershipTransfer,
            HeartbeatScheduler heartbeats,
            QuorumContactTracker clock,
            DeduplicatingStateMachine replica,
            DiskSpaceGuard space,
            LogWriteGuard writes,
            Timers timers) {}

    RaftMessageDispatcher(RaftContext raft, Dependencies dependencies) {
        this.raft = raft;
        this.dependencies = dependencies;
        this.groupCommit = new GroupCommit(raft.getThreadContext(), dependencies.timers()::nanos);
    }

    /**
     * Called on the Raft thread when this node becomes leader. The new leader accepts commands once it has applied the
     * entries already in its log.
     */
    void becameLeader() {
        settledAt = raft.getLogWriter().getLastIndex();
        ledTerm = raft.getTerm();
        dependencies.clock.lead(dependencies.timers.nanos());
    }

    /** Returns whether this node is the leader and has applied all entries from earlier terms. Thread-safe. */
    boolean settled() {
        return raft.getRole() == RaftServer.Role.LEADER
                && raft.getTerm() == ledTerm
                && raft.getLastApplied() >= settledAt;
    }

    CompletableFuture<RaftCodec.Envelope> serve(MemberId from, RaftCodec.Envelope message) {
        CompletableFuture<RaftCodec.Envelope> answer = new CompletableFuture<>();
        raft.getThreadContext().execute(() -> {
            if (message.message() instanceof CommandRequest && settled()) {
                groupCommit.add(from, () -> handle(from, message, answer));
            } else {
                handle(from, message, answer);
            }
        });
        return answer;
    }

    private void handle(MemberId from, RaftCodec.Envelope message, CompletableFuture<RaftCodec.Envelope> answer) {
        try {
            CompletableFuture<?> admitted = admit(from, message);
            if (message.message() instanceof CommandRequest) {
                dependencies.commitNotifier.appended(from);
                // The future completes when the command is committed.
                admitted.whenCompleteAsync(
                        (response, error) -> {
                            dependencies.commitNotifier.answered(from);
                            answer(answer, response, error);
                        },
                        raft.getThreadContext());
            } else {
                admitted.whenComplete((response, error) -> answer(answer, response, error));
            }
        } catch (StorageException failure) {
            answer.completeExceptionally(dependencies.writes.stop(failure));
        } catch (DiskSpaceGuard.Full stopping) {
            answer.completeExceptionally(stopping);
        } catch (RuntimeException failure) {
            LOG.error("A Raft message from node={} could not be handled", from.id(), failure);
            answer.completeExceptionally(failure);
        }
    }

    private void answer(CompletableFuture<RaftCodec.Envelope> answer, Object response, @Nullable Throwable error) {
        if (error != null) {
            answer.completeExceptionally(error);
        } else if (RaftCodec.carriesClock(response)) {
            answer.complete(new RaftCodec.Envelope(response, RaftCodec.HAS_CLOCK, dependencies.timers.nanos()));
        } else {
            answer.complete(new RaftCodec.Envelope(response, raft.getTerm(), raft.getCommitIndex()));
        }
    }

    private CompletableFuture<?> admit(MemberId from, RaftCodec.Envelope envelope) {
        Object message = envelope.message();
        RaftMemberContext member = raft.getCluster().getMemberState(from);
        if (member == null
                && dependencies.replica.retired(MemberIds.node(from))
                && !(message instanceof LeaveRequest)
                && dependencies.configurations.isCommitted()) { // Until then, a quorum may need the sender.
            return CompletableFuture.completedFuture(RaftMessageSender.RETIRED);
        }
        if (member != null && member.getFailureCount() > 0) {
            // A message from the member shows that it is reachable again, so reset its failure count. Otherwise the
            // leader would back off for up to a minute before contacting it.
            member.resetFailureCount();
        }
        return switch (message) {
            case AppendRequest request -> {
                dependencies.space.check();
                yield dependencies.appends.append(request, envelope.first(), envelope.leaseLimit());
            }
            case PollRequest request -> dependencies.preVotes.poll(request, envelope.first() == 1);
            case VoteRequest request ->
                dependencies.preVotes.vote(request, envelope.first() == LeadershipTransfer.SUCCESSOR);
            case InstallRequest request -> {
                dependencies.space.check();
                if (request.term() >= raft.getTerm()) {
                    dependencies.clock.heardLeader(dependencies.timers.nanos(), 0, envelope.leaseLimit());
                }
                followLeaderOf(request.term());
                yield raft.getRaftRole().onInstall(request);
            }
            case ConfigureRequest request -> {
                followLeaderOf(request.term());
                yield dependencies.configurations.configure(request);
            }
            case String controlMessage -> controlMessage(from, controlMessage, envelope.first());
            case CommandRequest request -> command(from, request, envelope.first() == BatchSequenceGuard.PIPELINED);
            default -> member(message);
        };
    }

    /**
     * Atomix changes its role only for an append request. After another request of its successor, a leader would adopt the new term, and
     * append its own entries with it.
     */
    private void followLeaderOf(long term) {
        if (term >= raft.getTerm()
                && (raft.getRole() == RaftServer.Role.LEADER || raft.getRole() == RaftServer.Role.CANDIDATE)) {
            raft.transition(RaftServer.Role.FOLLOWER);
        }
    }

    private CompletableFuture<String> controlMessage(MemberId from, String controlMessage, long term) {
        switch (controlMessage) {
            case LeadershipTransfer.RELEASE -> dependencies.leadershipTransfer.onRelease(from, term);
            case LeadershipTransfer.START_ELECTION -> {
                return CompletableFuture.completedFuture(dependencies.leadershipTransfer.onElectionRequest(from, term));
            }
            case VOTERS -> {
                return voters();
            }
            case MEMBER_STARTED -> dependencies.heartbeats.onMemberStarted(from);
            default -> throw new IllegalArgumentException("unexpected control message " + controlMessage);
        }
        return CompletableFuture.completedFuture("");
    }

    /**
     * Returns the stored voters. The in-memory configuration is unreliable, because Atomix changes a member before the
     * change is committed.
     */
    private CompletableFuture<String> voters() {
        Configuration stored = raft.getMetaStore().loadConfiguration();
        if (!settled() || stored == null) {
            return CompletableFuture.failedFuture(new IllegalStateException("this node is not the leader"));
        }
        return CompletableFuture.completedFuture(stored.members().stream()
                .filter(member -> member.getType() == RaftMember.Type.ACTIVE)
                .map(member -> member.memberId().id())
                .collect(Collectors.joining(" ")));
    }

    private CompletableFuture<?> member(Object message) {
        return switch (message) {
            case JoinRequest request ->
                dependencies.replica.retired(MemberIds.node(request.member().memberId()))
                        ? CompletableFuture.completedFuture(RaftMessageSender.RETIRED)
                        : raft.getRaftRole().onJoin(request);
            case ReconfigureRequest request -> raft.getRaftRole().onReconfigure(request);
            case LeaveRequest request -> leave(request);
            default -> client(message);
        };
    }

    private CompletableFuture<?> leave(LeaveRequest request) {
        MemberId leaving = request.member().memberId();
        if (raft.getRole() != RaftServer.Role.LEADER) {
            return raft.getRaftRole().onLeave(request);
        }
        if (leaving.equals(raft.getCluster().getMember().memberId())) {
            dependencies.leadershipTransfer.begin(); // Transfer leadership first; the next leader removes this node.
            return CompletableFuture.failedFuture(
                    new IllegalStateException("the leader hands over before it leaves; ask the next leader"));
        }
        Configuration known = raft.getCluster().getConfiguration();
        if (raft.getCluster().getMember(leaving) == null && known.index() <= raft.getCommitIndex()) {
            return CompletableFuture.completedFuture(LeaveResponse.builder()
                    .withStatus(RaftResponse.Status.OK)
                    .withIndex(known.index())
                    .withTerm(known.term())
                    .withTime(known.time())
                    .withMembers(known.members())
                    .build());
        }
        return raft.getRaftRole().onLeave(request);
    }

    private boolean acceptsClients() {
        return raft.getState() == RaftContext.State.READY && settled();
    }

    private CompletableFuture<CommandResponse> command(MemberId from, CommandRequest request, boolean pipelined) {
        dependencies.space.check();
        return acceptsClients()
                        && !dependencies.leadershipTransfer.isWaitingForSuccessor()
                        && sequences.accept(raft.getTerm(), from, request, pipelined)
                ? raft.getRaftRole().onCommand(request)
                : CompletableFuture.completedFuture(CommandResponse.builder()
                        .withStatus(RaftResponse.Status.ERROR)
                        .withError(RaftError.Type.ILLEGAL_MEMBER_STATE)
                        .build());
    }

    private CompletableFuture<?> client(Object message) {
        if (!acceptsClients()) {
            return CompletableFuture.failedFuture(new IllegalStateException("this node is not the leader"));
        } else if (message instanceof OpenSessionRequest request) {
            return raft.getRaftRole().onOpenSession(request);
        } else if (message instanceof KeepAliveRequest request) {
            return raft.getRaftRole().onKeepAlive(request);
        }
        throw new IllegalArgumentException(
                "unexpected message " + message.getClass().getName());
    }
}
