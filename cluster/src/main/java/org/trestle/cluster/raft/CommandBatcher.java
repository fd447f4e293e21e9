package org.trestle.cluster.raft;

import io.atomix.utils.concurrent.Scheduled;
import io.atomix.utils.concurrent.ThreadContext;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.CommandInFlightException;
import org.trestle.cluster.log.LogTuning;

/**
 * Batches this node's commands. Several batches can be in flight, at intervals that {@link BatchPacer} chooses. The commands
 * that queue up meanwhile form the next one. The queue is bounded in bytes. Commands time out only while no batch completes, so a slow cluster delays
 * its callers instead of refusing them.
 *
 * <p>A barrier travels with any batch, because every entry that is sent after it also serves as a barrier.
 */
final class CommandBatcher {
    /** Maximum size of the commands in one batch. A larger command is sent alone. */
    static final int BATCH_BYTES = 256 << 10;
    /** Maximum size of one command. */
    static final int COMMAND_BYTES = 512 << 10;

    private static final int OVERHEAD = 64;
    private static final Duration SWEEP = Duration.ofMillis(100);

    private static final class PendingCommand {
        final CommandBatch.Kind kind;
        final byte[] command;
        final long deadline;
        final CompletableFuture<byte[]> result = new CompletableFuture<>();
        /** Receives the result of a command that has timed out after it was sent. Set under the lock. */
        @Nullable
        CompletableFuture<byte[]> lateResult;

        PendingCommand(CommandBatch.Kind kind, byte[] command, long deadline) {
            this.kind = kind;
            this.command = command;
            this.deadline = deadline;
        }

        /** Returns the future that the caller still waits for. The command must have left {@link #sent}. */
        CompletableFuture<byte[]> awaited() {
            return lateResult == null ? result : lateResult;
        }

        boolean isBarrier() {
            return kind == CommandBatch.Kind.BARRIER;
        }

        int cost() {
            return command.length + OVERHEAD;
        }
    }

    /** A batch that has been handed to the session. */
    private final class SentBatch implements RaftClientSession.CommitCallback {
        final long first;
        final List<PendingCommand> commands;
        final int bytes;
        final long sentAt = timers.nanos();
        volatile byte @Nullable [] results;

        SentBatch(long first, List<PendingCommand> commands, int bytes) {
            this.bytes = bytes;
            this.first = first;
            this.commands = commands;
        }

        @Override
        public void committed(long index, byte[] answered) {
            pacer.committed(timers.nanos() - sentAt, bytes);
            if (!isComplete()) {
                // This node may receive a snapshot instead of the entry. The callers' callbacks may be slow, so they
                // must not run on the Raft thread.
                applied.await(index, () -> finish(first, answered), applyingThread);
            }
            sendNextBatch();
        }

        @Override
        public boolean isComplete() {
            return results != null;
        }
    }

    private final Object lock = new Object();
    private final Deque<PendingCommand> queue = new ArrayDeque<>();
    private final Deque<PendingCommand> urgent = new ArrayDeque<>();
    private final Deque<SentBatch> sent = new ArrayDeque<>();
    private final AtomicLong pending = new AtomicLong();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final AtomicInteger openBatchScopes = new AtomicInteger();
    private final long node;
    private final LogTuning tuning;
    private final Timers timers;
    private final ThreadContext raftThread;
    private final Executor applyingThread;
    private final AppliedIndex applied;
    private @Nullable RaftClientSession session;
    private final BatchPacer pacer;
    private volatile long firstSession;
    private long next = 1;
    private @Nullable Scheduled pacingTimer;
    private boolean sweeping;

    /** Whether the next batch from {@link #queue} is not paced. Guarded by the lock. */
    private boolean expedited;

    /** No command times out before this time. Guarded by the lock. */
    private long progressDeadline;

    private volatile boolean closed;

    CommandBatcher(
            long node,
            LogTuning tuning,
            Timers timers,
            ThreadContext raftThread,
            Executor applyingThread,
            AppliedIndex applied,
            BatchPacer pacer) {
        this.pacer = pacer;
        this.node = node;
        this.tuning = tuning;
        this.timers = timers;
        this.raftThread = raftThread;
        this.applyingThread = applyingThread;
        this.applied = applied;
        this.progressDeadline = timers.nanos();
    }

    /** Queues one command. Thread-safe. */
    CompletableFuture<byte[]> submit(CommandBatch.Kind kind, byte[] command) {
        return submit(kind, command, false);
    }

    /**
     * Queues a command for the next batch, ahead of the other queued commands and even if the queue is full.
     * Thread-safe.
     */
    CompletableFuture<byte[]> submitUrgent(byte[] command) {
        return submit(CommandBatch.Kind.COMMANDS, command, true);
    }

