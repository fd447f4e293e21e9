package org.trestle.xmpp.replication;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;

/** Tracks the latest loss of each node, and the frames that it had sent before. Thread-safe. */
final class LostNodes {
    /** @param lastFrames completes when the frames from before the loss have arrived */
    private record Loss(long index, CompletableFuture<Void> lastFrames) {}

    private final Cluster cluster;
    private final Map<NodeId, Loss> losses = new ConcurrentHashMap<>();

    LostNodes(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Records a loss. Must be called while the log entry that declares it is being applied. */
    void add(NodeId node) {
        Loss loss = new Loss(cluster.directory().appliedIndex(), new CompletableFuture<>());
        losses.put(node, loss);
        cluster.bus().whenDrained(node, () -> loss.lastFrames.complete(null));
    }

    boolean isLostAfter(NodeId node, long index) {
        Loss loss = losses.get(node);
        return loss != null && loss.index > index;
    }

    /**
     * Runs {@code task} when the last frames of a lost node have arrived. All sessions share one wait, which starts with the
     * loss. A later wait would take its full time, because the node may be running again.
     */
    void whenDrained(NodeId node, Runnable task) {
        Loss loss = losses.get(node);
        if (loss == null || loss.lastFrames.isDone()) {
            task.run();
        } else {
            loss.lastFrames.thenRun(() -> cluster.bus().loop().execute(task));
        }
    }
}
