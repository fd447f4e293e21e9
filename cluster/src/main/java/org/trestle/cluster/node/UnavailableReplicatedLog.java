package org.trestle.cluster.node;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;

/** The placeholder log of a node that is switching clusters or waiting for one. It rejects every command. */
final class UnavailableReplicatedLog implements ReplicatedLog {
    static final UnavailableReplicatedLog INSTANCE = new UnavailableReplicatedLog("is joining or leaving a cluster");
    static final UnavailableReplicatedLog WAITING =
            new UnavailableReplicatedLog("waits for the cluster that trestle.cluster.peers names");

    private static final LogStatus NOTHING = new LogStatus(false, 0, null, 0, 0, 0, List.of(), 0);

    private final String reason;

    private UnavailableReplicatedLog(String reason) {
        this.reason = reason;
    }

    private <T> CompletionStage<T> none() {
        return CompletableFuture.failedFuture(
                new ClusterUnavailableException("this node " + reason + "; nothing was written"));
    }

    @Override
    public CompletionStage<byte[]> submit(byte[] command) {
        return none();
    }

    @Override
    public CompletionStage<Long> barrier() {
        return none();
    }

    @Override
    public LogStatus status() {
        return NOTHING;
    }

    @Override
    public ListenerRegistration onChange(Consumer<LogStatus> listener) {
        return () -> {};
    }

    @Override
    public CompletionStage<Void> join(Collection<NodeId> seeds) {
        return none();
    }

    @Override
    public CompletionStage<Void> remove(NodeId member) {
        return none();
    }

    @Override
    public CompletionStage<Void> transferLeadership() {
        return none();
    }

    @Override
    public CompletionStage<Void> close() {
        return CompletableFuture.completedFuture(null);
    }
}
