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
import org.trestle.cluster.api.Questions;
import org.trestle.cluster.transport.PeerTransport;

/** Sends RPCs over the transport of the node's current membership. Between two memberships, all calls fail. */
final class LiveQuestions implements Questions {
    /** Separates the subjects of the rest of the node from the cluster's internal subjects. */
    private static final String PREFIX = "node-";

    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private final Map<String, Function<byte[], CompletionStage<byte[]>>> answers = new ConcurrentHashMap<>();
    private volatile @Nullable PeerTransport current;

    void follow(@Nullable PeerTransport transport) {
        current = transport;
        if (transport != null) {
            answers.forEach((subject, how) -> register(transport, subject, how));
        }
    }

    @Override
    public CompletionStage<byte[]> ask(NodeId node, String subject, byte[] question) {
        PeerTransport transport = current;
        return transport == null
                ? CompletableFuture.failedFuture(new ClusterUnavailableException("this node is changing its cluster"))
                : transport.request(node, PREFIX + subject, question, PATIENCE);
    }

    @Override
    public void answer(String subject, Function<byte[], CompletionStage<byte[]>> how) {
        answers.put(subject, how);
        PeerTransport transport = current;
        if (transport != null) {
            register(transport, subject, how);
        }
    }

    private static void register(
            PeerTransport transport, String subject, Function<byte[], CompletionStage<byte[]>> how) {
        transport.handle(PREFIX + subject, (from, question) -> how.apply(question));
    }
}
