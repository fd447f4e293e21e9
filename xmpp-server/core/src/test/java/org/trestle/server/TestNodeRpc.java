package org.trestle.server;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;

/**
 * RPCs between the nodes of a {@link TestCluster}.
 *
 * @param others returns another node's handlers by subject, or null if it is unreachable
 * @param own this node's handlers
 */
record TestNodeRpc(
        Function<NodeId, @Nullable Map<String, Function<byte[], CompletionStage<byte[]>>>> others,
        Map<String, Function<byte[], CompletionStage<byte[]>>> own)
        implements NodeRpc {

    @Override
    public CompletionStage<byte[]> call(NodeId node, String subject, byte[] question) {
        Map<String, Function<byte[], CompletionStage<byte[]>>> answers = others.apply(node);
        Function<byte[], CompletionStage<byte[]>> handler = answers == null ? null : answers.get(subject);
        return handler == null
                ? CompletableFuture.failedFuture(new IllegalStateException("no answer"))
                : handler.apply(question);
    }

    @Override
    public void register(String subject, Function<byte[], CompletionStage<byte[]>> how) {
        own.put(subject, how);
    }
}
