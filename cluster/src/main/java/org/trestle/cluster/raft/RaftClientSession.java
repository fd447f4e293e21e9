package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.primitive.operation.OperationId;
import io.atomix.primitive.operation.OperationType;
import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.primitive.operation.impl.DefaultOperationId;
import io.atomix.protocols.raft.RaftError;
import io.atomix.protocols.raft.ReadConsistency;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.CommandResponse;
import io.atomix.protocols.raft.protocol.KeepAliveRequest;
import io.atomix.protocols.raft.protocol.KeepAliveResponse;
import io.atomix.protocols.raft.protocol.OpenSessionRequest;
import io.atomix.protocols.raft.protocol.OpenSessionResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.time.Timers;

/**
 * This node's Raft client session. It sends one batch of commands at a time to the current leader, retries until the
 * batch is committed, and sends keep-alives. It replaces Atomix's own client, which waits seconds instead of
 * milliseconds between attempts. Runs on the Raft thread.
 */
final class RaftClientSession {
    /** The only operation of the state machine. Its value is a {@link CommandBatch}. */
    static final OperationId APPLY_BATCH = new DefaultOperationId("apply", OperationType.COMMAND);

    private static final Logger LOG = LoggerFactory.getLogger(RaftClientSession.class);
    private static final Duration RETRY = Duration.ofMillis(15);
    /** Keep-alives per session timeout. There are few, because each is a log entry on every disk. */
    private static final int KEEP_ALIVES_PER_TIMEOUT = 3;
    /** After this many batches, a keep-alive tells the cluster that it may discard their results. */
    private static final int MAX_RETAINED_RESULTS = 500;
    /** After this many rejections unrelated to leadership, the batch is retried in a new session. */
    private static final int MAX_REJECTIONS = 5;

    private final RaftContext raft;
    private final RaftMessageSender link;
    private final AppendHandler appends;
    private final Timers timers;
    private final AtomixStateMachineType type;
    private final Duration timeout;
    private final LongConsumer firstOpened;
    private long session;
    private boolean everOpened;
    private long sequence;
    private long completed;
    private long acknowledged;
    private long attempt;
    private int refusals;
    private byte @Nullable [] batch;
    private @Nullable CommitCallback answer;
    private boolean closed;

    /** Receives the Raft log index and the results of a batch. */
    @FunctionalInterface
    interface CommitCallback {
        void committed(long index, byte[] results);
    }

    /** @param firstOpened receives the cluster-wide unique number of this node's first session */
    RaftClientSession(
            RaftContext raft,
            RaftMessageSender link,
            AppendHandler appends,
            AtomixStateMachineType type,
            Duration timeout,
            Timers timers,
            LongConsumer firstOpened) {
        this.raft = raft;
        this.link = link;
        this.appends = appends;
        this.timers = timers;
        this.type = type;
        this.timeout = timeout;
        this.firstOpened = firstOpened;
    }

    void start() {
        attempt();
        keepAlive();
    }

    void close() {
        closed = true;
    }

    void submit(byte[] bytes, CommitCallback whenCommitted) {
        batch = bytes;
        answer = whenCommitted;
        sequence++;
        attempt();
    }

    /** Resends the request in flight immediately, because the leader may have changed. */
    void leaderChanged() {
        if (batch != null || session == 0) {
            attempt();
        }
    }

    private void attempt() {
        if (closed) {
            return;
        }
        long number = ++attempt;
        RaftMember leader = raft.getLeader();
        if (leader == null) {
            retry(number);
        } else if (session == 0) {
            open(number, leader.memberId());
        } else if (batch != null) {
            command(number, leader.memberId(), batch);
        }
    }

    private void retry(long number) {
        timers.after(
                RETRY,
                () -> raft.getThreadContext().execute(() -> {
                    if (number == attempt) {
                        attempt();
                    }
                }));
    }

