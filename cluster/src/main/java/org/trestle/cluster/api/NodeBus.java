package org.trestle.cluster.api;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.time.Instant;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;

/**
 * Sends frames straight from node to node, in order for all that one event loop sends to one node. A frame that was taken
 * is received there once, or given back: when that node is declared lost before it has acknowledged it, or when this node
 * was fenced meanwhile, as soon as it serves again. What was received and not acknowledged before the end is given back too.
 */
public interface NodeBus {

    /** What became of a frame that was offered. */
    enum Verdict {
        /** On its way. */
        SENT,
        /** On its way, and the link is congested: stop reading the source until {@link #onWritable} runs. */
        CONGESTED,
        /** There is no link to that node, or too much is under way to it: the frame is gone, tell the sender. */
        UNREACHABLE
    }

    /**
     * A frame that came back.
     *
     * @param node whom it was for
     * @param frame not to be kept
     * @param at when it was sent
     * @param position the log index that this node had applied when it was sent
     * @param had whether that node had it, a moment before it was lost: perhaps too short a moment to pass it on
     */
    record Returned(NodeId node, ByteBuf frame, Instant at, long position, boolean had) {

        /** One that the node may not have had. */
        public Returned(NodeId node, ByteBuf frame, Instant at, long position) {
            this(node, frame, at, position, false);
        }
    }

    /**
     * Sends {@code frame} (whose reference is taken) to {@code node}. Called from an event loop; what one loop sends
     * arrives there on one loop.
     */
    Verdict send(NodeId node, ByteBuf frame);

    /**
     * Returns whether the link to {@code node} and the budget of all links have room for a frame of this size and priority, and records a
     * refusal if they have not. A caller asks before it sends on behalf of a peer. Thread-safe.
     */
    default boolean admits(NodeId node, int bytes, Priority priority) {
        return true;
    }

    /** Like {@link #send}, but a frame that cannot go now waits until it can, or is given back. */
    Verdict sendOrKeep(NodeId node, ByteBuf frame);

    /**
     * Like {@link #sendOrKeep}, brought out and acknowledged at once: then {@code had} runs on the calling event loop. It never does for a
     * frame that is refused or given back.
     */
    Verdict sendUrgently(NodeId node, ByteBuf frame, Runnable had);

    /**
     * Keeps a frame (whose reference is taken) with which nothing can be done before this node serves: it is given back then, also
     * when the node is stopped and started in between. False when too much is kept already.
     */
    boolean keep(ByteBuf frame);

    /**
     * Runs {@code task} on the calling thread's event loop once other nodes have had all that it has sent until now; at once when
     * they have. What comes back counts when it has been sent again.
     */
    default void onHad(Runnable task) {
        task.run();
    }

    /**
     * Gives back now, on the calling event loop, what that loop had sent to nodes that are lost, so that nothing that it sends next
     * overtakes it. Without this it happens a moment later.
     */
    default void giveBackNow() {}

    /** Whether a node was lost a moment ago, and some event loop has not been given back yet what it had sent there. */
    default boolean owes() {
        return false;
    }

    /** Brings out now what the calling event loop has sent to {@code node}, rather than at the end of its turn. */
    default void flush(NodeId node) {}

    /** The event loop that brings out what the calling thread sends: itself, when it is one. */
    EventExecutor loop();

    /** Runs {@code task} once on the calling thread's event loop when {@code node} takes frames again, or is gone. */
    void onWritable(NodeId node, Runnable task);

    /** The one receiver of frames: called on an event loop with the sender and the frame, which it must not keep. */
    void receive(BiConsumer<NodeId, ByteBuf> receiver);

    /**
     * The one receiver of what a node had said in its last moment, and what is read when that node was declared lost already: senders
     * have been given it back.
     */
    default void receiveLast(BiConsumer<NodeId, ByteBuf> receiver) {}

    /** Runs {@code task} when nothing more can come from a node that was lost, or after a second. */
    default void whenSilent(NodeId node, Runnable task) {
        task.run();
    }

    /**
     * The one who gets what comes back, in the order in which it was sent: called on the event loop that had sent it. While there is
     * none, it is kept.
     */
    void giveBack(@Nullable Consumer<Returned> taker);
}