    private CompletableFuture<byte[]> submit(CommandBatch.Kind kind, byte[] command, boolean isUrgent) {
        if (command.length > COMMAND_BYTES) {
            return CompletableFuture.failedFuture(new IllegalArgumentException(
                    "a command of " + command.length + " bytes; at most " + COMMAND_BYTES + " fit"));
        }
        PendingCommand waiting = new PendingCommand(
                kind, command, timers.nanos() + tuning.submit().toNanos());
        if (closed) {
            return CompletableFuture.failedFuture(
                    new ClusterUnavailableException("this node's log is closed; the command was not sent"));
        }
        if (pending.addAndGet(waiting.cost()) > tuning.pending() && !isUrgent) {
            pending.addAndGet(-waiting.cost());
            return CompletableFuture.failedFuture(new ClusterUnavailableException("more than " + tuning.pending()
                    + " bytes of commands are already queued; the command was not sent"));
        }
        boolean first;
        synchronized (lock) {
            (isUrgent ? urgent : queue).add(waiting);
            first = !sweeping;
            sweeping = true;
        }
        if (first) {
            sweepLater();
        }
        if (isUrgent || openBatchScopes.get() == 0) {
            wake();
        }
        return waiting.result;
    }

    /**
     * Runs {@code submitting} and starts the batch only afterwards, so that it contains all the submitted commands.
     * Thread-safe.
     */
    void batch(Runnable submitting) {
        openBatchScopes.incrementAndGet();
        try {
            submitting.run();
        } finally {
            openBatchScopes.decrementAndGet();
            boolean more;
            synchronized (lock) {
                more = !queue.isEmpty();
            }
            if (more) {
                wake();
            }
        }
    }

    /**
     * Starts sending batches. Called on the Raft thread when this node has opened its first Raft client session.
     * {@code first} is the cluster-wide unique number of that session.
     */
    void begin(RaftClientSession opened, long first) {
        session = opened;
        firstSession = first;
        sendNextBatch();
    }

    void close() {
        closed = true;
        List<PendingCommand> left = new ArrayList<>();
        synchronized (lock) {
            left.addAll(urgent);
            urgent.clear();
            left.addAll(queue);
            sent.forEach(batch -> left.addAll(batch.commands));
            queue.clear();
            sent.clear();
        }
        left.forEach(waiting -> waiting.awaited()
                .completeExceptionally(new ClusterUnavailableException(
                        "this node's log was closed; the command may have taken effect or not")));
    }

    /** Sends the queued commands without pacing, unless the pipeline is full. Thread-safe. */
    void expedite() {
        synchronized (lock) {
            expedited = !queue.isEmpty();
        }
        wake();
    }

    private void wake() {
        if (scheduled.compareAndSet(false, true)) {
            raftThread.execute(() -> {
                scheduled.set(false);
                sendNextBatch();
            });
        }
    }

    /**
     * Hands queued commands to the session. Without a leader they stay queued, where they can time out without an
     * effect; the session would keep them until a quorum returns. Runs on the Raft thread.
     */
    void sendNextBatch() {
        RaftClientSession ready = session;
        while (ready != null && !closed && ready.hasLeader() && maySend(ready)) {
            SentBatch batch = nextBatch();
            if (batch == null) {
                return;
            }
            CommandBatch entry = entryOf(batch.commands);
            next = entry.last() + 1;
            pacer.sent(batch.sentAt, batch.bytes);
            if (pacingTimer != null) {
                pacingTimer.cancel();
                pacingTimer = null;
            }
            ready.submit(entry.encode(), batch);
        }
    }

    /** Returns whether a batch may be sent now. Otherwise a timer or the next commit asks again. */
    private boolean maySend(RaftClientSession ready) {
        boolean isUrgent;
        synchronized (lock) {
            isUrgent = !urgent.isEmpty() || (expedited && sent.size() < BatchPacer.BATCHES_PER_COMMIT);
            if (urgent.isEmpty() && queue.isEmpty()) {
                return false;
            }
        }
        OptionalLong oldest = ready.oldestSubmittedAt();
        if (oldest.isEmpty()) {
            return true;
        }
        long wait = pacer.waitNanos(timers.nanos(), oldest.getAsLong(), isUrgent);
        if (wait == BatchPacer.UNTIL_COMMIT) {
            return false;
        }
        long waitMillis = Duration.ofNanos(wait).toMillis(); // Atomix's timers count whole milliseconds.
        if (waitMillis > 0 && pacingTimer == null) {
            pacingTimer = raftThread.schedule(Duration.ofMillis(waitMillis), () -> {
                pacingTimer = null;
                sendNextBatch();
            });
        }
        return waitMillis == 0;
    }

    private CommandBatch entryOf(List<PendingCommand> batch) {
        CommandBatch.Kind kind = CommandBatch.Kind.BARRIER;
        List<byte[]> commands = new ArrayList<>(batch.size());
        for (PendingCommand waiting : batch) {
            if (!waiting.isBarrier()) {
                kind = waiting.kind;
                commands.add(waiting.command);
            }
        }
        return new CommandBatch(node, firstSession, next, kind, commands.isEmpty() ? List.of(new byte[0]) : commands);
    }

