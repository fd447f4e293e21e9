package org.trestle.cluster.node;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerException;
import org.trestle.cluster.transport.PeerTransport;

/** A transport without any peers. */
record NoOpPeerTransport(NodeId self, EventExecutor loop) implements PeerTransport {

    @Override
    public CompletionStage<byte[]> request(NodeId to, String subject, byte[] body, Duration timeout) {
        return CompletableFuture.failedFuture(
                new PeerException(PeerException.Kind.UNREACHABLE, "this log is being read without network access"));
    }

    @Override
    public void handle(String subject, BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler) {}

    @Override
    public boolean send(NodeId to, String subject, ByteBuf body) {
        body.release();
        return false;
    }

    @Override
    public boolean writable(NodeId to) {
        return false;
    }

    @Override
    public void onWritable(NodeId to, Runnable task) {}

    @Override
    public void onMessage(String subject, BiConsumer<NodeId, ByteBuf> handler) {}

    @Override
    public void addresses(Map<NodeId, NodeAddress> addressBook) {}

    @Override
    public long lastHeard(NodeId node) {
        return 0;
    }

    @Override
    public boolean hasExited(NodeId node) {
        return false;
    }

    @Override
    public ListenerRegistration onRefused(Consumer<NodeId> listener) {
        return () -> {};
    }
}
