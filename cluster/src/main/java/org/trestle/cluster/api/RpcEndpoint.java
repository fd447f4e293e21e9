package org.trestle.cluster.api;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An {@link RpcMethod} for a class that both answers and asks. It calls this node's handler directly, so that this node answers
 * even while it joins or leaves a cluster. Thread-safe.
 */
public final class RpcEndpoint<Q, R> {
    private final Cluster cluster;
    private final RpcMethod<Q, R> method;
    private volatile @Nullable Function<Q, CompletionStage<R>> localHandler;

    public RpcEndpoint(Cluster cluster, RpcMethod<Q, R> method) {
        this.cluster = cluster;
        this.method = method;
    }

    /** Registers this node's handler, which must not block. */
    public void serve(Function<Q, CompletionStage<R>> handler) {
        localHandler = handler;
        method.serve(cluster.rpc(), handler);
    }

    /** Registers a handler that ignores the request and has its reply at once. */
    public void serve(Supplier<R> reply) {
        serve(_ -> CompletableFuture.completedFuture(reply.get()));
    }

    /** Asks one node, which may be this one. */
    public CompletionStage<R> call(NodeId node, Q request) {
        Function<Q, CompletionStage<R>> local = localHandler;
        return local != null && node.equals(cluster.self())
                ? local.apply(request)
                : method.call(cluster.rpc(), node, request);
    }

    /** Selects all servers, including those that are down. Their names are unique among the {@link ClusterStatus#servers}. */
    public MemberQuery servers() {
        return MemberQuery.servers(
                new MemberView(cluster.self(), cluster.status().servers()));
    }

    /** Asks the {@link #servers}. The stage never fails. */
    public CompletionStage<MemberReplies<R>> askServers(Q request) {
        return servers().ask(node -> call(node, request));
    }
}
