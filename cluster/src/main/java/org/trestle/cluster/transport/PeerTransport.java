package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;

/**
 * Messages between nodes that know each other by certificate. Subjects are short names, registered before the first
 * message arrives. Handlers run on an event loop and must not block. Any thread may call.
 */
public interface PeerTransport {

    NodeId self();

    /**
     * Returns a view of this transport for Raft and liveness. Its messages have their own connections and are sent and handled on the
     * control thread, so they never queue behind client traffic. Their handlers must not do client work.
     */
    default PeerTransport control() {
        return this;
    }

    /**
     * Asks {@code to} and completes with its answer. Requests of one subject to one node are sent in the order of the
     * calls. Fails with {@link PeerException}: refused (nobody listens there), unreachable, timed out, or failed there.
     */
    CompletionStage<byte[]> request(NodeId to, String subject, byte[] body, Duration timeout);

    /** Answers requests; a failed stage tells the asker that it failed, with the message. */
    void handle(String subject, BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler);

    /** The event loop whose links the calling thread uses: its own, or some one for a thread that is no event loop. */
    EventExecutor loop();

    /**
     * Sends without an answer, on the calling event loop's own link to that node, flushed once per loop turn; takes the
     * reference of {@code body}. False when there is no connected link or its queue is full: the message is gone.
     */
    boolean tell(NodeId to, String subject, ByteBuf body);

    /** Whether that node has a connection to this one, over which more may come. */
    default boolean hears(NodeId from) {
        return false;
    }

    /** Brings out now what the calling event loop has told {@code to}. */
    default void flush(NodeId to) {}

    /** True while the calling loop's link to {@code to} takes more without queueing much. */
    boolean writable(NodeId to);

    /** Runs {@code task} on the calling loop once its link to {@code to} is writable again, or gone. */
    void onWritable(NodeId to, Runnable task);

    /** Receives what was told; the handler must not keep the buffer. */
    void onTold(String subject, BiConsumer<NodeId, ByteBuf> handler);

    /** Whom this node may talk to, and where. Peers that are not in the book are not spoken to, and are not listened to. */
    void addresses(Map<NodeId, NodeAddress> book);

    /** {@link org.trestle.cluster.time.Timers#nanos} of the last byte from that node; 0 when never. */
    long lastHeard(NodeId node);

    /** Why this node does not believe any other, for the operator; null when there is no such reason. */
    default @Nullable String complaint() {
        return null;
    }

    /**
     * Whether all connections with that node have ended, and as those of a process do that has ended itself. A firewall that
     * rejects does not look like that; a proxy between two nodes that ends does.
     */
    boolean abandoned(NodeId node);

    /** Told when a connection to a peer is refused: nobody listens there any more, or a firewall says so. */
    Subscription onRefused(Consumer<NodeId> listener);
}
