package org.trestle.node.people;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Questions;

/** Holds the RPC handlers of one node, and routes its requests to the other nodes. */
public final class FakeQuestions implements Questions {
    private final Map<String, Function<byte[], CompletionStage<byte[]>>> answers = new HashMap<>();
    private final Map<NodeId, FakeQuestions> others;

    public FakeQuestions(Map<NodeId, FakeQuestions> others) {
        this.others = others;
    }

    @Override
    public CompletionStage<byte[]> ask(NodeId node, String subject, byte[] question) {
        FakeQuestions other = others.get(node);
        return other == null || !other.answers.containsKey(subject)
                ? CompletableFuture.failedFuture(new ClusterUnavailableException("nobody is there"))
                : other.answers.get(subject).apply(question);
    }

    /** Stops responding to all requests. */
    public void silence() {
        answers.clear();
    }

    @Override
    public void answer(String subject, Function<byte[], CompletionStage<byte[]>> how) {
        answers.put(subject, how);
    }
}
