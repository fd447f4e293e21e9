package org.trestle.cluster.api;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;

/**
 * Sends frames directly between nodes, preserving the order of all frames from one event loop to one node. A frame that
 * the bus accepts is either received once or returned to the sender's {@link #onReturned} handler.
 *
 * <p>A frame is returned if its destination is declared lost before acknowledging it, even if the frame had arrived. It
 * is also returned if this node is fenced before the acknowledgement arrives; in that case the handler receives it as
 * soon as this node serves again.
 */
public interface NodeBus {

    /** The result of sending a frame. */
    enum SendResult {
        /** The frame is in flight. */
        SENT,
        /**
         * The frame is in flight, but the link is congested. Stop reading from the source until {@link #onWritable}
         * runs.
         */
        CONGESTED,
        /**
         * The frame was dropped because there is no link to the node or too much data is in flight. The caller should
         * report the failure to the originator of the frame's content.
         */
        UNREACHABLE
    }

    /**
     * A frame that the bus hands back to its sender because delivery could not be confirmed.
     *
     * @param node the destination
     * @param frame the frame's bytes, which the handler must not retain
     * @param at when the frame was sent
     * @param position the log index that this node had applied when the frame was sent
     * @param acknowledged whether the destination had acknowledged the frame. The destination was lost shortly
     *     afterwards, possibly before it delivered the frame
     */
    record ReturnedFrame(NodeId node, ByteBuf frame, Instant at, long position, boolean acknowledged) {}

    /**
     * Sends {@code frame} to {@code node} and takes ownership of its reference. Must be called on an event loop. All
     * frames from one loop arrive on the same loop of the destination.
     */
    SendResult send(NodeId node, ByteBuf frame);

    /**
     * Returns whether the link to {@code node} and the memory budget that all links share have room for a frame of this
     * size and priority. If they do not, the refusal is counted. Call this method before sending a frame on behalf of a
     * client. Thread-safe.
     */
    default boolean admits(NodeId node, int bytes, Priority priority) {
        return true;
    }

    /**
     * Like {@link #send}, but queues a frame that cannot be sent now. The frame is later either sent or passed to the
     * {@link #onReturned} handler as undeliverable.
     */
    SendResult sendOrQueue(NodeId node, ByteBuf frame);

    /**
     * Like {@link #sendOrQueue}, but flushes the frame and asks the destination to acknowledge it immediately.
     * {@code acknowledged} runs on the calling event loop when the acknowledgement arrives. It does not run if the
     * frame is refused, or is returned to the sender as undeliverable. An acknowledged frame is never returned.
     */
    SendResult sendUrgently(NodeId node, ByteBuf frame, Runnable acknowledged);

    /**
     * Holds a frame that cannot be processed while this node is fenced, and takes ownership of its reference. The frame
     * goes to the {@link #onReturned} handler when the node serves again, even after a restart. Returns false if the
     * buffer is full.
     */
    boolean holdUntilServing(ByteBuf frame);

    /**
     * Runs {@code task} on the calling event loop as soon as other nodes have acknowledged all frames that this loop
     * has sent so far. If a frame comes back as undeliverable and is resent, the task waits for the acknowledgement of
     * the resent frame.
     */
    void onAcknowledged(Runnable task);

    /**
     * Like {@link #onAcknowledged}, but the nodes that match {@code mayFailTogether} must also have replicated the effects
     * of the frames. This node keeps a frame until then, which does not help if both nodes fail.
     */
    void onReplicated(Predicate<NodeId> mayFailTogether, Runnable task);

    /**
     * Queues a barrier's task on an event loop, where that task will call {@link #onReplicated}. An idle loop is not woken:
     * it either runs the task when the next acknowledgement arrives, or has nothing to wait for. Thread-safe.
     *
     * @return false if the task was not queued, because it would have completed at once
     */
    default boolean visitUnlessSettled(EventExecutor loop, Predicate<NodeId> mayFailTogether, Runnable visit) {
        loop.execute(visit);
        return true;
    }

    /**
     * Declares that received frames may be passed to this event loop. Their senders then keep them until it has run its tasks, even
     * if it has never sent a frame. Thread-safe.
     */
    default void addLoop(EventExecutor loop) {}

    /**
     * Makes other nodes keep the frames that this node receives until {@code processable} completes, because their
     * effects cannot be replicated before that. The senders get these frames back if this node is lost. Thread-safe.
     */
    void keepAtSendersUntil(CompletionStage<?> processable);

    /**
     * Asks the other nodes to acknowledge the calling event loop's frames now, instead of with their next periodic
     * acknowledgement. This only shortens the wait of {@link #onAcknowledged}.
     */
    default void requestAcknowledgements() {}

    /**
     * Runs {@code task} on the calling event loop when the bus next checks that loop's frames, so that it needs no wake-up of its
     * own. That takes at most as long as a periodic acknowledgement.
     */
    default void atNextCheck(Runnable task) {
        task.run();
    }

    /**
     * Passes the frames that the calling event loop sent to lost nodes to the {@link #onReturned} handler immediately,
     * so that the loop's next frames cannot overtake them. Without this call, they are returned shortly afterwards.
     */
    void returnFramesNow();

    /**
     * Returns whether frames may still be on their way to the {@link #onReturned} handler. This is true from the loss
     * of a node until every event loop has checked for unacknowledged frames that it sent to that node.
     */
    boolean hasPendingReturns();

    /** Flushes the calling event loop's frames to {@code node} now instead of at the end of the loop iteration. */
    default void flush(NodeId node) {}

    /**
     * Returns the event loop that writes the calling thread's frames. For an event loop thread, that is its own loop.
     */
    EventExecutor loop();

    /** Runs {@code task} once on the calling event loop when {@code node} accepts frames again or is gone. */
    void onWritable(NodeId node, Runnable task);

    /**
     * Sets the only receiver of frames. It is called on an event loop with the sender and the frame, which it must not
     * retain. Until then, frames are acknowledged and discarded.
     */
    void receive(BiConsumer<NodeId, ByteBuf> receiver);

    /**
     * Selects the received frames whose processing makes this node send nothing. Their senders need not keep them until any
     * results are replicated, which saves timers and messages. The predicate must not consume the frame.
     */
    default void setTerminalFrames(Predicate<ByteBuf> isTerminal) {}

    /**
     * Sets the only receiver of late frames. A frame is late if this node reads it after its sender was declared lost.
     * Before the receiver is called, the frames that this node sent to the lost node have been passed to the
     * {@link #onReturned} handler.
     */
    void receiveLate(BiConsumer<NodeId, ByteBuf> receiver);

    /** Runs {@code task} when no more frames can arrive from a lost node, or after one second. */
    void whenDrained(NodeId node, Runnable task);

    /**
     * Sets the handler of frames that are returned to this node because their delivery could not be confirmed. It
     * receives them in send order, on the event loop that sent them. Such frames are queued while no handler is set.
     */
    void onReturned(@Nullable Consumer<ReturnedFrame> handler);
}
