package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StandbyAssignment.Standby;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.batch.SharedBarrier;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.session.ClientSession;

/**
 * Collects the replication records of one event loop into one frame per loop iteration. The standby acknowledges a
 * frame before clients receive the stanzas in it. Confined to that event loop.
 *
 * <p>A frame does not wait for the acknowledgement of the previous one, because a forwarding node could then discard its copy of a stanza too
 * early.
 */
final class ReplicationBatcher {
    /** A batch above this size is sent without waiting for the end of the iteration. */
    private static final int MAX_BATCH_BYTES = 32 << 10;

    private static final int MIN_BUFFER_BYTES = 1 << 10;

    private final EventLoop loop;
    private final NodeBus bus;
    private final Supplier<@Nullable Standby> standby;
    private final Supplier<@Nullable NodeId> retiring;
    private final Runnable onSendFailed;
    private final TasksAwaitingStandbyAck unconfirmed;
    private final SharedBarrier barrier;
    private List<ReplicaWriter> dirty = new ArrayList<>();
    private @Nullable ByteBuf batch;
    private @Nullable CompletableFuture<Void> batchReplicated;
    private List<Runnable> postponed = new ArrayList<>();
    private boolean flushScheduled;
    private boolean lateFlushScheduled;
    private boolean ackAwaited;
    private long sentBytes;

    /**
     * The initial capacity of the next batch's buffer. It is estimated from the size of the previous batch, which
     * avoids the copying that growing a buffer needs.
     */
    private int expectedBytes = MIN_BUFFER_BYTES;

    /**
     * @param retiring the previous standby, for as long as it would still take the sessions over
     * @param onSendFailed called when a frame could not be sent, which leaves the standby's replicas incomplete
     */
    ReplicationBatcher(
            EventLoop loop,
            NodeBus bus,
            TasksAwaitingStandbyAck unconfirmed,
            Supplier<@Nullable Standby> standby,
            Supplier<@Nullable NodeId> retiring,
            Runnable onSendFailed) {
        this.loop = loop;
        this.bus = bus;
        this.unconfirmed = unconfirmed;
        this.standby = standby;
        this.retiring = retiring;
        this.onSendFailed = onSendFailed;
        // A round starts behind the loop's queued tasks, so that it covers their records and does not split the frame.
        this.barrier = new SharedBarrier(onComplete -> loop.execute(() -> whenAllPeersAcknowledge(onComplete)));
    }

    /** Returns the barrier for the frames of this event loop. */
    SharedBarrier barrier() {
        return barrier;
    }

    EventLoop loop() {
        return loop;
    }

    boolean isAheadOfStandby() {
        return unconfirmed.isAheadOfStandby();
    }

    /** Returns the bytes of all frames so far, including the one that is being filled. */
    long sentBytes() {
        return sentBytes + (batch == null ? 0 : batch.readableBytes());
    }

    /** Starts a record for the session and returns the buffer to write it to. */
    ByteBuf nextRecord(ClientSession session) {
        if (batch != null && batch.readableBytes() > MAX_BATCH_BYTES) {
            send();
        }
        ByteBuf out = batch();
        StanzaCodec.text(out, session.id());
        return out;
    }

    /** Like {@link #nextRecord}, for a record that may wait for the next frame. Barriers do not cover it. */
    ByteBuf nextLateRecord(ClientSession session) {
        if (batch != null && batch.readableBytes() > MAX_BATCH_BYTES) {
            return nextRecord(session);
        }
        ByteBuf out = openBatch();
        StanzaCodec.text(out, session.id());
        scheduleLateFlush();
        return out;
    }

    /** Runs {@code task} just before the next frame is sent, so that its records need no frame of their own. */
    void beforeNextFrame(Runnable task) {
        postponed.add(task);
        scheduleLateFlush();
    }

    /** Limits the wait for the next frame. An immediate acknowledgement then makes up for the delay. */
    private void scheduleLateFlush() {
        if (!lateFlushScheduled) {
            lateFlushScheduled = true;
            bus.atNextCheck(() -> {
                lateFlushScheduled = false;
                runPostponed();
                ackAwaited |= !dirty.isEmpty();
                if (batch != null) {
                    scheduleFlush();
                }
            });
        }
    }

    private void runPostponed() {
        List<Runnable> due = postponed;
        if (!due.isEmpty()) {
            postponed = new ArrayList<>();
            due.forEach(Runnable::run);
        }
    }

    private ByteBuf batch() {
        scheduleFlush();
        return openBatch();
    }

    private ByteBuf openBatch() {
        ByteBuf out = batch;
        if (out == null) {
            out = frame(expectedBytes);
            batch = out;
        }
        return out;
    }

    /** Schedules a writer to write its pending records at the end of the iteration. */
    void markDirty(ReplicaWriter writer) {
        dirty.add(writer);
        scheduleFlush();
    }

