package org.trestle.cluster.state;

import org.trestle.cluster.api.NodeId;

/**
 * The current epoch of each node. An epoch is numbered by the log index of the node's "up" entry, and ends when the
 * node is declared lost, is removed, or comes up again. Reads are lock-free and thread-safe.
 */
public interface NodeEpochs {

    /** Returns the node's latest epoch, even if it has ended, or 0 if the node was never up. */
    long epoch(NodeId node);

    /** Returns whether the node has an epoch that has not ended according to the log. */
    boolean up(NodeId node);

    /**
     * Returns whether a frame that {@code sender} sent in {@code frameEpoch} may be processed, which is false once that
     * epoch has ended. An epoch that this node has not applied yet is accepted, because the sender may be ahead.
     */
    boolean accepts(NodeId sender, long frameEpoch);
}
