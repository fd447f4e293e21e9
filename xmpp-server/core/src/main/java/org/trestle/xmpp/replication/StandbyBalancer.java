package org.trestle.xmpp.replication;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StandbyAssignment;

/**
 * Returns this node to its preferred standby, which may have been unavailable when the node chose one. Copying all sessions
 * competes with a failover, so the change waits until the cluster has settled.
 *
 * <p>The node returns 2 to 4 s after that member is back. It replicates to both standbys until the change is recorded in the log, and the
 * previous one removes its replicas within 30 s.
 */
final class StandbyBalancer {
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final Cluster cluster;
    private final Timers timers;
    private volatile boolean closed;

    StandbyBalancer(Cluster cluster, Timers timers) {
        this.cluster = cluster;
        this.timers = timers;
        scheduleCheck(null);
    }

    private void scheduleCheck(@Nullable NodeId previousCandidate) {
        timers.after(INTERVAL, () -> {
            if (!closed) {
                NodeId candidate = betterStandby();
                if (candidate != null && candidate.equals(previousCandidate)) {
                    cluster.standbys().rebalance();
                }
                scheduleCheck(candidate);
            }
        });
    }

    /** A session that awaits its takeover sends no snapshot, so the next standby would lack its replica. */
    private @Nullable NodeId betterStandby() {
        StandbyAssignment standbys = cluster.standbys();
        if (!cluster.hasValidLease() || !standbys.acceptsReplicas(cluster.self())) {
            return null;
        }
        NodeId preferred = standbys.preferredStandbyOf(cluster.self());
        return preferred != null
                        && !preferred.equals(standbys.standbyOf(cluster.self()))
                        && !cluster.isLinkImpaired(preferred)
                        && cluster.directory().waiting().isEmpty()
                ? preferred
                : null;
    }

    void close() {
        closed = true;
    }
}
