package org.trestle.cluster.node;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeId;

/**
 * Remembers the accounts whose last session ended with this node's previous epoch. A starting node removes these sessions from the
 * directory before any other listener exists. Thread-safe.
 */
final class InterruptedSessionTracker implements ClusterSessionDirectory.Listener {
    private final ClusterSessionDirectory directory;
    private final Map<NodeId, Set<String>> byNode = new HashMap<>();
    private final Object lock = new Object();
    private boolean finished;

    InterruptedSessionTracker(ClusterSessionDirectory directory) {
        this.directory = directory;
    }

    /** The log that a node replays can contain the ends of earlier epochs too. */
    @Override
    public void nodeLost(NodeId node) {
        synchronized (lock) {
            if (!finished) {
                byNode.remove(node);
            }
        }
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        synchronized (lock) {
            if (!finished
                    && cause == ClusterSessionDirectory.Cause.NODE_LOST
                    && directory.bindings(binding.account()).isEmpty()) {
                byNode.computeIfAbsent(binding.node(), first -> new HashSet<>()).add(binding.account());
            }
        }
    }

    /** Stops tracking, and returns the accounts. The node's ID is not known while it loads its log, so it is given here. */
    Set<String> finish(NodeId self) {
        synchronized (lock) {
            finished = true;
            byNode.keySet().retainAll(Set.of(self));
            return Set.copyOf(byNode.getOrDefault(self, Set.of()));
        }
    }
}
