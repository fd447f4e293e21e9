package org.trestle.cluster.node;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.membership.MembershipMetadataTable;

/**
 * Keeps a node that has configured peers out of service while it is in no cluster. Such a node runs a log of its own, like
 * every stand-alone node, and would otherwise serve as an empty server. Thread-safe.
 */
final class FormationGate {
    private final NodeAvailabilityTracker availability;
    private volatile boolean closed;
    private volatile boolean forming;
    private volatile String reason = "it is asking the nodes in trestle.cluster.peers";

    FormationGate(NodeAvailabilityTracker availability, Tables tables) {
        this.availability = availability;
        tables.watch(MembershipMetadataTable.TABLE, (before, after) -> {
            if (after != null && after.key().equals(MembershipMetadataTable.CLUSTERED)) {
                setClosed(false);
            }
        });
        availability.listen(serves -> {
            if (serves) {
                forming = false;
            }
        });
    }

    /** Called before a log is opened, when it is not yet known whether that log belongs to a cluster. */
    void opening(boolean needsCluster, ReplicatedLogFactory.Start mode) {
        forming = needsCluster;
        setClosed(needsCluster && mode != ReplicatedLogFactory.Start.JOIN);
    }

    /** Called if the open log has other members, which is known even without a quorum. */
    void foundMembers() {
        if (closed) {
            forming = false;
            setClosed(false);
        }
    }

    private void setClosed(boolean on) {
        closed = on;
        availability.awaitCluster(on);
    }

    boolean isClosed() {
        return closed;
    }

    /** See {@link org.trestle.cluster.api.Cluster#isForming}. */
    boolean isForming() {
        return forming && !availability.serving();
    }

    void reason(String text) {
        reason = text;
    }

    /** Returns what the node waits for, or null if the gate is open. */
    @Nullable
    String reason() {
        return closed ? reason : null;
    }
}
