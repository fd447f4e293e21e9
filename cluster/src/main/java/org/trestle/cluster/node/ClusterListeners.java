package org.trestle.cluster.node;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.ObservedLeaderChange;

/**
 * The cluster listeners, which stay registered when the node joins or leaves a cluster. A new listener first receives
 * the current state.
 */
final class ClusterListeners implements ClusterListener {
    private final List<ClusterListener> all = new CopyOnWriteArrayList<>();
    private final Map<NodeId, Running> running = new ConcurrentHashMap<>();
    private volatile @Nullable ObservedLeaderChange latest;

    private record Running(String name, long epoch) {}

    ListenerRegistration add(ClusterListener listener) {
        ObservedLeaderChange election = latest;
        if (election != null) {
            listener.elected(election);
        }
        running.forEach((node, run) -> listener.nodeUp(node, run.name(), run.epoch()));
        all.add(listener);
        return () -> all.remove(listener);
    }

    @Override
    public void elected(ObservedLeaderChange election) {
        latest = election;
        all.forEach(listener -> listener.elected(election));
    }

    @Override
    public void nodeUp(NodeId node, String name, long epoch) {
        running.put(node, new Running(name, epoch));
        all.forEach(listener -> listener.nodeUp(node, name, epoch));
    }

    @Override
    public void nodeDown(NodeId node, String name, long epoch, NodeDownReason reason, Duration ago) {
        running.computeIfPresent(node, (same, run) -> run.epoch() == epoch ? null : run);
        all.forEach(listener -> listener.nodeDown(node, name, epoch, reason, ago));
    }
}
