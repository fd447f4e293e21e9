package org.trestle.node;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.BrokenLink;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterIdentity;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.api.TestStatus;

/** Cluster statuses for the situations in which commands are tested. */
final class TestClusterStatuses {
    private TestClusterStatuses() {}

    static ClusterStatus alone() {
        return alone(peer(FakeNode.SELF, 1, true, Duration.ZERO));
    }

    static ClusterStatus alone(ClusterStatus.Peer self) {
        return TestStatus.of(
                FakeNode.SELF,
                false,
                NodeRole.LEADER,
                1,
                FakeNode.SELF,
                Duration.ofSeconds(243),
                Instant.parse("2026-11-21T15:30:00.5Z"),
                7,
                List.of(self),
                null,
                null);
    }

    /** Makes three nodes up and gives them these site labels. The second node leads. */
    static void label(FakeNode node, String... sites) {
        ClusterStatus before = allUp(FakeNode.SECOND);
        List<ClusterStatus.Peer> peers = new ArrayList<>();
        for (ClusterStatus.Peer peer : before.peers()) {
            Placement placement = new Placement(sites[peers.size()], false);
            node.cluster()
                    .tables()
                    .commit(Sites.record(Change.of(), peer.id(), placement).build());
            peers.add(new ClusterStatus.Peer(
                    peer.id(),
                    peer.name(),
                    peer.cluster(),
                    peer.client(),
                    true,
                    true,
                    peer.lastHeard(),
                    false,
                    placement,
                    null,
                    null,
                    null));
        }
        node.status = TestStatus.of(
                before.self(),
                true,
                before.role(),
                before.term(),
                before.leader(),
                null,
                null,
                before.commitIndex(),
                peers,
                null,
                null);
    }

    static ClusterStatus removed() {
        ClusterStatus before = three(NodeRole.NO_QUORUM, FakeNode.SECOND, false);
        return TestStatus.of(
                before.self(),
                true,
                before.role(),
                before.term(),
                null,
                before.sinceLeaderChange(),
                before.lastLeaderChange(),
                before.commitIndex(),
                before.peers(),
                "this node was removed from its cluster",
                null);
    }

    static ClusterStatus full() {
        ClusterStatus three = three(NodeRole.LEADER, FakeNode.SELF, true);
        return TestStatus.of(
                three.self(),
                true,
                three.role(),
                three.term(),
                three.leader(),
                three.sinceLeaderChange(),
                three.lastLeaderChange(),
                three.commitIndex(),
                three.peers(),
                null,
                new ReplicatedStateMemoryUsage(
                        70 << 20,
                        100 << 20,
                        List.of(
                                new ReplicatedStateMemoryUsage.Part("messages", 49 << 20, 50 << 20),
                                new ReplicatedStateMemoryUsage.Part("accounts", 21 << 20, 41 << 20))));
    }

    /** The third node leads, and {@code out} has given up its clients. */
    static ClusterStatus withWrongMtu(NodeId out) {
        List<ClusterStatus.Peer> peers = new ArrayList<>();
        List<BrokenLink> links = new ArrayList<>();
        for (NodeId id : List.of(FakeNode.SELF, FakeNode.SECOND, FakeNode.THIRD)) {
            peers.add(peer(id, peers.size() + 1, !id.equals(out), Duration.ZERO));
            if (!id.equals(out)) {
                links.add(new BrokenLink(out, id, BrokenLink.Fault.NO_LARGE_PACKETS, true));
            }
        }
        NodeRole role = out.equals(FakeNode.SELF) ? NodeRole.NO_QUORUM : NodeRole.FOLLOWER;
        return new ClusterStatus(
                FakeNode.SELF,
                true,
                role,
                4,
                FakeNode.THIRD,
                null,
                null,
                1234,
                peers,
                null,
                null,
                null,
                List.of(),
                links,
                new ClusterIdentity("09d3d6f97b7b", Instant.parse("2026-11-12T15:30:00Z"), Duration.ofDays(9)));
    }

    /** The third node leads, and {@code out} has given up its clients. */
    static ClusterStatus withStuckThread(NodeId out) {
        List<ClusterStatus.Peer> peers = new ArrayList<>();
        for (NodeId id : List.of(FakeNode.SELF, FakeNode.SECOND, FakeNode.THIRD)) {
            ClusterStatus.Peer peer = peer(id, peers.size() + 1, true, Duration.ZERO);
            peers.add(
                    !id.equals(out)
                            ? peer
                            : new ClusterStatus.Peer(
                                    id,
                                    peer.name(),
                                    peer.cluster(),
                                    peer.client(),
                                    true,
                                    false,
                                    Duration.ZERO,
                                    false,
                                    Placement.NONE,
                                    null,
                                    null,
                                    "raft-apply"));
        }
        NodeRole role = out.equals(FakeNode.SELF) ? NodeRole.NO_QUORUM : NodeRole.FOLLOWER;
        return TestStatus.of(FakeNode.SELF, true, role, 4, FakeNode.THIRD, null, null, 1234, peers, null, null);
    }

    static ClusterStatus allUp(NodeId leader) {
        ClusterStatus three = three(leader.equals(FakeNode.SELF) ? NodeRole.LEADER : NodeRole.FOLLOWER, leader, true);
        return TestStatus.of(
                three.self(),
                true,
                three.role(),
                three.term(),
                leader,
                three.sinceLeaderChange(),
                three.lastLeaderChange(),
                three.commitIndex(),
                List.of(
                        peer(FakeNode.SELF, 1, true, Duration.ZERO),
                        peer(FakeNode.SECOND, 2, true, Duration.ofMillis(20)),
                        peer(FakeNode.THIRD, 3, true, Duration.ofMillis(20))),
                null,
                null);
    }

    static ClusterStatus three(NodeRole role, NodeId leader, boolean others) {
        return TestStatus.of(
                FakeNode.SELF,
                true,
                role,
                4,
                role == NodeRole.NO_QUORUM ? null : leader,
                Duration.ofSeconds(243),
                Instant.parse("2026-11-21T15:30:00.5Z"),
                1234,
                List.of(
                        peer(FakeNode.SELF, 1, true, Duration.ZERO),
                        peer(FakeNode.SECOND, 2, others, Duration.ofMillis(others ? 20 : 7_400)),
                        peer(FakeNode.THIRD, 3, false, Duration.ofSeconds(93))),
                null,
                null);
    }

    static ClusterStatus.Peer peer(NodeId id, int number, boolean up, Duration lastContact) {
        String host = "10.61.7." + number;
        return TestStatus.peer(
                id, "xmpp" + number, new NodeAddress(host, 5290), new NodeAddress(host, 5222), true, up, lastContact);
    }
}
