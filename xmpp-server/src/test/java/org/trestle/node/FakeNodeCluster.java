package org.trestle.node;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.Tables;

/** The cluster as one of the two members of a {@link FakeNode} sees it. */
record FakeNodeCluster(NodeId self, NodeRpc rpc, ClusterSessionDirectory directory, FakeMembership membership)
        implements Cluster {

    @Override
    public Tables tables() {
        return membership.tables;
    }

    @Override
    public NodeBus bus() {
        throw new UnsupportedOperationException();
    }

    @Override
    public StateFingerprint fingerprint() {
        return new StateFingerprint(40, "3b".repeat(32));
    }

    @Override
    public ClusterStatus status() {
        return membership.status;
    }

    @Override
    public StandbyAssignment standbys() {
        return FakeSites.standbys(membership.status);
    }

    @Override
    public boolean serving() {
        return true;
    }

    @Override
    public CompletionStage<Void> avoidLeadership(boolean on) {
        if (on && membership.status.peers().size() > 1 && self.equals(membership.status.leader())) {
            membership.status = TestClusterStatuses.allUp(FakeMembership.SECOND);
        }
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public ListenerRegistration onServing(Consumer<Boolean> listener) {
        listener.accept(true);
        return () -> {};
    }
}
