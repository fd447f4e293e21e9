package org.trestle.node;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.trestle.admin.capability.Capability;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalTables;

/** The cluster membership of a {@link FakeNode}. Each operation only changes the status that the node reports. */
abstract class FakeMembership implements Membership {
    static final NodeId SELF = new NodeId("1f00000000000001");
    static final NodeId SECOND = new NodeId("2f00000000000002");
    static final NodeId GONE = new NodeId("4f00000000000004");
    static final NodeId THIRD = new NodeId("3f00000000000003");
    final LocalTables tables = new LocalTables(Capability.catalogOf(Capabilities.declarations()));
    ClusterStatus status = TestClusterStatuses.alone();

    @Override
    public CompletionStage<Void> initialize(Consumer<String> progress) {
        if (status.clustered()) {
            progress.accept("this node is a member of a cluster already");
            return CompletableFuture.completedFuture(null);
        }
        progress.accept("making the cluster's certificate authority");
        status = TestStatus.of(
                SELF,
                true,
                NodeRole.LEADER,
                1,
                SELF,
                Duration.ofMillis(1500),
                Instant.parse("2026-11-21T15:30:00.5Z"),
                9,
                List.of(TestClusterStatuses.peer(SELF, 1, true, Duration.ZERO)),
                null,
                null);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Invitation> invite(Duration validity) {
        return CompletableFuture.completedFuture(new Invitation(
                "tr1-token", Instant.parse("2026-11-21T15:30:00Z").plus(validity)));
    }

    @Override
    public CompletionStage<Void> join(NodeAddress member, String token, boolean dropData, Consumer<String> progress) {
        progress.accept("asking " + member);
        if (!dropData && tables.rows("callbridges").size() > 0) {
            return CompletableFuture.failedFuture(
                    new MembershipException("this node has of its own: 1 of callbridges. Repeat with --drop-data"));
        }
        status = TestClusterStatuses.three(NodeRole.FOLLOWER, SECOND, true);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> form(List<NodeAddress> nodes, Consumer<String> progress) {
        return nodes.size() > 1
                ? join(nodes.get(0), "", true, progress)
                : CompletableFuture.failedFuture(new MembershipException("this node is at 10.61.7.1:5290"));
    }

    @Override
    public CompletionStage<Void> evacuate(
            boolean force, Supplier<CompletionStage<Void>> silence, Consumer<String> progress) {
        if (!force && status.role() == NodeRole.NO_QUORUM && status.notice() == null) {
            return CompletableFuture.failedFuture(new MembershipException("this node has lost its cluster"));
        }
        boolean others = status.peers().size() > 1;
        return (others ? silence.get() : CompletableFuture.<Void>completedFuture(null)).thenAccept(silent -> {
            progress.accept("leaving");
            status = TestClusterStatuses.alone();
        });
    }

    @Override
    public List<RemovedNode> removedNodes() {
        return List.of(new RemovedNode(GONE, "xmpp4", Instant.parse("2026-11-20T08:00:00Z")));
    }

    @Override
    public CompletionStage<Void> remove(NodeId node, boolean force, Consumer<String> progress) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> trust(String bundle) {
        return CompletableFuture.completedFuture(null);
    }
}
