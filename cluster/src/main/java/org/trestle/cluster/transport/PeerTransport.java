package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Clone;
import org.trestle.cluster.api.DialFailure;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;

/**
 * Exchanges messages between nodes that authenticate each other by certificate. A subject is a short name, whose
 * handler is registered before the first message arrives. Handlers run on an event loop and must not block.
 * Thread-safe.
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
     * Returns a view for log entries and commit indexes, or null if they share the links of {@link #control}. Its {@link #loop}
     * serves nothing else, and is the only event loop that may wait for the disk.
     */
    default @Nullable PeerTransport logPlane() {
        return null;
    }

    /**
     * Sends a request to {@code to} and completes with the response. Requests with the same subject and destination are
     * sent in call order. Fails with a {@link PeerException}: refused, unreachable, timed out, or failed remotely.
     */
    CompletionStage<byte[]> request(NodeId to, String subject, byte[] body, Duration timeout);

    /** Like {@link #request}, but on a separate connection that carries only large transfers. */
    default CompletionStage<byte[]> requestBulk(NodeId to, String subject, byte[] body, Duration timeout) {
        return request(to, subject, body, timeout);
    }

    /** Returns the size of a message that fills the largest packet that this host can send. */
    default int maxPacketBytes() {
        return InterfaceMtu.ETHERNET_BYTES;
    }

    /** Registers a request handler. If its stage fails, the failure's message is sent to the caller. */
    void handle(String subject, BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler);

    /** Returns the event loop whose links the calling thread uses. For an event loop thread, that is its own loop. */
    EventExecutor loop();

    /**
     * Sends a one-way message on the calling event loop's link to that node, and takes ownership of {@code body}. The
     * link is flushed once per loop iteration. Returns false and drops the message if the link is down or its queue is
     * full.
     */
    boolean send(NodeId to, String subject, ByteBuf body);

    /** Returns whether that node has an inbound connection to this one, on which more messages may arrive. */
    default boolean hasInboundLink(NodeId from) {
        return false;
    }

    /** Flushes the calling event loop's messages to {@code to} now. */
    default void flush(NodeId to) {}

    /** Returns whether the calling loop's link to {@code to} is below its high-water mark. */
    boolean writable(NodeId to);

    /** Runs {@code task} on the calling loop once its link to {@code to} is writable again, or gone. */
    void onWritable(NodeId to, Runnable task);

    /** Registers the handler for one-way messages. It must not retain the buffer. */
    void onMessage(String subject, BiConsumer<NodeId, ByteBuf> handler);

    /** Sets the address book. This node neither connects to nor accepts peers that are not in it. */
    void addresses(Map<NodeId, NodeAddress> addressBook);

    /** Sets the feature level that the cluster has reached. The links of peers that lack it are closed and refused. */
    default void requireLevel(int level) {}

    /**
     * Returns the {@link org.trestle.base.time.Timers#nanos} of the last byte from that node, or 0 if there was
     * none.
     */
    long lastHeard(NodeId node);

    /**
     * Returns an operator message that explains why this node rejects the certificates of its peers, or null if it does
     * not.
     */
    default @Nullable String trustProblem() {
        return null;
    }

    /** Returns why the latest attempt to connect to the node failed, or null if it succeeded or none has ended. */
    default @Nullable DialFailure dialFailure(NodeId node) {
        return null;
    }

    /** Returns whether another running process has this node's identity, so that this one stays out of the cluster. */
    default boolean isClone() {
        return false;
    }

    /** Returns the clones of peers that this node refuses. */
    default List<Clone> clones() {
        return List.of();
    }

    /**
     * Uses another key or other trusted certificates of the same node from now on. Only the connections whose peers are no
     * longer trusted are closed.
     */
    default void renew(TransportIdentity identity) {}

    /**
     * Returns whether all connections to the node were closed in a way that indicates that its process exited. A
     * firewall that rejects connections does not cause a false positive, but the exit of a TCP proxy between the nodes
     * does.
     */
    boolean hasExited(NodeId node);

    /**
     * Registers a listener for refused connections, which mean that the peer is not listening or that a firewall
     * rejects them.
     */
    ListenerRegistration onRefused(Consumer<NodeId> listener);
}
