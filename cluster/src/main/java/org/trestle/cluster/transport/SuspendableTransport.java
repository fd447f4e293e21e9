package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;

/**
 * A view of a transport that exchanges nothing with the peers that are {@code suspended}. Its user then behaves as in a
 * network partition, while the other users of the transport continue.
 */
public record SuspendableTransport(PeerTransport transport, Predicate<NodeId> suspended) implements PeerTransport {
    /** Creates a view that suspends all peers at once. */
    public SuspendableTransport(PeerTransport transport, BooleanSupplier suspended) {
        this(transport, peer -> suspended.getAsBoolean());
    }

    private static CompletionStage<byte[]> refusal() {
        return CompletableFuture.failedFuture(
                new PeerException(PeerException.Kind.UNREACHABLE, "the node has suspended this traffic"));
    }

    @Override
    public NodeId self() {
        return transport.self();
    }

    @Override
    public PeerTransport control() {
        return new SuspendableTransport(transport.control(), suspended);
    }

    @Override
    public @Nullable PeerTransport logPlane() {
        PeerTransport plane = transport.logPlane();
        return plane == null ? null : new SuspendableTransport(plane, suspended);
    }

    @Override
    public CompletionStage<byte[]> request(NodeId to, String subject, byte[] body, Duration timeout) {
        return suspended.test(to) ? refusal() : transport.request(to, subject, body, timeout);
    }

    @Override
    public CompletionStage<byte[]> requestBulk(NodeId to, String subject, byte[] body, Duration timeout) {
        return suspended.test(to) ? refusal() : transport.requestBulk(to, subject, body, timeout);
    }

    @Override
    public int maxPacketBytes() {
        return transport.maxPacketBytes();
    }

    @Override
    public void handle(String subject, BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler) {
        transport.handle(subject, (from, body) -> suspended.test(from) ? refusal() : handler.apply(from, body));
    }

    @Override
    public EventExecutor loop() {
        return transport.loop();
    }

    @Override
    public boolean send(NodeId to, String subject, ByteBuf body) {
        if (suspended.test(to)) {
            body.release();
            return false;
        }
        return transport.send(to, subject, body);
    }

    @Override
    public boolean hasInboundLink(NodeId from) {
        return !suspended.test(from) && transport.hasInboundLink(from);
    }

    @Override
    public void flush(NodeId to) {
        transport.flush(to);
    }

    @Override
    public boolean writable(NodeId to) {
        return transport.writable(to);
    }

    @Override
    public void onWritable(NodeId to, Runnable task) {
        transport.onWritable(to, task);
    }

    @Override
    public void onMessage(String subject, BiConsumer<NodeId, ByteBuf> handler) {
        transport.onMessage(subject, (from, body) -> {
            if (!suspended.test(from)) {
                handler.accept(from, body);
            }
        });
    }

    @Override
    public void addresses(Map<NodeId, NodeAddress> addressBook) {
        transport.addresses(addressBook);
    }

    @Override
    public long lastHeard(NodeId node) {
        return suspended.test(node) ? 0 : transport.lastHeard(node);
    }

    @Override
    public boolean hasExited(NodeId node) {
        return transport.hasExited(node);
    }

    @Override
    public ListenerRegistration onRefused(Consumer<NodeId> listener) {
        return transport.onRefused(listener);
    }
}
