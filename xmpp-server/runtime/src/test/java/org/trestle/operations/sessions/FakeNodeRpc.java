package org.trestle.operations.sessions;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;

/** Holds the RPC handlers of one node, and routes its requests to the other nodes. */
public final class FakeNodeRpc implements NodeRpc {
    private final Map<String, Function<byte[], CompletionStage<byte[]>>> answers = new HashMap<>();
    private final Map<NodeId, FakeNodeRpc> others;

    public FakeNodeRpc(Map<NodeId, FakeNodeRpc> others) {
        this.others = others;
    }

    @Override
    public CompletionStage<byte[]> call(NodeId node, String subject, byte[] question) {
        FakeNodeRpc other = others.get(node);
        return other == null || !other.answers.containsKey(subject)
                ? CompletableFuture.failedFuture(new ClusterUnavailableException("nobody is there"))
                : other.answers.get(subject).apply(question);
    }

    /** Stops responding to all requests. */
    public void stopResponding() {
        answers.clear();
    }

    @Override
    public void register(String subject, Function<byte[], CompletionStage<byte[]>> how) {
        answers.put(subject, how);
    }
}
