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
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;

/**
 * This node's Raft client session. It sends batches of commands to the current leader in order, retries until they
 * are committed, and sends keep-alives. It replaces Atomix's own client, which waits seconds instead of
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
    private final Deque<Batch> outstanding = new ArrayDeque<>();

    /** Whether every outstanding batch is on its way. After a failure, only the oldest one is sent until it commits. */
    private boolean streaming;

    private boolean closed;

    /** Receives the outcome of a batch. */
    interface CommitCallback {
        /** Receives the Raft log index and the results. Batches are reported in order. */
        void committed(long index, byte[] results);

        /** Returns whether this node has applied the batch and has its results, so that it needs no response. */
        boolean isComplete();
    }

    private static final class Batch {
        final byte[] bytes;
        final CommitCallback callback;
        final long submittedAt;
        long sequence;
        long index;
        byte @Nullable [] results;

        /** Whether an earlier session may have committed it. The current one must still see its sequence number. */
        boolean renumbered;

        Batch(byte[] bytes, CommitCallback callback, long submittedAt) {
            this.submittedAt = submittedAt;
            this.bytes = bytes;
            this.callback = callback;
        }

        boolean isDone() {
            return results != null || (!renumbered && callback.isComplete());
        }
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

    /** Returns when the oldest batch without an outcome was submitted, if there is one. */
    OptionalLong oldestSubmittedAt() {
        return outstanding.isEmpty() ? OptionalLong.empty() : OptionalLong.of(outstanding.element().submittedAt);
    }

    /** Returns whether this node knows a leader to which it could send a batch. */
    boolean hasLeader() {
        return raft.getLeader() != null;
    }

    void submit(byte[] bytes, CommitCallback whenCommitted) {
        Batch batch = new Batch(bytes, whenCommitted, timers.nanos());
        batch.sequence = ++sequence;
        outstanding.add(batch);
        RaftMember leader = raft.getLeader();
        if (outstanding.size() == 1) {
            attempt(true);
        } else if (streaming && leader != null) {
            command(attempt, leader.memberId(), batch);
        } else {
            streaming = false;
        }
    }

    /** Resends the request in flight immediately, because the leader may have changed. */
    void leaderChanged() {
        if (!outstanding.isEmpty() || session == 0) {
            attempt();
        }
    }

    private void attempt() {
        attempt(outstanding.size() <= 1);
    }

    /** Sends the oldest outstanding batch, and with {@code all} also the others. */
    private void attempt(boolean all) {
        if (closed) {
            return;
        }
        long number = ++attempt;
        streaming = false;
        RaftMember leader = raft.getLeader();
        if (leader == null) {
            retry(number);
        } else if (session == 0) {
            open(number, leader.memberId());
        } else if (!outstanding.isEmpty() && outstanding.element().isDone()) {
            report();
        } else {
            streaming = all;
            outstanding.stream()
                    .limit(all ? outstanding.size() : 1)
                    .forEach(batch -> command(number, leader.memberId(), batch));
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
        sequence = 0;
        for (Batch batch : outstanding) {
            batch.sequence = ++sequence;
            batch.results = null;
            batch.renumbered = true;
        }
        completed = 0;
        refusals = 0;
        if (!everOpened) {
            everOpened = true;
            firstOpened.accept(number);
        }
        attempt();
    }

    private void command(long number, MemberId leader, Batch batch) {
        CommandRequest request = CommandRequest.builder()
                .withSession(session)
                .withSequence(batch.sequence)
                .withOperation(new PrimitiveOperation(APPLY_BATCH, batch.bytes))
                .build();
        link.request(leader, request, batch.equals(outstanding.peek()) ? 0 : BatchSequenceGuard.PIPELINED)
                .whenCompleteAsync(
                        (envelope, error) -> {
                            if (!closed && request.session() == session && batch.sequence > completed) {
                                answered(number, batch, error == null ? envelope : null);
                            }
                        },
                        raft.getThreadContext());
    }

    /** Handles the response to a batch, which is null if the request has failed. */
    private void answered(long number, Batch batch, RaftCodec.@Nullable Envelope envelope) {
        CommandResponse response =
                envelope != null && envelope.message() instanceof CommandResponse known ? known : null;
        if (envelope != null
                && response != null
                && response.status() == RaftResponse.Status.OK
                && response.result() != null) {
            appends.advance(envelope.first(), Math.max(response.index(), envelope.second()));
            batch.index = response.index();
            batch.results = response.result();
            if (batch.equals(outstanding.peek())) {
                report();
            }
        } else if (number == attempt) {
            streaming = false;
            // A later batch is sent again when the oldest one has been committed.
            if (batch.equals(outstanding.peek())) {
                if (response == null) {
                    retry(number);
                } else {
                    refused(number, response);
                }
            }
        }
    }

    /** Reports the oldest batches whose outcome is known, and sends the others again if a request has failed. */
    private void report() {
        List<Batch> done = new ArrayList<>();
        while (!outstanding.isEmpty() && outstanding.element().isDone()) {
            done.add(outstanding.remove());
        }
        completed = done.getLast().sequence;
        refusals = 0;
        if (!streaming || outstanding.isEmpty()) {
            attempt(true);
        }
        if (completed - acknowledged >= MAX_RETAINED_RESULTS) {
            sendKeepAlive();
        }
        done.forEach(
                batch -> batch.callback.committed(batch.index, batch.results == null ? new byte[0] : batch.results));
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
