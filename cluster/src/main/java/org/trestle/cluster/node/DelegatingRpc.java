package org.trestle.cluster.node;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Sends RPCs over the transport of the cluster to which the node currently belongs. While the node switches clusters,
 * all calls fail.
 */
final class DelegatingRpc implements NodeRpc {
    /** Keeps the RPC subjects that other modules register distinct from the cluster's internal subjects. */
    private static final String PREFIX = "node-";

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration BULK_TIMEOUT = Duration.ofSeconds(20);

    private final Map<String, Function<byte[], CompletionStage<byte[]>>> handlers = new ConcurrentHashMap<>();
    private volatile @Nullable PeerTransport current;

    void follow(@Nullable PeerTransport transport) {
        current = transport;
        if (transport != null) {
            handlers.forEach((subject, handler) -> registerOn(transport, subject, handler));
        }
    }

    @Override
    public CompletionStage<byte[]> call(NodeId node, String subject, byte[] request) {
        return send(transport -> node.equals(transport.self())
                ? callSelf(transport, subject, request)
                : transport.request(node, PREFIX + subject, request, TIMEOUT));
    }

    private CompletionStage<byte[]> callSelf(PeerTransport transport, String subject, byte[] request) {
        Function<byte[], CompletionStage<byte[]>> handler = handlers.get(subject);
        return handler == null
                ? CompletableFuture.failedFuture(new ClusterUnavailableException("this node does not serve " + subject))
                : CompletableFuture.completedFuture(request).thenComposeAsync(handler, transport.loop());
    }

    @Override
    public CompletionStage<byte[]> callBulk(NodeId node, String subject, byte[] request) {
        return send(transport -> transport.requestBulk(node, PREFIX + subject, request, BULK_TIMEOUT));
    }

    private CompletionStage<byte[]> send(Function<PeerTransport, CompletionStage<byte[]>> request) {
        PeerTransport transport = current;
        return transport == null
                ? CompletableFuture.failedFuture(
                        new ClusterUnavailableException("this node is joining or leaving a cluster"))
                : request.apply(transport);
    }

    @Override
    public void register(String subject, Function<byte[], CompletionStage<byte[]>> handler) {
        handlers.put(subject, handler);
        PeerTransport transport = current;
        if (transport != null) {
            registerOn(transport, subject, handler);
        }
    }

    private static void registerOn(
            PeerTransport transport, String subject, Function<byte[], CompletionStage<byte[]>> handler) {
        transport.handle(PREFIX + subject, (from, request) -> handler.apply(request));
    }
}