    private void scheduleFlush() {
        if (!flushScheduled) {
            flushScheduled = true;
            loop.execute(this::flush);
        }
    }

    /**
     * Runs {@code task} when the standby has acknowledged the records so far; see
     * {@link SessionReplicator#whenReplicated}.
     */
    void whenReplicated(Runnable task) {
        if (standby.get() == null) {
            unconfirmed.confirm(unconfirmed.count());
            task.run();
        } else {
            unconfirmed.add(task);
            ackAwaited = true;
            batch();
        }
    }

    /** Like {@link #whenReplicated}, with one stage for all records of a frame. */
    CompletionStage<?> awaitReplicated() {
        if (batchReplicated != null && !batchReplicated.isDone()) {
            return batchReplicated;
        }
        CompletableFuture<Void> replicated = new CompletableFuture<>();
        batchReplicated = replicated;
        whenReplicated(() -> replicated.complete(null));
        return replicated;
    }

    /** Runs {@code task} when all other nodes have acknowledged what this event loop has sent so far. */
    private void whenAllPeersAcknowledge(Runnable task) {
        flushIfScheduled();
        bus.onAcknowledged(task);
    }

    /**
     * Like {@link #whenAllPeersAcknowledge}, behind the loop's queued tasks; see {@link NodeBus#onReplicated}. An idle loop has
     * no unsent records other than late ones, because their flush would be queued. Thread-safe; the task runs on any thread.
     */
    void whenPeersHaveReplicated(Predicate<NodeId> mayFailTogether, Runnable task) {
        Runnable visit = () -> {
            flushIfScheduled();
            bus.onReplicated(mayFailTogether, task);
        };
        if (!bus.visitUnlessSettled(loop, mayFailTogether, visit)) {
            task.run();
        }
    }

    /**
     * Runs {@code task} when the standby has acknowledged what this event loop has sent so far. It never runs if the
     * standby is lost first.
     */
    void whenStandbyAcknowledges(Runnable task) {
        flush();
        Standby to = standby.get();
        if (to != null
                && bus.sendUrgently(to.node(), frame(MIN_BUFFER_BYTES), task) == NodeBus.SendResult.UNREACHABLE) {
            onSendFailed.run();
        }
    }

    private static ByteBuf frame(int bytes) {
        return ByteBufAllocator.DEFAULT.buffer(bytes).writeByte(FrameType.REPLICATION);
    }

    /** Sends the records that barriers cover. Late ones alone keep waiting for the next frame. */
    private void flushIfScheduled() {
        if (flushScheduled) {
            flush();
        }
    }

    private void flush() {
        flushScheduled = true; // Records written during the flush join this batch and do not schedule another flush.
        if (batch != null || !dirty.isEmpty()) {
            runPostponed();
        }
        List<ReplicaWriter> now = dirty;
        if (!now.isEmpty()) {
            dirty = new ArrayList<>();
            now.forEach(ReplicaWriter::writeScheduledRecords);
        }
        flushScheduled = false;
        send();
    }

    private void send() {
        ByteBuf out = batch;
        batch = null;
        batchReplicated = null;
        Standby to = standby.get();
        if (out == null) {
            return;
        }
        sentBytes += out.readableBytes();
        if (to == null) {
            out.release();
            return;
        }
        expectedBytes = Math.min(MAX_BATCH_BYTES, out.readableBytes()) + MIN_BUFFER_BYTES;
        long count = unconfirmed.count();
        boolean urgent = ackAwaited;
        ackAwaited = false;
        NodeId previous = retiring.get();
        if (previous == null) {
            send(to.node(), out, urgent, () -> unconfirmed.confirm(count));
            return;
        }
        AtomicInteger missingAcks = new AtomicInteger(2);
        Runnable onAck = () -> {
            if (missingAcks.decrementAndGet() == 0) {
                unconfirmed.confirm(count);
            }
        };
        send(previous, out.copy(), urgent, onAck);
        send(to.node(), out, urgent, onAck);
    }

    private void send(NodeId to, ByteBuf frame, boolean urgent, Runnable onAck) {
        NodeBus.SendResult result = urgent ? bus.sendUrgently(to, frame, onAck) : bus.sendOrQueue(to, frame);
        if (result == NodeBus.SendResult.UNREACHABLE) {
            onSendFailed.run();
        }
    }

    /**
     * Discards the current batch and runs all tasks that wait for an acknowledgement. Called when the standby node is
     * gone or is about to receive full snapshots.
     */
    void reset() {
        if (retiring.get() != null) {
            whenReplicated(() -> {}); // The replicas are still in use, so the tasks wait for the next frame instead.
            return;
        }
        ByteBuf old = batch;
        batch = null;
        if (old != null) {
            old.release();
        }
        unconfirmed.confirm(unconfirmed.count());
    }
}
