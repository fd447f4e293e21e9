package org.trestle.cluster.api;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Remote procedure calls between nodes, for data that only one node has and that is therefore in no table. {@link MemberQuery} asks
 * several nodes. Thread-safe.
 */
public interface NodeRpc {
    /** Implemented by the exception of a call that has failed on its way or at the other node. */
    interface Failure {
        /** Returns whether the other node has replied with the failure. */
        boolean wasAnswered();
    }

    /**
     * Sends a request to a node, which may be this one. Fails if the node is unreachable, does not respond within a few
     * seconds, or runs a version that does not know the subject.
     */
    CompletionStage<byte[]> call(NodeId node, String subject, byte[] request);

    /**
     * Like {@link #call}, for large transfers. The request uses a connection of its own, so that neither Raft, the bus
     * nor other calls queue behind it, and it may take up to 20 seconds.
     */
    default CompletionStage<byte[]> callBulk(NodeId node, String subject, byte[] request) {
        return call(node, subject, request);
    }

    /**
     * Registers the handler for a subject. It is called on an event loop, also while this node has no quorum, and must
     * not block.
     */
    void register(String subject, Function<byte[], CompletionStage<byte[]>> handler);
}
