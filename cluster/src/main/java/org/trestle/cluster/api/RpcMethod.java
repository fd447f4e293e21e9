package org.trestle.cluster.api;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Declares a {@link NodeRpc} call once, for both the node that asks and the node that answers. */
public record RpcMethod<Q, R>(String subject, RpcCodec<Q> requests, RpcCodec<R> replies) {
    /** Registers this node's handler, which must not block; see {@link NodeRpc#register}. */
    public void serve(NodeRpc rpc, Function<Q, CompletionStage<R>> handler) {
        rpc.register(
                subject,
                request -> handler.apply(requests.decoder().apply(request)).thenApply(replies.encoder()));
    }

    /** Asks one node. {@link MemberQuery} asks several. */
    public CompletionStage<R> call(NodeRpc rpc, NodeId node, Q request) {
        return rpc.call(node, subject, requests.encoder().apply(request)).thenApply(replies.decoder());
    }
}