    private @Nullable SentBatch nextBatch() {
        List<PendingCommand> batch = new ArrayList<>();
        synchronized (lock) {
            int bytes = 0;
            CommandBatch.Kind kind = null;
            Deque<PendingCommand> source = urgent.isEmpty() ? queue : urgent;
            expedited &= !urgent.isEmpty();
            while (!source.isEmpty()) {
                PendingCommand head = source.element();
                boolean otherKind = !head.isBarrier() && kind != null && kind != head.kind;
                if (otherKind || (!batch.isEmpty() && bytes + head.cost() > BATCH_BYTES)) {
                    break;
                }
                kind = head.isBarrier() ? kind : head.kind;
                bytes += head.cost();
                batch.add(source.remove());
            }
            if (batch.isEmpty()) {
                return null;
            }
            sent.add(new SentBatch(next, batch, bytes));
            return sent.getLast();
        }
    }

    /**
     * Completes the commands of a batch that this node has submitted. That saves waiting for the leader's response, which
     * has the same results. Runs on the apply thread.
     */
    void applied(CommandBatch batch, byte[] results) {
        if (batch.node() == node && batch.session() == firstSession) {
            finish(batch.first(), results);
        }
    }

    /** Records the results of a batch, and completes the batches in the order in which they were sent. */
    private void finish(long first, byte[] results) {
        List<SentBatch> ready = new ArrayList<>();
        synchronized (lock) {
            for (SentBatch batch : sent) {
                if (batch.first == first && !batch.isComplete()) {
                    batch.results = results;
                    progressDeadline = timers.nanos() + tuning.submit().toNanos();
                }
            }
            while (!sent.isEmpty() && sent.element().isComplete()) {
                ready.add(sent.remove());
            }
        }
        ready.forEach(batch -> complete(batch.commands, Objects.requireNonNull(batch.results)));
    }

    private void complete(List<PendingCommand> batch, byte[] encoded) {
        Iterator<byte[]> results = CommandBatch.decodeResults(encoded).iterator();
        for (PendingCommand waiting : batch) {
            pending.addAndGet(-waiting.cost());
            if (waiting.isBarrier()) {
                waiting.awaited().complete(new byte[0]);
                continue;
            }
            if (!results.hasNext()) {
                // The state keeps the results of only the latest batch, and a snapshot has replaced this one's entry.
                waiting.awaited()
                        .completeExceptionally(
                                new ClusterUnavailableException(
                                        "this node was cut off for too long to learn the result; the command may have taken effect or not"));
                continue;
            }
            byte[] outcome = results.next();
            if (CommandResultCodec.isFailed(outcome)) {
                waiting.awaited()
                        .completeExceptionally(new IllegalStateException(
                                "the state machine failed: " + CommandResultCodec.failure(outcome)));
            } else {
                waiting.awaited().complete(CommandResultCodec.body(outcome));
            }
        }
    }

    private void sweepLater() {
        timers.after(SWEEP, () -> {
            if (!closed && sweep()) {
                sweepLater();
            }
        });
    }

    /** Fails expired commands. Returns false when no commands remain, so that an idle node runs no timer. */
    private boolean sweep() {
        long now = timers.nanos();
        List<PendingCommand> unsent = new ArrayList<>();
        List<PendingCommand> unknown = new ArrayList<>();
        boolean more;
        synchronized (lock) {
            if (!queue.isEmpty() && hasExpired(queue.element(), now)) {
                // The oldest queued command has timed out. Fail all newer queued commands too, so that no command takes
                // effect after an earlier one was dropped.
                unsent.addAll(queue);
                queue.clear();
            }
            while (!urgent.isEmpty() && hasExpired(urgent.element(), now)) {
                unsent.add(urgent.remove());
            }
            for (SentBatch batch : sent) {
                for (PendingCommand waiting : batch.commands) {
                    if (waiting.lateResult == null && hasExpired(waiting, now)) {
                        waiting.lateResult = new CompletableFuture<>();
                        unknown.add(waiting);
                    }
                }
            }
            sweeping = !queue.isEmpty() || !urgent.isEmpty() || !sent.isEmpty();
            more = sweeping;
        }
        // Fail the commands that were already sent first, and the unsent commands afterwards. Callers retry in the
        // order of the failures, so the retries keep the original order of the commands.
        unknown.forEach(
                waiting -> waiting.result.completeExceptionally(new CommandInFlightException(waiting.awaited())));
        unsent.forEach(waiting -> {
            pending.addAndGet(-waiting.cost());
            waiting.result.completeExceptionally(new ClusterUnavailableException(
                    "no quorum of the cluster could be reached; the command was not sent and has no effect"));
        });
        return more;
    }

    private boolean hasExpired(PendingCommand waiting, long now) {
        return now - waiting.deadline > 0 && now - progressDeadline > 0;
    }
}
