package org.trestle.runtime.query;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.TestStatus;

/** A fake cluster that provides only its member list and RPCs. */
public final class TestMembers {
    private TestMembers() {}

    /** The nodes are named {@code node1}, {@code node2} and so on. */
    public static Cluster cluster(NodeId self, NodeRpc questions, NodeId... members) {
        return named(number -> "node" + number, self, questions, members);
    }

    static Cluster named(IntFunction<String> names, NodeId self, NodeRpc questions, NodeId... members) {
        List<ClusterStatus.Peer> peers = new ArrayList<>();
        for (NodeId member : members) {
            int number = peers.size() + 1;
            NodeAddress address = new NodeAddress("10.61.7." + number, 5222);
            peers.add(TestStatus.peer(member, names.apply(number), address, address, true, true, Duration.ZERO));
        }
        return of(self, questions, peers);
    }

    /** The cluster has one server, and a witness whose host has the same name. */
    public static Cluster withWitnessOfSameName(NodeId self, NodeRpc questions) {
        NodeAddress server = new NodeAddress("10.61.7.1", 5222);
        NodeAddress witness = new NodeAddress("10.61.7.2", 5222);
        return of(
                self,
                questions,
                List.of(
                        TestStatus.peer(self, "debian", server, server, true, true, Duration.ZERO),
                        new ClusterStatus.Peer(
                                new NodeId("9999999999999999"),
                                "debian",
                                witness,
                                witness,
                                true,
                                true,
                                Duration.ZERO,
                                false,
                                new Placement("", true),
                                null,
                                null,
                                null)));
    }

    private static Cluster of(NodeId self, NodeRpc questions, List<ClusterStatus.Peer> peers) {
        ClusterStatus status = TestStatus.of(self, true, NodeRole.FOLLOWER, 4, self, null, null, 9, peers, null, null);
        return (Cluster) Proxy.newProxyInstance(
                TestMembers.class.getClassLoader(),
                new Class<?>[] {Cluster.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "self" -> self;
                    case "status" -> status;
                    case "members" -> new MemberView(self, peers);
                    case "rpc" -> questions;
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }
}