    private void open(long number, MemberId leader) {
        OpenSessionRequest request = OpenSessionRequest.builder()
                .withMemberId(raft.getCluster().getMember().memberId())
                .withServiceName(AtomixStateMachineType.SERVICE)
                .withServiceType(type)
                .withServiceConfig(AtomixStateMachineType.emptyConfig())
                .withReadConsistency(ReadConsistency.SEQUENTIAL)
                .withMinTimeout(timeout.toMillis())
                .withMaxTimeout(timeout.toMillis())
                .build();
        link.request(leader, request)
                .whenCompleteAsync(
                        (envelope, error) -> {
                            if (number != attempt) {
                                return;
                            }
                            if (error == null
                                    && envelope.message() instanceof OpenSessionResponse response
                                    && response.status() == RaftResponse.Status.OK) {
                                opened(response.session());
                            } else {
                                retry(number);
                            }
                        },
                        raft.getThreadContext());
    }

    private void opened(long number) {
        session = number;
        sequence = batch == null ? 0 : 1;
        completed = 0;
        refusals = 0;
        if (!everOpened) {
            everOpened = true;
            firstOpened.accept(number);
        }
        attempt();
    }

    private void command(long number, MemberId leader, byte[] bytes) {
        CommandRequest request = CommandRequest.builder()
                .withSession(session)
                .withSequence(sequence)
                .withOperation(new PrimitiveOperation(APPLY_BATCH, bytes))
                .build();
        link.request(leader, request)
                .whenCompleteAsync(
                        (envelope, error) -> {
                            if (error == null && envelope.message() instanceof CommandResponse response) {
                                answered(number, request, envelope, response);
                            } else if (number == attempt) {
                                retry(number);
                            }
                        },
                        raft.getThreadContext());
    }

    private void answered(long number, CommandRequest request, RaftCodec.Envelope envelope, CommandResponse response) {
        if (request.session() != session || request.sequenceNumber() != sequence || batch == null) {
            return;
        }
        byte[] result = response.result();
        if (response.status() == RaftResponse.Status.OK && result != null) {
            appends.advance(envelope.first(), Math.max(response.index(), envelope.second()));
            CommitCallback waiting = answer;
            batch = null;
            answer = null;
            completed = sequence;
            refusals = 0;
            attempt++;
            if (completed - acknowledged >= MAX_RETAINED_RESULTS) {
                sendKeepAlive();
            }
            if (waiting != null) {
                waiting.committed(response.index(), result);
            }
        } else if (number == attempt) {
            refused(number, response);
        }
    }

    private void refused(long number, CommandResponse response) {
        RaftError.Type type = response.error() == null
                ? RaftError.Type.UNAVAILABLE
                : response.error().type();
        boolean lost = switch (type) {
            case UNKNOWN_SESSION, CLOSED_SESSION, UNKNOWN_CLIENT, UNKNOWN_SERVICE -> true;
            case NO_LEADER, ILLEGAL_MEMBER_STATE, UNAVAILABLE -> false;
            default -> ++refusals >= MAX_REJECTIONS;
        };
        if (lost) {
            LOG.debug("session={} lost: {}", session, type);
            session = 0;
            attempt();
        } else {
            retry(number);
        }
    }

    private void keepAlive() {
        timers.after(
                timeout.dividedBy(KEEP_ALIVES_PER_TIMEOUT),
                () -> raft.getThreadContext().execute(() -> {
                    if (!closed) {
                        sendKeepAlive();
                        keepAlive();
                    }
                }));
    }

    private void sendKeepAlive() {
        RaftMember leader = raft.getLeader();
        long kept = session;
        if (leader == null || kept == 0) {
            return;
        }
        acknowledged = completed;
        KeepAliveRequest request = KeepAliveRequest.builder()
                .withSessionIds(new long[] {kept})
                .withCommandSequences(new long[] {completed})
                .withEventIndexes(new long[] {kept})
                .build();
        link.request(leader.memberId(), request)
                .whenCompleteAsync(
                        (envelope, error) -> {
                            if (error == null
                                    && envelope.message() instanceof KeepAliveResponse response
                                    && response.status() == RaftResponse.Status.OK
                                    && session == kept
                                    && Arrays.stream(response.sessionIds()).noneMatch(id -> id == kept)) {
                                session = 0;
                                attempt();
                            }
                        },
                        raft.getThreadContext());
    }
}
